import type { NodeId } from '@hypersync/interface';
import type { Signed, StateWriter } from '@hypersync/consensus-kit';

/**
 * A request to verify the signatures in a piece of evidence. Pass the statements to `Authenticator.verifyGroup` or to
 * `verify` effects, and then pass the result and `id` to `ByzantineGuard.answer`.
 */
export interface EvidenceCheck {
  readonly id: number;
  readonly statements: readonly Signed[];
}

interface Pending {
  readonly from: NodeId;
  readonly bytes: Uint8Array;
}

/** Maximum pending checks for one peer's accusations. Further accusations from that peer are ignored. */
export const CHECKS_PER_PEER = 4;

/** The evidence checks that are waiting for a result. */
export class EvidenceChecks {
  #next = 1;
  readonly #pending = new Map<number, Pending>();
  /** The number of pending checks for each accuser, including the checks of its committed evidence. */
  readonly #pendingCounts = new Map<NodeId, number>();

  /** Starts a check, or returns null if the peer has too many pending. */
  open(from: NodeId, bytes: Uint8Array, statements: readonly Signed[]): EvidenceCheck | null {
    const count = this.#pendingCounts.get(from) ?? 0;
    return count >= CHECKS_PER_PEER ? null : this.openDecided(from, bytes, statements);
  }

  /** Starts a check regardless of the limit, because committed evidence must always be checked. */
  openDecided(from: NodeId, bytes: Uint8Array, statements: readonly Signed[]): EvidenceCheck {
    const id = this.#next++;
    this.#pending.set(id, { from, bytes });
    this.#pendingCounts.set(from, (this.#pendingCounts.get(from) ?? 0) + 1);
    return { id, statements };
  }

  /** Completes a check. Returns null if the ID is unknown or was already completed. */
  close(id: number): Pending | null {
    const pending = this.#pending.get(id);
    if (pending === undefined) return null;
    this.#pending.delete(id);
    const left = (this.#pendingCounts.get(pending.from) ?? 1) - 1;
    if (left === 0) this.#pendingCounts.delete(pending.from);
    else this.#pendingCounts.set(pending.from, left);
    return pending;
  }

  clone(): EvidenceChecks {
    const copy = new EvidenceChecks();
    copy.#next = this.#next;
    for (const [id, pending] of this.#pending) copy.#pending.set(id, pending);
    for (const [peer, count] of this.#pendingCounts) copy.#pendingCounts.set(peer, count);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.varint(this.#next);
    state.map(this.#pending, (writer, { from, bytes }) => void writer.data([from, bytes]));
  }
}
