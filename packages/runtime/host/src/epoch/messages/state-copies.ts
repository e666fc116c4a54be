/**
 * @file The peer calls that transfer a state which a genesis contains, instead of naming a checkpoint. With the first,
 * a coordinator has a prospective member fetch a copy of its state. The request is the copy's ID, and the reply is a
 * `PrefetchStatus`. With the second, that node fetches a part of the copy, or later of the genesis.
 */
import { AbiReader, AbiWriter } from '@hypersync/interface';

export const PREFETCH_COPY_TOPIC = 'prefetch-copy';
export const COPY_PART_TOPIC = 'copy-part';

export interface PartRequest {
  /** The ID of a copy, or the digest of a genesis. */
  readonly target: string;
  /** The ID of the copy that the caller has, so that it gets a delta. If it is empty, it gets the target itself. */
  readonly base: string;
  readonly offset: number;
  readonly length: number;
}

export interface Part {
  /** The length of all parts. It is 0 if the member does not have the target or the base. */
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
