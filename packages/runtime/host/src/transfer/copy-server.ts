import { randomUUID } from 'node:crypto';
import type { Part, PartRequest } from '../epoch/messages/state-copies.ts';
import { encodeDelta } from './delta.ts';
import { CHUNK_BYTES } from './download.ts';

/** How long an unused copy is kept. The end of an epoch with a large state can take minutes. */
export const COPY_EXPIRY_MS = 300_000;
/** Replaces `COPY_EXPIRY_MS` once a new member has asked for the genesis. */
const FINAL_EXPIRY_MS = 30_000;

/** The `base` of a request for a whole copy instead of a delta. */
export const NO_BASE = '';

const UNAVAILABLE: Part = { total: 0, bytes: new Uint8Array() };

/** Holds a coordinator's last two copies of its state, and serves them and the next genesis as deltas. */
export class CopyServer {
  readonly #genesisOf: (digest: string) => Uint8Array | null;
  #copies = new Map<string, Uint8Array>();
  /** The encoded deltas, by base and target. */
  readonly #deltas = new Map<string, Promise<Uint8Array>>();
  #expiry: NodeJS.Timeout | undefined;

  /** @param genesisOf Returns the genesis of this node's epoch if it has the digest. */
  constructor(genesisOf: (digest: string) => Uint8Array | null) {
    this.#genesisOf = genesisOf;
  }

  /** The ID of the latest copy. */
  get latest(): string | null {
    return [...this.#copies.keys()].at(-1) ?? null;
  }

  add(state: Uint8Array): void {
    const last = [...this.#copies].slice(-1);
    this.#expireIn(COPY_EXPIRY_MS);
    if (last.some(([, bytes]) => Buffer.compare(bytes, state) === 0)) return;
    this.#copies = new Map([...last, [randomUUID(), state]]);
    this.#deltas.clear();
  }

  clear(): void {
    clearTimeout(this.#expiry);
    this.#copies.clear();
    this.#deltas.clear();
  }

  async serve({ target, base, offset, length }: PartRequest): Promise<Part> {
    const whole = await this.#encode(base, target);
    if (whole === null) return UNAVAILABLE;
    this.#expireIn(this.#copies.has(target) ? COPY_EXPIRY_MS : FINAL_EXPIRY_MS);
    return { total: whole.length, bytes: whole.subarray(offset, offset + Math.min(length, CHUNK_BYTES)) };
  }

  /**
   * Returns the delta from `base` to `target`, or the whole copy `target` for `NO_BASE`. A genesis is served only as a
   * delta. Returns null if the base or the target is gone.
   */
  async #encode(base: string, target: string): Promise<Uint8Array | null> {
    if (base === NO_BASE) return this.#copies.get(target) ?? null;
    const from = this.#copies.get(base);
    const to = this.#copies.get(target) ?? this.#genesisOf(target);
    if (from === undefined || to === null) return null;
    const key = `${base} ${target}`;
    const delta = this.#deltas.get(key) ?? encodeDelta(from, to);
    this.#deltas.set(key, delta);
    return delta;
  }

  #expireIn(ms: number): void {
    clearTimeout(this.#expiry);
    this.#expiry = setTimeout(() => this.clear(), ms).unref();
  }
}
