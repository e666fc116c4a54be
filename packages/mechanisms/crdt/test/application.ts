import type { Json, Outcome, StateEntry, StateRequest, StateResult } from '@hypersync/interface';
import { Cluster } from '@hypersync/testkit/log-cluster';
import plugin from '../src/index.ts';

export const SECOND = 1_000_000;
export const SMALL = { config: { maxStateBytes: 1_048_576, maxTransferBytes: 2_097_152 } };
export const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

type Fields = Readonly<Record<string, Json>>;
type Output = Fields & { readonly context: string };
type WriteId = readonly [session: number, sequence: number];

/** A cluster with the calls of an application. All but `attempt` throw if the request has no result. */
export class Application extends Cluster<'convergent'> {
  #ticket = 1_000_000;

  constructor(ids: readonly string[] = ['a', 'b', 'c'], options: ConstructorParameters<typeof Cluster>[2] = {}) {
    super(plugin, ids, options);
  }

  attempt(id: string, request: StateRequest, [session, sequence]: WriteId = [0, 0]): Outcome<'convergent'> {
    const ticket = this.#ticket++;
    this.step(id, [{ t: 'request', ticket, request, session, sequence }]);
    this.until(() => this.outcome(id, ticket) !== undefined);
    return this.outcome(id, ticket)!;
  }

  ask<R extends StateRequest>(id: string, request: R, write?: WriteId): StateResult<R['type']> {
    const outcome = this.attempt(id, request, write);
    if (outcome.kind !== 'result') throw new Error(JSON.stringify(outcome));
    return outcome.result as StateResult<R['type']>;
  }

  call(id: string, name: string, input: Fields, write?: WriteId): Output {
    return this.ask(id, { type: 'call', name, input }, write).output as Output;
  }

  get(id: string, key: string): Output {
    return this.call(id, 'object.get', { key });
  }

  delete(id: string, key: string): boolean {
    return this.ask(id, { type: 'delete', key }).deleted;
  }

  export(id: string): readonly StateEntry[] {
    const most = Number.MAX_SAFE_INTEGER;
    return this.ask(id, {
      type: 'scan',
      from: '',
      to: null,
      limit: most,
      maxBytes: most,
      form: 'saved',
      level: 'eventual',
    }).entries;
  }

  detail(id: string, name: string): number {
    return Number(this.site(id).mechanism.status().detail[name]);
  }

  restart(id: string): void {
    this.crash(id);
    this.start(id);
  }

  /** Heals the network, and throws unless the running members then agree. */
  settle(): void {
    this.heal();
    this.run(6 * SECOND);
    const running = [...this.sites.values()].filter(({ alive }) => alive);
    const digests = new Set(running.map(({ id }) => this.ask(id, { type: 'digest' }).digest));
    if (digests.size > 1) throw new Error('The members have different states.');
  }
}
