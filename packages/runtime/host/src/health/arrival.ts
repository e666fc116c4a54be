import type { NodeId, VersionVector } from '@hypersync/interface';
import { includesWrites } from '../epoch/lineage.ts';

/**
 * Whether a peer can pass on its writes.
 *
 * - `available`: it is connected and takes part, or the first attempt to connect is under way.
 * - `inactive`: it is connected, but is stalled or does not take part.
 * - `unreachable`: its connection has ended, or an attempt to connect has failed.
 */
export type Reach = 'available' | 'inactive' | 'unreachable';

/**
 * Decides when a member that started with a new log has caught up: when it has all writes that each available peer had.
 *
 * The target for a peer is the first frontier that it reports in the epoch. That frontier includes every write that the
 * peer had when the member was admitted. The target never moves, so steady writes cannot keep the member waiting.
 */
export class Arrival {
  /** The peers whose writes the member may lack, with their targets. A target is null until the peer has reported. */
  readonly #targets: Map<NodeId, VersionVector | null>;
  /**
   * Whether the member has caught up with at least one peer, or has no peers. A member that reaches nobody must keep
   * waiting, because it has nothing to compare its state with.
   */
  #hasMetTarget: boolean;

  constructor(peers: readonly NodeId[]) {
    this.#targets = new Map(peers.map((peer) => [peer, null]));
    this.#hasMetTarget = peers.length === 0;
  }

  /** Whether the member can never again be found to lack a peer's writes. */
  get isComplete(): boolean {
    return this.#hasMetTarget && this.#targets.size === 0;
  }

  noteFrontier(peer: NodeId, frontier: VersionVector): void {
    if (this.#targets.get(peer) === null) this.#targets.set(peer, frontier);
  }

  /**
   * Returns the peers for whose writes the member waits, or none if it has caught up.
   *
   * The member does not wait for a peer that is away. If that peer has reported a frontier, the member waits again when
   * the peer returns, because the peer is then known to have the only copy of some writes. A peer that has never
   * reported counts as an absent member like any other.
   *
   * @param own The member's frontier; null while its mechanism fetches the state.
   */
  advance(own: VersionVector | null, reachOf: (peer: NodeId) => Reach): readonly NodeId[] {
    for (const [peer, target] of this.#targets) {
      if (own === null || target === null || !includesWrites(own, target)) continue;
      this.#targets.delete(peer);
      this.#hasMetTarget = true;
    }
    const open = [...this.#targets.keys()];
    const awaited = open.filter((peer) => reachOf(peer) === 'available');
    if (awaited.length > 0) return awaited;
    if (!this.#hasMetTarget) return open;

    for (const peer of open)
      if (this.#targets.get(peer) === null && reachOf(peer) === 'unreachable') this.#targets.delete(peer);
    return [];
  }
}
