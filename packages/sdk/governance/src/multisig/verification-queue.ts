import type { NodeId } from '@hypersync/interface';
import type { PartialSignature } from './aggregated-signature.ts';
import type { Collection } from './collection.ts';

/**
 * A signature for the caller to verify, for example with `ml-dsa-87` from `node:crypto`, on a worker pool, or with a
 * mechanism's `verify` effect, which looks up the key by `signer`.
 */
export interface VerificationRequest {
  readonly id: number;
  readonly signer: NodeId;
  readonly publicKey: Uint8Array;
  readonly message: Uint8Array;
  readonly signature: Uint8Array;
}

/** Signs the output of `bytesToSign` with this member's private key. */
export type MessageSigner = (message: Uint8Array) => Uint8Array | PromiseLike<Uint8Array>;

/** Verifies one signature. Calls may run on any thread and complete in any order. */
export type SignatureVerifier = (request: VerificationRequest) => boolean | PromiseLike<boolean>;

/** The result of verifying a partial signature or a whole aggregate. */
export type VerificationOutcome =
  | {
      readonly kind: 'partial';
      readonly messageHash: Uint8Array;
      readonly signer: NodeId;
      /** The sender, which is the member to penalize if the signature is invalid. */
      readonly from: NodeId;
      readonly valid: boolean;
      /** True if `finalizeAggregation` will now succeed. */
      readonly ready: boolean;
    }
  | { readonly kind: 'aggregate'; readonly id: number; readonly valid: boolean };

type Purpose =
  | {
      readonly kind: 'partial';
      readonly collection: Collection;
      readonly partial: PartialSignature;
      readonly from: NodeId;
    }
  | { readonly kind: 'aggregate'; readonly id: number };

interface PendingVerification {
  readonly purpose: Purpose;
  readonly since: number | null;
}

interface Answered extends PendingVerification {
  /** The result for the whole aggregate, or null unless this verification decided it. */
  readonly verdict: boolean | null;
}

/** Tracks pending verifications and the number of results that each aggregate still needs. */
export class VerificationQueue {
  #next = 1;
  readonly #pending = new Map<number, PendingVerification>();
  readonly #outstanding = new Map<number, number>();

  /** The number of aggregates being verified. */
  get aggregates(): number {
    return this.#outstanding.size;
  }

  request(purpose: Purpose, what: Omit<VerificationRequest, 'id'>, since: number | null): VerificationRequest {
    const id = this.#next++;
    this.#pending.set(id, { purpose, since });
    return { id, ...what };
  }

  requestAll(
    checks: readonly Omit<VerificationRequest, 'id'>[],
    since: number | null,
  ): { readonly id: number; readonly requests: readonly VerificationRequest[] } {
    const id = this.#next++;
    this.#outstanding.set(id, checks.length);
    return { id, requests: checks.map((what) => this.request({ kind: 'aggregate', id }, what, since)) };
  }

  /** Records a result. Returns null if the ID is unknown or was already answered. */
  answer(id: number, valid: boolean): Answered | null {
    const pending = this.#pending.get(id);
    if (pending === undefined) return null;
    this.#pending.delete(id);
    return {
      ...pending,
      verdict: pending.purpose.kind === 'aggregate' ? this.#count(pending.purpose.id, valid) : null,
    };
  }

  /**
   * Counts a result for an aggregate. Returns its verdict at the first invalid or last valid result, otherwise null.
   */
  #count(aggregate: number, valid: boolean): boolean | null {
    const left = (this.#outstanding.get(aggregate) ?? 0) - 1;
    if (left < 0) return null;
    if (valid && left > 0) this.#outstanding.set(aggregate, left);
    else this.#outstanding.delete(aggregate);
    return valid && left > 0 ? null : valid;
  }
}
