import { codes, type HyperSyncError } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import type { ClientWatchEvent, LogPosition, ResumePosition, StoreConnection } from '@hypersync/network';
import { invalidArgument } from '../arguments/complaints.ts';
import { isTransient } from '../retry.ts';
import type { Cursor } from './resumable-watch.ts';

/** Event of a watch: a decision, a node event, or a gap in the decisions. */
export type WatchEvent =
  | Exclude<ClientWatchEvent, { type: 'bearing' }>
  /**
   * Some decisions before `next` were not delivered and never will be. The state includes them, so read the keys you
   * need. Mechanisms without total order report a gap after every lost connection, and only the epoch of `next` is
   * meaningful. A watch that resumes from a position of another cluster also reports a gap.
   */
  | { readonly type: 'gap'; readonly next: LogPosition };

/** A program may pass the position of a decision or a write as it got it, and that also has a `class`. */
const POSITION: OptionRules<ResumePosition & { readonly class?: 'total-order' }> = {
  epoch: 'integer',
  index: 'integer',
  checksum: 'string?',
  class: ['total-order', undefined],
};

/** The position of a watch of decisions. */
export class DecisionCursor implements Cursor<ClientWatchEvent, WatchEvent> {
  readonly #connection: StoreConnection;
  /** Position of the next decision; undefined until the first node has reported where the watch starts. */
  #next: ResumePosition | undefined;
  readonly #needsQuorum: boolean;
  #hasLostQuorum = false;

  /**
   * @param needsQuorum Whether the watch resumes only at a node with a quorum. Any node accepts it, to send its own
   * events, so an outage would otherwise go unnoticed.
   * @throws HS-2406 if `from` is not a position.
   */
  constructor(connection: StoreConnection, from: ResumePosition | undefined, needsQuorum: boolean) {
    if (from !== undefined && (from?.epoch === undefined || from.index === undefined))
      throw invalidArgument(
        'The first argument of watch must be a position with an epoch and an index, or undefined.',
        'Pass the options second. To watch a key, use kv.watch.',
      );
    if (from !== undefined) checkOptions('The position of watch', from, POSITION);
    this.#connection = connection;
    this.#next = from;
    this.#needsQuorum = needsQuorum;
  }

  open(): AsyncIterableIterator<ClientWatchEvent> {
    const watch = this.#connection.watch(this.#next);
    if (!this.#needsQuorum || !this.#hasLostQuorum) return watch;
    return {
      [Symbol.asyncIterator]() {
        return this;
      },
      next: async () => {
        if (this.#hasLostQuorum) await this.#confirmQuorum();
        return watch.next();
      },
      return: async () => (await watch.return?.()) ?? { done: true, value: undefined },
    };
  }

  interrupt({ code }: HyperSyncError): void {
    this.#hasLostQuorum ||= code === codes.noQuorum;
  }

  /** Proves a quorum with a read. If the node refuses reads permanently, the watch goes on without that proof. */
  async #confirmQuorum(): Promise<void> {
    await this.#connection.read({ key: '' }).catch((error: unknown) => {
      if (isTransient(error)) throw error;
    });
    this.#hasLostQuorum = false;
  }

  /** Moves the cursor past an event. Returns what the application should see, or null for a mere position. */
  advance(event: ClientWatchEvent): WatchEvent | null {
    if (event.type === 'bearing') {
      this.#next = { ...event.next, checksum: event.checksum };
      return event.missed ? { type: 'gap', next: event.next } : null;
    }
    if (event.type === 'decision' && event.position.class === 'total-order')
      this.#next = { epoch: event.position.epoch, index: event.position.index + 1, checksum: event.checksum };
    return event;
  }
}
