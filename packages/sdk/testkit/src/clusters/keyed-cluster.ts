import assert from 'node:assert/strict';
import { assertOptions, type OptionRules } from '@hypersync/base/options';
import {
  wantsClock,
  type CallRequest,
  type Descriptor,
  type Guarantee,
  type MechanismPlugin,
  type NodeId,
  type Outcome,
  type ScanRequest,
  type StateRequest,
  type StateResult,
  type Ticket,
} from '@hypersync/interface';
import { Cluster, type ClusterOptions } from './log-cluster.ts';

type Proposal<G extends Guarantee> = Parameters<Cluster<G>['propose']>[1];

const REQUEST_TIMEOUT = 20_000_000;

const SCAN_REQUEST: OptionRules<Partial<ScanRequest>> = {
  type: ['scan', undefined],
  from: 'string?',
  to: 'string|null?',
  limit: 'number?',
  maxBytes: 'number?',
  form: ['keys', 'saved', 'values', undefined],
  level: ['causal', 'eventual', 'lease', 'linearizable', 'sequential', undefined],
};

/** A scripted cluster of a keyed mechanism. Its requests advance time until they are answered. */
export class KeyedCluster<G extends Guarantee> extends Cluster<G> {
  readonly #descriptor: Descriptor;

  constructor(plugin: MechanismPlugin<G>, ids: readonly NodeId[], options: ClusterOptions = {}) {
    super(plugin, ids, { ...(wantsClock(plugin.descriptor) && { clockError: 1_000 }), ...options });
    this.#descriptor = plugin.descriptor;
  }

  /** Returns the outcome of a request, or `unknown` if there is none within `micros`. */
  wait(id: NodeId, ticket: Ticket, micros = REQUEST_TIMEOUT): Outcome<G> {
    const end = this.now + micros;
    while (this.outcome(id, ticket) === undefined && this.now < end) this.run(5_000);
    return this.outcome(id, ticket) ?? { kind: 'unknown' };
  }

  /** Returns the result of a request, which must succeed. */
  ask<R extends StateRequest>(id: NodeId, request: R): StateResult<R['type']> {
    const outcome = this.wait(id, this.request(id, request));
    if (outcome.kind !== 'result')
      assert.fail(`Node "${id}" answered ${request.type} with ${JSON.stringify(outcome)}.`);
    assert.equal(outcome.result.type, request.type);
    return outcome.result as StateResult<R['type']>;
  }

  /** Starts a plain write, as an import if the mechanism has no operation for it. */
  startPut(id: NodeId, key: string, text: string): Ticket {
    const value = new TextEncoder().encode(text);
    const { guarantee, operations } = this.#descriptor;
    const kind = operations.find((each) => each === 'put' || each === 'write');
    if (kind === undefined) return this.request(id, { type: 'import', entries: [{ key, values: [{ value }] }] });
    return this.propose(id, { kind, key, value, ...(guarantee === 'causal' && { context: null }) } as Proposal<G>);
  }

  put(id: NodeId, key: string, text: string): void {
    const outcome = this.wait(id, this.startPut(id, key, text));
    if (!isAcknowledged(outcome)) assert.fail(`Node "${id}" answered a put with ${JSON.stringify(outcome)}.`);
  }

  startGet(id: NodeId, key: string): Ticket {
    return this.request(id, { type: 'get', key, level: this.#descriptor.reads[0]! });
  }

  get(id: NodeId, key: string): string[] {
    const { values } = this.ask(id, { type: 'get', key, level: this.#descriptor.reads[0]! });
    return values.map(({ value }) => new TextDecoder().decode(value));
  }

  delete(id: NodeId, key: string): boolean {
    return this.ask(id, { type: 'delete', key }).deleted;
  }

  /** Scans all values, unless `options` say otherwise. */
  scan(id: NodeId, options: Partial<ScanRequest> = {}): StateResult<'scan'> {
    assertOptions('cluster.scan', options, SCAN_REQUEST);
    const all = { from: '', to: null, limit: Number.MAX_SAFE_INTEGER, maxBytes: Number.MAX_SAFE_INTEGER };
    return this.ask(id, { type: 'scan', ...all, form: 'values', level: this.#descriptor.reads[0]!, ...options });
  }

  keys(id: NodeId, options: Partial<ScanRequest> = {}): string[] {
    assertOptions('cluster.keys', options, SCAN_REQUEST);
    return this.scan(id, options).entries.map(({ key }) => key);
  }

  call(id: NodeId, name: string, input: CallRequest['input'] = {}): StateResult<'call'>['output'] {
    return this.ask(id, { type: 'call', name, input }).output;
  }

  digest(id: NodeId): string {
    return this.ask(id, { type: 'digest' }).digest;
  }
}

/** Whether an outcome tells the client that its request has succeeded. */
export function isAcknowledged({ kind }: Outcome): boolean {
  return kind === 'committed' || kind === 'result';
}
