/**
 * @file Lets frozen replicas skip the registers that both have. Unless a writer is Byzantine, a key and a tag determine
 * the value, so the digests leave it out.
 */
import { ByteWriter, sha256 } from '@hypersync/consensus-kit';
import { DIGEST_BYTES, MAX_RANGES, sizeOfRegister, type RangeDigest } from './messages.ts';
import { registerOf, type QuorumNode } from './node.ts';

/** A range that differs is sent whole. */
const RANGE_BYTES = 16_384;
const RANGE_KEYS = 64;

/** Describes the registers of the sorted keys from index `first` on, as far as one request can. */
export function describeRanges(node: QuorumNode, keys: readonly string[], first: number): readonly RangeDigest[] {
  const ranges: RangeDigest[] = [];
  for (let end = first; end < keys.length && ranges.length < MAX_RANGES;) {
    const start = end;
    for (let bytes = 0; end < keys.length && end - start < RANGE_KEYS && bytes < RANGE_BYTES; end++)
      bytes += sizeOfRegister(keys[end]!, registerOf(node, keys[end]!));
    ranges.push({ last: keys[end - 1]!, digest: digestOf(node, keys.slice(start, end)) });
  }
  return ranges;
}

/** Whether this replica's registers of these keys are those that a range describes. */
export function isSameRange(node: QuorumNode, keys: readonly string[], { digest }: RangeDigest): boolean {
  return keys.length <= RANGE_KEYS && digestOf(node, keys).every((byte, i) => byte === digest[i]);
}

function digestOf(node: QuorumNode, keys: readonly string[]): Uint8Array {
  const writer = new ByteWriter(1024);
  for (const key of keys) {
    const { ts, writer: author } = registerOf(node, key).tag;
    writer.string(key).varint(ts).string(author);
  }
  return sha256(writer.finish()).slice(0, DIGEST_BYTES);
}
