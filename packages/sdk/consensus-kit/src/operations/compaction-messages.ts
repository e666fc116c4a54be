import { MAX_SIGNATURE } from '../authenticator.ts';
import type { ByteReader, ByteWriter } from '../codec.ts';
import type { WeightTable } from '../weights.ts';
import { MAX_SNAPSHOT, PARTITION } from './snapshot.ts';

/** A message of the `Compaction` protocol. A mechanism embeds it in its own messages. */
export type CompactionMessage =
  /** The sender's signed claim that its snapshot at `index` has this size and digest. */
  | {
      readonly t: 'claim';
      readonly index: number;
      readonly size: number;
      readonly digest: Uint8Array;
      readonly signature: Uint8Array;
    }
  | { readonly t: 'fetch'; readonly index: number; readonly offset: number }
  /** One partition of a stable snapshot. With empty `bytes`, it is an offer of the snapshot. */
  | {
      readonly t: 'chunk';
      readonly index: number;
      readonly size: number;
      readonly digest: Uint8Array;
      /** The certificate. `place` is the signer's index in the member list, in strictly ascending order. */
      readonly signatures: readonly { readonly place: number; readonly signature: Uint8Array }[];
      /** The byte offset of the partition. */
      readonly offset: number;
      /** The digests of all partitions if `offset` is 0, otherwise empty. */
      readonly partitions: readonly Uint8Array[];
      readonly bytes: Uint8Array;
    };

const MAX_PARTITIONS = MAX_SNAPSHOT / PARTITION;
const TAGS = ['claim', 'fetch', 'chunk'] as const;

export function writeCompaction(writer: ByteWriter, message: CompactionMessage): void {
  writer.u8(TAGS.indexOf(message.t)).varint(message.index);
  if (message.t === 'fetch') writer.varint(message.offset);
  else {
    writer.varint(message.size).raw(message.digest);
    if (message.t === 'claim') writer.bytes(message.signature);
    else {
      writer.list(message.signatures, (w, { place, signature }) => void w.varint(place).bytes(signature));
      writer.varint(message.offset).list(message.partitions, (w, digest) => void w.raw(digest));
      writer.bytes(message.bytes);
    }
  }
}

/** Decodes a compaction message. Malformed or oversized input fails the reader. */
export function readCompaction(reader: ByteReader, table: WeightTable): CompactionMessage {
  const t = TAGS[reader.u8()];
  const index = reader.varint();
  if (t === undefined || t === 'fetch') {
    if (t === undefined) reader.fail();
    return { t: 'fetch', index, offset: reader.varint(MAX_SNAPSHOT) };
  }
  const size = reader.varint(MAX_SNAPSHOT);
  const digest = reader.raw(32);
  if (t === 'claim') return { t, index, size, digest, signature: reader.bytes(MAX_SIGNATURE) };
  let last = -1;
  const signatures = reader.list(table.size, (r) => {
    const place = r.varint(table.size - 1);
    if (place <= last) r.fail();
    last = place;
    return { place, signature: r.bytes(MAX_SIGNATURE) };
  });
  return {
    t,
    index,
    size,
    digest,
    signatures,
    offset: reader.varint(MAX_SNAPSHOT),
    partitions: reader.list(MAX_PARTITIONS, (r) => r.raw(32)),
    bytes: reader.bytes(PARTITION),
  };
}
