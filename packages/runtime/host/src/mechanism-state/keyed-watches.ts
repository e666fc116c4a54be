import { codes, HyperSyncError, LIMITS, toUtf8 } from '@hypersync/base';
import type { Decision, Descriptor, TypedValue } from '@hypersync/interface';
import { checkKeyWatch, type KeyWatchRequest } from '@hypersync/kv-model';
import { proposed } from '@hypersync/state';
import type { EpochMember } from '../member/epoch-member.ts';
import { logEpochOf } from '../epoch/lineage.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import { KeyedWatch } from './keyed-watch.ts';
import type { StateRequests } from './state-requests.ts';

/** A client resumes a watch after the revision of its last batch, which is always 0 under a keyed mechanism. */
const RESUMING_REVISION = 1;

/** Passes a node's decisions to its key watches, and ends those that may have missed one with HS-2061. */
export class KeyedWatches {
  readonly #currentMember: () => EpochMember;
  readonly #allBytes: number;
  /** Each watch with the member whose decisions it follows. */
  readonly #watches = new Map<KeyedWatch, EpochMember>();

  /** @param allBytes The limit on the undelivered changes of all watches together. Each gets an equal share. */
  constructor(currentMember: () => EpochMember, allBytes: number) {
    this.#allBytes = allBytes;
    this.#currentMember = currentMember;
  }

  /** @throws HS-2019 or HS-2061 if the mechanism cannot report these changes. */
  open(request: KeyWatchRequest, state: StateRequests): KeyedWatch {
    checkKeyWatch(request);
    checkSupport(request, state.plugin.descriptor);
    const watch: KeyedWatch = new KeyedWatch(request, state, () => this.#watches.delete(watch));
    this.#watches.set(watch, this.#currentMember());
    return watch;
  }

  onEvent(event: NodeEvent): void {
    if (this.#watches.size === 0) return;
    if (event.type === 'decision') this.#distribute(event.decision);
    if (event.type === 'epoch') this.#enter(this.#currentMember());
    if (event.type === 'node-failed' || event.type === 'node-restarted')
      this.failAll(interrupted(`the mechanism on node "${event.node}" has stopped or restarted`));
  }

  failAll(error: HyperSyncError): void {
    for (const watch of this.#watches.keys()) watch.fail(error);
  }

  #distribute(decision: Decision): void {
    const key = toUtf8(decision.key);
    const maxBytes = Math.min(LIMITS.keyWatchBytes, this.#allBytes / this.#watches.size);
    let values: readonly TypedValue[] | null = null;
    for (const [watch, { descriptor }] of this.#watches) {
      if (!watch.covers(key)) continue;
      values ??= valuesAfter(decision, descriptor);
      if (watch.bufferedBytes > maxBytes) watch.fail(interrupted('they arrived faster than they were consumed'));
      else watch.push(decision.key, values);
    }
  }

  #enter(next: EpochMember): void {
    const { id } = next.descriptor;
    for (const [watch, previous] of this.#watches) {
      if (id !== previous.descriptor.id) watch.fail(interrupted(`the cluster has migrated to "${id}"`));
      else if (keepsState(previous, next)) this.#watches.set(watch, next);
      else watch.fail(interrupted(`node "${next.self}" has taken over the state of another member`));
    }
  }
}

/** Whether a member starts with the state that the decisions of its predecessor have built. */
function keepsState(previous: EpochMember, next: EpochMember): boolean {
  const logEpoch = logEpochOf(next.genesis, next.self);
  if (logEpoch === logEpochOf(previous.genesis, previous.self)) return true;
  return previous.sealed && logEpoch === previous.genesis.epoch.number + 1;
}

/** Returns what the key holds after a decision, or null if the decision does not say. */
function valuesAfter(decision: Decision, descriptor: Descriptor): readonly TypedValue[] | null {
  if (decision.change === 'update') return null;
  const { value } = proposed(descriptor, decision);
  // A view would keep the whole reply of the plugin in memory.
  return value === null ? [] : [{ value: new Uint8Array(value) }];
}

function checkSupport({ revision = 0, previous }: KeyWatchRequest, { id, capabilities }: Descriptor): void {
  if (capabilities.keyed?.watch !== true) {
    const message = `Mechanism "${id}" cannot watch keys, because a member does not learn of every write.`;
    const hint = 'Read the keys at intervals, or migrate to a mechanism with watches.';
    throw new HyperSyncError(codes.unsupportedOperation, message, { hint });
  }
  if (revision === RESUMING_REVISION)
    throw interrupted(`mechanism "${id}" keeps no history from which it could resume`);
  if (revision > 0 || previous === true) {
    const message = `Revisions and previous values need a total order, which mechanism "${id}" does not provide.`;
    throw new HyperSyncError(codes.unsupportedOperation, message, { hint: 'Watch the keys without these options.' });
  }
}

function interrupted(reason: string): HyperSyncError {
  return new HyperSyncError(codes.watchInterrupted, `The watch may have missed changes, because ${reason}.`);
}
