import { anyText, nullable, number, oneOf, type Fields } from '@hypersync/base/shape';
import type { Client, Lock } from '@hypersync/client';
import { HISTORY_KINDS, HISTORY_REASONS, type HistoryEntry } from '../../protocol/messages.ts';
import { Journal } from './journal.ts';
import { keysOf } from './keys.ts';

type Event = Omit<HistoryEntry, 'sequence' | 'environment' | 'nodes'>;

const EVENT: Fields<Event> = {
  at: anyText,
  kind: oneOf(...HISTORY_KINDS),
  reason: oneOf(...HISTORY_REASONS),
  leader: nullable(anyText),
  term: number,
  previous: nullable(anyText),
};

/**
 * The leader changes of an environment. Each leader records its own start and end, by its own clock, while it holds the
 * lock.
 */
export class LeaderHistory {
  readonly #environment: string;
  readonly #journal: Journal<Event>;

  constructor(client: Client, environment: string) {
    this.#environment = environment;
    this.#journal = new Journal(client, keysOf(environment).terms, EVENT);
  }

  /** Returns the latest entries below a sequence number, newest first. */
  async read(limit: number, before?: number): Promise<HistoryEntry[]> {
    const events = await this.#journal.read(limit, before);
    return events.map(({ sequence, record }) => ({ sequence, environment: this.#environment, ...record, nodes: [] }));
  }

  /** Records the start of a leadership, with the reason why the previous leadership ended. */
  recordStart(lock: Lock, leader: string): Promise<void> {
    const at = new Date().toISOString();
    const term = lock.fencingToken;
    return this.#journal.append(([last]) => {
      const event = { at, kind: 'leader-elected', leader, term } as const;
      if (last === undefined) return { ...event, reason: 'lease', previous: null };
      if (last.kind === 'leader-lost') return { ...event, reason: last.reason, previous: last.previous };
      return { ...event, reason: 'leader-stale', previous: last.leader };
    }, lock);
  }

  recordEnd(lock: Lock, previous: string, reason: Event['reason']): Promise<void> {
    const at = new Date().toISOString();
    const event = { at, kind: 'leader-lost', reason, leader: null, term: lock.fencingToken, previous } as const;
    return this.#journal.append(() => event, lock);
  }
}
