import type { HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { PeerState } from '@hypersync/network';
import type { Genesis } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import {
  isPresumedRemoved,
  isRefusal,
  isRefusedByLaterEpoch,
  PRESUMED_REMOVED_MS,
  presumedRemovedError,
  removedError,
} from './peers.ts';

export interface ExclusionDeps {
  readonly self: NodeId;
  readonly member: () => EpochMember | null;
  readonly peers: () => readonly PeerState[];
  readonly excluded: (reason: HyperSyncError) => void;
}

/** Tracks whether a node is out of its cluster. It then serves no clients, but stays connected for its peers. */
export class Exclusion {
  readonly #deps: ExclusionDeps;
  #reason: HyperSyncError | null = null;
  /** Whether the removal was only inferred from peers' refusals. Such an exclusion can be lifted. */
  #isPresumed = false;

  constructor(deps: ExclusionDeps) {
    this.#deps = deps;
  }

  get reason(): HyperSyncError | null {
    return this.#reason;
  }

  exclude(reason: HyperSyncError, isPresumed = false): void {
    if (this.#reason !== null || this.#deps.member() === null) return;
    this.#reason = reason;
    this.#isPresumed = isPresumed;
    this.#deps.excluded(reason);
  }

  /** Call when the cluster has begun an epoch without this node. */
  excludeFrom(genesis: Genesis): void {
    const { self, member } = this.#deps;
    const lastEpoch = member()?.genesis.epoch.number;
    if (lastEpoch !== undefined) this.exclude(removedError(self, lastEpoch, genesis));
  }

  lift(): void {
    this.#reason = null;
  }

  peerChanged(peer: PeerState): void {
    // A peer that accepts this node shows that it has not been removed after all.
    if (peer.connected && this.#isPresumed) this.lift();
    if (!peer.connected && isRefusal(peer)) setTimeout(() => this.#checkRemoval(), PRESUMED_REMOVED_MS).unref();
  }

  #checkRemoval(): void {
    const { self, member, peers } = this.#deps;
    if (this.#reason !== null) return;
    if (isRefusedByLaterEpoch(member(), peers())) this.exclude(presumedRemovedError(self));
    else if (isPresumedRemoved(member(), peers())) this.exclude(presumedRemovedError(self), true);
  }
}
