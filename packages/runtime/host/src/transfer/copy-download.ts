import { LIMITS } from '@hypersync/base';
import { decodePart, encodePartRequest, type Part } from '../epoch/messages/state-copies.ts';
import { applyDelta } from './delta.ts';
import { CHUNK_BYTES } from './partial-blob.ts';
import type { TransferProgress } from './progress.ts';

/** Parts are sized to take this long, which is well within the timeout of a call. */
const PART_MS = 1000;
const MIN_PART_BYTES = 4096;
const FIRST_PART_BYTES = 16 * 1024;
const ATTEMPTS = 4;

/** A member's state at some time, in the form in which a genesis would contain it. */
export interface StateCopy {
  readonly id: string;
  readonly bytes: Uint8Array;
}

/** Sends an encoded request for a part to a member, and resolves to the reply. */
export type PartCall = (request: Uint8Array) => Promise<Uint8Array>;

/** The download of a copy or a genesis from one member. With a base, only the difference is transferred. */
export class CopyDownload {
  readonly target: string;
  readonly #base: StateCopy | null;
  readonly #call: PartCall;
  #content: Uint8Array | null = null;
  #length = 0;
  #partBytes = FIRST_PART_BYTES;

  constructor(target: string, base: StateCopy | null, call: PartCall) {
    this.target = target;
    this.#base = base;
    this.#call = call;
  }

  /** It includes the base. */
  get progress(): TransferProgress {
    const held = this.#base?.bytes.length ?? 0;
    return { bytes: held + this.#length, totalBytes: held + (this.#content?.length ?? 0) };
  }

  /**
   * Resolves to the target, which is not verified, or to null if the member does not provide it or it is no longer
   * wanted.
   *
   * @throws HS-2213 if the member does not answer. The next call continues where this one has stopped.
   * @throws RangeError if what it sends is malformed.
   */
  async run(isWanted = (): boolean => true): Promise<Uint8Array | null> {
    while (this.#length !== this.#content?.length) {
      if (!isWanted()) return null;
      const { total, bytes } = await this.#nextPart();
      if (total === 0 || total > LIMITS.beginningBytes) return null;
      this.#content ??= new Uint8Array(total);
      // With smaller parts, a faulty member could hold up the download indefinitely.
      if (total !== this.#content.length || bytes.length < Math.min(MIN_PART_BYTES, total - this.#length)) return null;
      this.#content.set(bytes, this.#length);
      this.#length += bytes.length;
    }
    return this.#base === null ? this.#content : applyDelta(this.#base.bytes, this.#content, LIMITS.beginningBytes);
  }

  async #nextPart(): Promise<Part> {
    const { target } = this;
    for (let attempt = 1; ; attempt++) {
      const began = performance.now();
      const request = { target, base: this.#base?.id ?? '', offset: this.#length, length: this.#partBytes };
      try {
        const reply = await this.#call(encodePartRequest(request));
        this.#resize(Math.min(2, PART_MS / (performance.now() - began)));
        return decodePart(reply);
      } catch (thrown) {
        if (attempt === ATTEMPTS) throw thrown;
        this.#resize(1 / 4);
      }
    }
  }

  #resize(factor: number): void {
    this.#partBytes = Math.max(MIN_PART_BYTES, Math.min(CHUNK_BYTES, Math.floor(factor * this.#partBytes)));
  }
}
