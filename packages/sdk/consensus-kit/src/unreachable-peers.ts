import { SUSPECT_PHI, type Micros, type NodeId } from '@hypersync/interface';
import type { StateWriter } from './state-writer.ts';

/** For this long after a report, a peer's messages may have been sent before its process ended. */
const DRAIN_TIME: Micros = 100_000;

/**
 * The peers that the host's failure detector suspects. Only the host can add one, so a faulty member cannot make
 * another look unreachable. A peer that sends messages again is removed, even if the host does not report its return.
 */
export class UnreachablePeers {
  readonly #reportedAt = new Map<NodeId, Micros>();
  readonly #peers: readonly NodeId[];

  constructor(self: NodeId, members: readonly NodeId[]) {
    this.#peers = members.filter((member) => member !== self);
  }

  has(peer: NodeId): boolean {
    return this.#reportedAt.has(peer);
  }

  /** Handles a `suspicion` input. */
  report(now: Micros, peer: NodeId, phi: number): void {
    if (phi >= SUSPECT_PHI && this.#peers.includes(peer)) this.#reportedAt.set(peer, now);
    else this.#reportedAt.delete(peer);
  }

  /** Records a message from a peer. */
  heard(now: Micros, peer: NodeId): void {
    const reportedAt = this.#reportedAt.get(peer);
    if (reportedAt !== undefined && now >= reportedAt + DRAIN_TIME) this.#reportedAt.delete(peer);
  }

  clone(): UnreachablePeers {
    const copy = new UnreachablePeers('', this.#peers);
    for (const [peer, reportedAt] of this.#reportedAt) copy.#reportedAt.set(peer, reportedAt);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data(this.#reportedAt);
  }
}
