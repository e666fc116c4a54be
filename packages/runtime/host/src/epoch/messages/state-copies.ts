/**
 * @file The peer calls that transfer a state which is contained in a genesis, as opposed to a checkpoint that the
 * genesis only names.
 *
 * With `PREFETCH_COPY_TOPIC`, a coordinator asks a prospective member to fetch a copy of the coordinator's state. The
 * request is the copy's ID, and the reply is a `PrefetchStatus`. With `COPY_PART_TOPIC`, the prospective member fetches
 * a part of that copy, or later a part of the genesis.
 */
import { AbiReader, AbiWriter } from '@hypersync/interface';

export const PREFETCH_COPY_TOPIC = 'prefetch-copy';
export const COPY_PART_TOPIC = 'copy-part';

/** A request for a range of bytes of a copy or a genesis. */
export interface PartRequest {
  /** The ID of a copy, or the digest of a genesis. */
  readonly target: string;
  /**
   * The ID of the copy that the caller has, so that it gets a delta. If the ID is empty, the caller gets the whole
   * target.
   */
  readonly base: string;
  readonly offset: number;
  readonly length: number;
}

/** The answer to a `PartRequest`. */
export interface Part {
  /** The total length of the content. It is 0 if the member does not have the target or the base. */
  readonly total: number;
  readonly bytes: Uint8Array;
}

export function encodePartRequest({ target, base, offset, length }: PartRequest): Uint8Array {
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, 256);
  writer.text(target);
  writer.text(base);
  writer.uint(offset);
  writer.uint(length);
  return writer.written();
}

export function decodePartRequest(bytes: Uint8Array): PartRequest {
  const reader = new AbiReader(bytes, false);
  return { target: reader.text(), base: reader.text(), offset: reader.uint(), length: reader.uint() };
}

export function encodePart({ total, bytes }: Part): Uint8Array {
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, bytes.length + 32);
  writer.uint(total);
  writer.bytes(bytes);
  return writer.written();
}

export function decodePart(bytes: Uint8Array): Part {
  const reader = new AbiReader(bytes, false);
  return { total: reader.uint(), bytes: reader.bytes() };
}
