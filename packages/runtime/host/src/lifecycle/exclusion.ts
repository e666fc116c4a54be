import type { HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { PeerState } from '@hypersync/network';
import type { StoredExclusion } from '../datadir/exclusion-file.ts';
import type { NodeStorage } from '../datadir/node-storage.ts';
import type { Genesis } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { needsAllToSeal } from '../epoch/fault-model.ts';
import {
  exclusionError,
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
  readonly storage: Pick<NodeStorage, 'readExclusion' | 'writeExclusion'>;
  /** Receives the reason for an exclusion, and any failure to store it. */
  readonly report: (reason: unknown) => void;
}

/** Tracks whether a node is out of its cluster. It then serves no clients, but stays connected for its peers. */
export class Exclusion {
  readonly #deps: ExclusionDeps;
  #reason: HyperSyncError | null = null;
  /** Whether the removal was only inferred from peers' refusals. Such an exclusion can be lifted. */
  #isPresumed = false;
  #stored: StoredExclusion | null = null;
  #writes: Promise<void> = Promise.resolve();
  #isClosed = false;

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
    this.#deps.report(reason);
  }

  /** Whether the node must not even vote. A removed one does, because slower members may need it to end its epoch. */
  get isSuperseded(): boolean {
    return this.#stored?.kind === 'superseded';
  }

  /** Reads the exclusion of an earlier process. It takes effect with `entered`. */
  async load(): Promise<StoredExclusion | null> {
    this.#stored = await this.#deps.storage.readExclusion();
    return this.#stored;
  }

  /** Call when the node has resumed an epoch, or has entered a new one and so is a member again. */
  entered(epoch: number, isResumed: boolean): void {
    this.#reason = null;
    if (this.#stored === null) return;
    if (isResumed && epoch <= this.#stored.epoch) this.exclude(exclusionError(this.#deps.self, this.#stored));
    else void this.#store(null);
  }

  /** Call when the cluster has begun an epoch without this node. The removal is durable before it is reported. */
  async excludeFrom(genesis: Genesis): Promise<void> {
    const { self, member } = this.#deps;
    const lastEpoch = member()?.genesis.epoch.number;
    if (lastEpoch === undefined) return;
    await this.#store({ kind: 'removed', epoch: lastEpoch });
    this.exclude(removedError(self, lastEpoch, genesis));
    this.#isPresumed = false;
  }

  /** Stores an exclusion, and returns the error with which the node must stop. */
  record(exclusion: StoredExclusion): HyperSyncError {
    void this.#store(exclusion);
    return exclusionError(this.#deps.self, exclusion);
  }

  /** Resolves when nothing here uses the data directory any more. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.#writes;
  }

  peerChanged(peer: PeerState): void {
    // A peer that accepts this node shows that it has not been removed after all.
    if (peer.connected && this.#isPresumed) this.#reason = null;
    if (peer.connected || !isRefusal(peer)) return;
    const member = this.#deps.member();
    // A node that needs no quorum would go on acknowledging writes that never reach the cluster.
    const takesWrites = member !== null && needsAllToSeal(member.descriptor) && !member.isLeaving && !member.sealed;
    if (takesWrites && isRefusedByLaterEpoch(member, [peer])) this.#checkRemoval();
    else setTimeout(() => this.#checkRemoval(), PRESUMED_REMOVED_MS).unref();
  }

  #checkRemoval(): void {
    const { self, peers } = this.#deps;
    const member = this.#deps.member();
    if (this.#reason !== null || this.#isClosed || member === null) return;
    const isCertain = isRefusedByLaterEpoch(member, peers());
    if (isCertain) void this.#store({ kind: 'refused', epoch: member.genesis.epoch.number });
    if (isCertain || isPresumedRemoved(member, peers())) this.exclude(presumedRemovedError(self), !isCertain);
  }

  #store(exclusion: StoredExclusion | null): Promise<void> {
    const { storage, report } = this.#deps;
    this.#stored = exclusion;
    this.#writes = this.#writes.then(() => storage.writeExclusion(exclusion)).catch(report);
    return this.#writes;
  }
}
