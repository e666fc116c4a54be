import type { NodeId } from '@hypersync/interface';
import type { PartialSignature } from './aggregated-signature.ts';

/** The partial signatures collected so far for one message. */
export class Collection {
  readonly messageHash: Uint8Array;
  /** When collection started, in seconds, or null without a stopwatch. */
  readonly since: number | null;
  /** The total weight of the accepted signers. */
  weight = 0;
  readonly #accepted = new Map<NodeId, PartialSignature>();
  /** Senders with a signature that is being verified. */
  readonly #busy = new Set<NodeId>();
  /** Senders of an invalid signature. */
  readonly #rejected = new Set<NodeId>();

  constructor(messageHash: Uint8Array, since: number | null) {
    this.messageHash = messageHash;
    this.since = since;
  }

  get size(): number {
    return this.#accepted.size;
  }

  has(signer: NodeId): boolean {
    return this.#accepted.has(signer);
  }

  /** Admits a sender's signature for verification. A sender may have one at a time, and none after an invalid one. */
  enter(from: NodeId): 'entered' | 'sender-rejected' | 'sender-busy' {
    if (this.#rejected.has(from)) return 'sender-rejected';
    if (this.#busy.has(from)) return 'sender-busy';
    this.#busy.add(from);
    return 'entered';
  }

  /** Records the result of verifying a partial signature. `weight` is the signer's weight. */
  settle(partial: PartialSignature, from: NodeId, valid: boolean, weight: number): void {
    this.#busy.delete(from);
    if (!valid) this.#rejected.add(from);
    if (!valid || this.#accepted.has(partial.signer)) return;
    this.#accepted.set(partial.signer, partial);
    this.weight += weight;
  }

  /** Returns the accepted signatures, sorted by signer ID. */
  accepted(): PartialSignature[] {
    return [...this.#accepted.values()].sort((a, b) => (a.signer < b.signer ? -1 : 1));
  }
}
