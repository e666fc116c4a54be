import { hash, timingSafeEqual } from 'node:crypto';
import type { NodeId } from '@hypersync/interface';

/**
 * Simulates signatures deterministically, as a hash of a per-node secret and the message. Only the simulator knows the
 * secrets, so nodes cannot forge signatures.
 */
export class SignatureOracle {
  readonly #secrets = new Map<NodeId, Uint8Array>();
  readonly #seed: number;

  constructor(seed: number, ids: readonly NodeId[]) {
    this.#seed = seed;
    for (const id of ids) this.add(id);
  }

  /** Gives a node its secret. */
  add(id: NodeId): void {
    this.#secrets.set(id, hash('sha256', `secret of ${id} in ${this.#seed}`, 'buffer'));
  }

  sign(signer: NodeId, message: Uint8Array): Uint8Array {
    const secret = this.#secrets.get(signer);
    if (secret === undefined) return new Uint8Array(32);
    return new Uint8Array(hash('sha256', Buffer.concat([secret, message]), 'buffer'));
  }

  verify(signer: NodeId, message: Uint8Array, signature: Uint8Array): boolean {
    if (!this.#secrets.has(signer) || signature.length !== 32) return false;
    return timingSafeEqual(this.sign(signer, message), signature);
  }
}
