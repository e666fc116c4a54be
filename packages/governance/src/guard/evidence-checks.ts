import type { NodeId } from '@hypersync/interface';
import type { Signed, StateWriter } from '@hypersync/consensus-kit';

/**
 * A request to verify the signatures in a piece of evidence. Pass the statements to `Authenticator.verifyGroup` or to
 * `verify` effects, and then pass the result and `id` to `ByzantineGuard.answer`.
 */
export interface Inquiry {
  readonly id: number;
  readonly statements: readonly Signed[];
}

interface Asked {
  readonly from: NodeId;
  readonly bytes: Uint8Array;
}

/** Maximum pending checks for one peer's accusations. Further accusations from that peer are ignored. */
export const INQUIRIES_PER_PEER = 4;

/** The evidence checks that are waiting for a result. */
export class Inquiries {
  #next = 1;
  readonly #asked = new Map<number, Asked>();
  readonly #open = new Map<NodeId, number>();

  /** Starts a check, or returns null if the peer has too many pending. */
  open(from: NodeId, bytes: Uint8Array, statements: readonly Signed[]): Inquiry | null {
    const count = this.#open.get(from) ?? 0;
    return count >= INQUIRIES_PER_PEER ? null : this.openDecided(from, bytes, statements);
  }

  /** Starts a check regardless of the limit, because committed evidence must always be checked. */
  openDecided(from: NodeId, bytes: Uint8Array, statements: readonly Signed[]): Inquiry {
    const id = this.#next++;
    this.#asked.set(id, { from, bytes });
    this.#open.set(from, (this.#open.get(from) ?? 0) + 1);
    return { id, statements };
  }

  /** Completes a check. Returns null if the ID is unknown or was already completed. */
  close(id: number): Asked | null {
    const asked = this.#asked.get(id);
    if (asked === undefined) return null;
    this.#asked.delete(id);
    const left = (this.#open.get(asked.from) ?? 1) - 1;
    if (left === 0) this.#open.delete(asked.from);
    else this.#open.set(asked.from, left);
    return asked;
  }

  clone(): Inquiries {
    const copy = new Inquiries();
    copy.#next = this.#next;
    for (const [id, asked] of this.#asked) copy.#asked.set(id, asked);
    for (const [peer, count] of this.#open) copy.#open.set(peer, count);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.varint(this.#next);
    state.map(this.#asked, (writer, { from, bytes }) => void writer.data([from, bytes]));
  }
}
