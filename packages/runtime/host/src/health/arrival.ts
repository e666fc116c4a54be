import type { NodeId, VersionVector } from '@hypersync/interface';
import { includesWrites } from '../epoch/lineage.ts';

/**
 * Whether a peer can pass on its writes.
 *
 * - `available`: it is connected and takes part, or the first attempt to connect is under way.
 * - `inactive`: it is connected, but is stalled or does not take part.
 * - `unreachable`: its connection has ended, or an attempt to connect has failed.
 * @internal
 */
export type Reach = 'available' | 'inactive' | 'unreachable';

/**
 * Decides when a member that started with a new log has caught up: when it has all that each available peer had.
 *
 * The target for a peer is the first frontier that it reports in the epoch. That includes all that the peer had when
 * the member was admitted, and does not move, so steady writes cannot keep the member waiting.
 * @internal
 */
export class Arrival {
  /** The peers whose writes the member may lack, with their targets. A target is null until the peer has reported. */
  readonly #targets: Map<NodeId, VersionVector | null>;
  /** A member that reaches nobody has nothing to compare its state with, unless it is the only member. */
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
   * A peer that goes away is not waited for. If it has reported, the member waits again when it returns, because it is
   * then known to have the only copy of some writes. If it has not, it is an absent member like any other.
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
