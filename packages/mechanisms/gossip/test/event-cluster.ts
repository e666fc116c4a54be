import type { Json, Outcome, StateEntry, StateRequest, StateResult } from '@hypersync/interface';
import { Cluster, type ClusterOptions } from '@hypersync/testkit/log-cluster';
import plugin from '../src/index.ts';

interface Page {
  readonly events: readonly { readonly id: string; readonly origin: string; readonly value: string }[];
  readonly gaps: readonly { readonly origin: string | null; readonly count: number | null }[];
  readonly cursor: string;
}

export const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
export const numbered = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, i) => `${prefix}${i}`);

/** A cluster that is driven through gossip's own operations. */
export class EventCluster extends Cluster<'convergent'> {
  /** @param ids Each letter is a member. */
  constructor(ids: string, options: ClusterOptions = {}) {
    super(plugin, ids.split(''), options);
  }

  ask(id: string, request: StateRequest): Outcome | undefined {
    const ticket = this.request(id, request);
    this.until(() => this.outcome(id, ticket) !== undefined);
    return this.outcome(id, ticket);
  }

  result<Request extends StateRequest>(id: string, request: Request): StateResult<Request['type']> {
    const outcome = this.ask(id, request);
    if (outcome?.kind !== 'result') throw new Error(JSON.stringify(outcome));
    return outcome.result as StateResult<Request['type']>;
  }

  call(id: string, name: string, input: Record<string, Json> = {}): unknown {
    return this.result(id, { type: 'call', name, input }).output;
  }

  publish(id: string, ...values: string[]): void {
    for (const value of values) this.call(id, 'events.publish', { value });
  }

  /** Reads all pages after a cursor. */
  drain(id: string, cursor?: string): Page & { readonly values: readonly string[] } {
    const page = this.call(id, 'events.read', cursor === undefined ? {} : { cursor }) as Page;
    if (page.cursor === cursor) return { ...page, values: [] };
    const rest = this.drain(id, page.cursor);
    const events = [...page.events, ...rest.events];
    return {
      events,
      gaps: [...page.gaps, ...rest.gaps],
      cursor: rest.cursor,
      values: events.map(({ value }) => value),
    };
  }

  save(id: string): readonly StateEntry[] {
    const all = { from: '', to: null, limit: 1e9, maxBytes: 1e9 };
    return this.result(id, { type: 'scan', ...all, form: 'saved', level: 'eventual' }).entries;
  }

  restore(id: string, entries: readonly StateEntry[]): void {
    this.result(id, { type: 'import', entries });
  }

  digest(id: string): string {
    return this.result(id, { type: 'digest' }).digest;
  }

  restart(id: string): void {
    this.crash(id);
    this.start(id);
  }

  settle(): void {
    this.heal();
    this.run(15_000_000);
  }
}
