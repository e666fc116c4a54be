/**
 * @file The opaque context of `siblings.get`. It names each value by a hash of its dot and its bytes, so a client that
 * has not read a value cannot write a context that replaces it.
 */
import {
  ByteReader,
  ByteWriter,
  fromBase64,
  raised,
  sameBytes,
  toBase64,
  zeroVector,
  type Vector,
  type Writers,
} from '@hypersync/consensus-kit';
import { INHERITED_COUNTER, type Sibling } from './dotted-store.ts';
import { KEEPS_INHERITED, type CausalEvent } from './event.ts';

const HASH_BYTES = 12;

/** The values that a client has read, as its decoded context names them. */
export interface ReadContext {
  /** Covers the dots of the values that were read. */
  readonly vector: Vector;
  readonly hashes: ReadonlySet<string>;
}

function hashOf({ author, counter, value }: Sibling): Uint8Array {
  return new ByteWriter().varint(author).varint(counter).raw(value).hash().slice(0, HASH_BYTES);
}

/** Ties a context to its key and lineage, and detects damage. */
function checksumOf({ since }: Writers, key: string, body: Uint8Array): Uint8Array {
  return new ByteWriter().varint(since).string(key).raw(body).hash().slice(0, HASH_BYTES);
}

/** Returns the context of a read that found these siblings. */
export function encodeContext(writers: Writers, key: string, siblings: readonly Sibling[]): string {
  const writer = new ByteWriter();
  writer.list(siblings, (inner, sibling) => inner.varint(sibling.author).varint(sibling.counter).raw(hashOf(sibling)));
  const checksum = checksumOf(writers, key, writer.finish());
  return toBase64(writer.raw(checksum).finish());
}

/** Returns null if the context is damaged, or was read for another key or before the lineage began. */
export function decodeContext(writers: Writers, key: string, text: string): ReadContext | null {
  const bytes = fromBase64(text);
  if (bytes === null) return null;
  const body = bytes.subarray(0, -HASH_BYTES);
  if (!sameBytes(bytes.subarray(-HASH_BYTES), checksumOf(writers, key, body))) return null;

  const reader = new ByteReader(body);
  let vector = zeroVector(writers.count);
  const hashes = new Set<string>();
  for (let left = reader.varint(); left > 0 && reader.ok; left--) {
    // `raised` ignores a writer that was added in a later epoch. Its value stays a sibling.
    vector = raised(vector, reader.varint(), reader.varint());
    hashes.add(toBase64(reader.raw(HASH_BYTES)));
  }
  return reader.done() ? { vector, hashes } : null;
}

/**
 * Returns the context and flags of an event that replaces only siblings that the client has read. If the client's
 * vector covers a sibling whose hash the client lacks, the context is lowered below that sibling. A context cannot
 * exclude an inherited sibling, so `KEEPS_INHERITED` keeps those.
 */
export function replacing(
  read: ReadContext,
  siblings: readonly Sibling[],
): Required<Pick<CausalEvent, 'context' | 'flags'>> {
  const context = [...read.vector];
  let flags = 0;
  for (const sibling of siblings) {
    const { author, counter } = sibling;
    if (counter > context[author]! || read.hashes.has(toBase64(hashOf(sibling)))) continue;
    if (counter === INHERITED_COUNTER) flags = KEEPS_INHERITED;
    else context[author] = counter - 1;
  }
  return { context, flags };
}
