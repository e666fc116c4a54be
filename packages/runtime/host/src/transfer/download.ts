import type { NodeId } from '@hypersync/interface';
import type { Part } from '../epoch/messages/state-copies.ts';
import type { TransferProgress } from './progress.ts';

/** The most that a peer sends in one part. */
export const CHUNK_BYTES = 512 * 1024;

/** Asks one peer for the part at an offset. Resolves to null if it does not answer, or the part is no longer wanted. */
export type PartReader = (offset: number) => Promise<Part | null>;

/** What a node knows about the content before it has it. */
export interface Expected {
  readonly size: { readonly exactly: number } | { readonly atMost: number };
  /** Only the last part may be smaller. Otherwise a faulty peer could hold up the download with single bytes. */
  readonly minPartBytes: number;
  readonly isIntact: (content: Uint8Array) => boolean;
}

/** How the transfer from one peer has ended: it lacks the content, does not answer, or has sent something wrong. */
export type Transfer =
  | { readonly kind: 'done'; readonly content: Uint8Array }
  | { readonly kind: 'missing' | 'silent' | 'faulty' };

/**
 * A resumable download of a blob, a genesis or a copy of a state. Any peer can continue where another has stopped.
 * A part of an impossible size makes its sender faulty at once. The content can be verified only as a whole, so wrong
 * content makes a peer faulty only if that peer has sent all of it. Otherwise the download starts over from that peer.
 */
export class Download {
  readonly #expected: Expected;
  /**
   * The peers that have contributed to the content. Null stands for the unknown sources of the parts that an earlier
   * process has saved.
   */
  readonly #sources = new Set<NodeId | null>();
  /** The buffer for the content; null until its size is known. */
  #content: Uint8Array | null = null;
  #length = 0;

  constructor(expected: Expected) {
    this.#expected = expected;
    this.#restart();
  }

  get received(): Uint8Array {
    return this.#content?.subarray(0, this.#length) ?? new Uint8Array();
  }

  get progress(): TransferProgress {
    return { bytes: this.#length, totalBytes: this.#content?.length ?? 0 };
  }

  /** Appends a part that an earlier process has saved. The exact size must be known. */
  resume(bytes: Uint8Array): void {
    this.#append(null, bytes);
  }

  /** Fetches the rest from a peer. If `read` throws, the next call continues where this one has stopped. */
  async from(peer: NodeId, read: PartReader): Promise<Transfer> {
    const { size, isIntact } = this.#expected;
    while (this.#length !== this.#content?.length) {
      // The earlier source may have lied about the size, and a peer does not answer a request beyond the end.
      const offset = 'exactly' in size || this.#sources.has(peer) ? this.#length : 0;
      const part = await read(offset);
      if (part === null) return { kind: 'silent' };
      if (part.total === 0) return { kind: 'missing' };
      if (!this.#isValid(part, offset)) return { kind: 'faulty' };
      if (part.total !== this.#content?.length) this.#restart(part.total);
      // If this node has the first part already, the answer only confirms the size, and makes the peer a source.
      this.#append(peer, offset === this.#length ? part.bytes : new Uint8Array());
    }

    if (isIntact(this.#content)) return { kind: 'done', content: this.#content };
    const hasOtherSources = this.#sources.values().some((source) => source !== peer);
    this.#restart();
    return hasOtherSources ? this.from(peer, read) : { kind: 'faulty' };
  }

  #isValid({ total, bytes }: Part, offset: number): boolean {
    const { size, minPartBytes } = this.#expected;
    const isPossible = 'atMost' in size && offset === 0 ? total <= size.atMost : total === this.#content?.length;
    return isPossible && bytes.length >= Math.min(minPartBytes, total - offset) && bytes.length <= total - offset;
  }

  #append(source: NodeId | null, bytes: Uint8Array): void {
    this.#content!.set(bytes, this.#length);
    this.#length += bytes.length;
    this.#sources.add(source);
  }

  #restart(announcedSize?: number): void {
    const { size } = this.#expected;
    const total = 'exactly' in size ? size.exactly : announcedSize;
    this.#content = total === undefined ? null : new Uint8Array(total);
    this.#length = 0;
    this.#sources.clear();
  }
}
