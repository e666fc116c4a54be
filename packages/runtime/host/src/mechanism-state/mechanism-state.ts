import type { JsonObject } from '@hypersync/base';
import type { MemoryPlan } from '@hypersync/base/memory-plan';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import type { OperationAnswer, OperationList, RestoreSummary } from '@hypersync/kv-model';
import type { SavedState } from '@hypersync/state';
import type { EpochMember } from '../member/epoch-member.ts';
import { featureVersionOf } from '../epoch/old-rules.ts';
import { CALL_OPTIONS, type CallOptions, type ProposeOptions } from '../requests/calls.ts';
import { prepareRestore, saveState, type RestoreOptions } from './backup.ts';
import { KeyedWatches } from './keyed-watches.ts';
import { callOperation, listOperations } from './operations.ts';
import { requireFit } from './restore-fit.ts';
import { SnapshotUploads } from './snapshot-upload.ts';
import { StateRequests, type RequestDeps } from './state-requests.ts';

interface StateHost {
  readonly plan: MemoryPlan;
  readonly member: EpochMember;
}

const RESTORE_OPTIONS: OptionRules<RestoreOptions> = {
  exact: 'boolean?',
  allowWeaker: 'boolean?',
  losses: 'any',
  ...CALL_OPTIONS,
};

/** A node's access to the state that its mechanism holds, across epochs. */
export class MechanismState {
  readonly #node: StateHost;
  readonly #deps: RequestDeps;
  #lastSave: Promise<unknown> = Promise.resolve();
  /** The save without options that has not started yet. */
  #nextSave: Promise<SavedState> | null = null;
  /** @internal */
  readonly watches: KeyedWatches;
  /** @internal */
  readonly uploads: SnapshotUploads;

  /** @internal */
  constructor(node: StateHost, deps: RequestDeps) {
    this.#node = node;
    this.#deps = deps;
    this.watches = new KeyedWatches(() => node.member, node.plan.keyWatchBytes);
    this.uploads = new SnapshotUploads(node.plan.snapshotUploadBytes);
  }

  /** @internal Sends requests to the current mechanism. */
  get requests(): StateRequests {
    return new StateRequests(this.#node.member.deps.plugin, this.#deps);
  }

  /** The current mechanism's own operations, with their schemas. */
  get operations(): OperationList {
    return listOperations(this.#node.member.deps.plugin);
  }

  /** @internal Implements `Node.call`. */
  async call(name: string, input: object, options: ProposeOptions): Promise<OperationAnswer> {
    const { self: node, genesis } = this.#node.member;
    const call = { name, input: input as JsonObject };
    const { result, position } = await callOperation(this.requests, featureVersionOf(genesis.epoch), call, options);
    return { output: result.output, position, node };
  }

  /**
   * @internal Returns the whole state. Each save copies the whole state, so they take turns, and callers that wait
   * together share one.
   */
  save(options: CallOptions): Promise<SavedState> {
    const isShared = Object.keys(options).length === 0;
    if (isShared && this.#nextSave !== null) return this.#nextSave;
    const { requests } = this;
    const saved = this.#lastSave.then(() => {
      if (isShared) this.#nextSave = null;
      return saveState(requests, options);
    });
    if (isShared) this.#nextSave = saved;
    // The next save needs only its turn, and must not keep this result in memory.
    this.#lastSave = Promise.allSettled([saved]).then(() => null);
    return saved;
  }

  /**
   * Restores the result of `Node.entries` into a mechanism without total order. If it fails halfway, repeat it.
   *
   * @throws HS-2060 if the result would not fit, and HS-2947 if a part would be lost. Nothing has changed then.
   * @throws The errors of `Node.propose`.
   */
  async restore(state: SavedState, options: RestoreOptions = {}): Promise<RestoreSummary> {
    checkOptions('node.mechanism.restore', options, RESTORE_OPTIONS);
    return (await this.prepareRestore(state, options))();
  }

  /** @internal Refuses what `restore` refuses, and returns the function that changes the keys. */
  prepareRestore(state: SavedState, options: RestoreOptions): Promise<() => Promise<RestoreSummary>> {
    const bound = this.#deps.context.capacities().stateBytes;
    return prepareRestore(this.requests, state, options, (plan) => requireFit(this.#node.member, bound, plan));
  }
}
