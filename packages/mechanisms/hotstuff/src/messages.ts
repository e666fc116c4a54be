import {
  ByteReader,
  ByteWriter,
  readSignedBatch,
  readCompaction,
  readReadMessage,
  writeSignedBatch,
  writeCompaction,
  writeReadMessage,
  type SignedBatch,
  type CompactionMessage,
  type ReadMessage,
  type WeightTable,
} from '@hypersync/consensus-kit';
import {
  MAX_BUNDLES,
  readBlock,
  readFullBlock,
  writeBlock,
  writeFullBlock,
  type Block,
  type FullBlock,
  type Shape,
} from './chain/block.ts';
import {
  MAX_SIGNATURE,
  readQc,
  readTc,
  readVote,
  writeQc,
  writeTc,
  writeVote,
  type QuorumCertificate,
  type TimeoutCertificate,
  type Vote,
} from './chain/certificate.ts';

export interface SignedVote {
  readonly vote: Vote;
  readonly signature: Uint8Array;
}

/** A HotStuff message. All but `status`, `read` and the requests for missing data carry their own signatures. */
export type Message =
  /** Payload, sent separately from the blocks that refer to it. */
  | { readonly t: 'batch'; readonly bundles: readonly SignedBatch[] }
  | {
      readonly t: 'proposal';
      readonly block: Block;
      readonly signature: Uint8Array;
      /** The TC of the previous round, if the leader entered this round by one. */
      readonly tc: TimeoutCertificate | null;
    }
  /** Sent to the next round's leader. */
  | { readonly t: 'vote'; readonly vote: Vote; readonly signature: Uint8Array }
  | {
      readonly t: 'timeout';
      readonly round: number;
      /** The sender's highest QC. The signature covers its round and the round that timed out. */
      readonly highQc: QuorumCertificate;
      readonly signature: Uint8Array;
      /** The sender's vote in this round, so that a QC can form even if the next leader has failed. */
      readonly vote: SignedVote | null;
    }
  /** DiemBFT's SyncInfo: the certificates that bring the receiver into the sender's round. */
  | { readonly t: 'sync'; readonly highQc: QuorumCertificate; readonly tc: TimeoutCertificate | null }
  | { readonly t: 'status'; readonly round: number; readonly highRound: number; readonly height: number }
  /** Requests the chain above `height` up to block `id`. */
  | { readonly t: 'fetch'; readonly height: number; readonly id: Uint8Array }
  /** A chain segment, oldest first, and the QC of its last block. */
  | { readonly t: 'blocks'; readonly blocks: readonly FullBlock[]; readonly qc: QuorumCertificate | null }
  /** Requests bundles that a block lists. */
  | { readonly t: 'want'; readonly ids: readonly Uint8Array[] }
  /** Confirms linearizable reads without a log entry. It is sent only from feature version 3 on. */
  | { readonly t: 'read'; readonly message: ReadMessage }
  | { readonly t: 'compaction'; readonly message: CompactionMessage }
  /** Sent after a fork: the certificates of the sender's branch, for comparison with the receiver's. */
  | {
      readonly t: 'testimony';
      readonly qcs: readonly QuorumCertificate[];
      readonly tcs: readonly TimeoutCertificate[];
    };

/** Maximum number of blocks in a message. */
export const MAX_BLOCKS = 1024;
/** Maximum number of QCs, and of TCs, in a testimony. */
export const MAX_TESTIMONY_CERTIFICATES = 1024;

/** Message names, indexed by the tag in a message's first byte. */
export const MESSAGE_NAMES = [
  'batch',
  'proposal',
  'vote',
  'timeout',
  'sync',
  'status',
  'fetch',
  'blocks',
  'want',
  'compaction',
  'testimony',
  'read',
] as const satisfies readonly Message['t'][];

export function encodeMessage(message: Message, table: WeightTable): Uint8Array {
  const writer = new ByteWriter(256).u8(MESSAGE_NAMES.indexOf(message.t));
  switch (message.t) {
    case 'batch':
      return writer.list(message.bundles, writeSignedBatch).finish();
    case 'proposal':
      writeBlock(writer, message.block, table);
      writeOptional(writer.bytes(message.signature), message.tc, (tc) => writeTc(writer, tc, table));
      return writer.finish();
    case 'vote':
      writeVote(writer, message.vote);
      return writer.bytes(message.signature).finish();
    case 'timeout':
      writeQc(writer.varint(message.round), message.highQc, table);
      writeOptional(writer.bytes(message.signature), message.vote, ({ vote, signature }) => {
        writeVote(writer, vote);
        writer.bytes(signature);
      });
      return writer.finish();
    case 'sync':
      writeQc(writer, message.highQc, table);
      writeOptional(writer, message.tc, (tc) => writeTc(writer, tc, table));
      return writer.finish();
    case 'status':
      return writer.varint(message.round).varint(message.highRound).varint(message.height).finish();
    case 'fetch':
      return writer.varint(message.height).raw(message.id).finish();
    case 'blocks':
      writer.list(message.blocks, (w, full) => writeFullBlock(w, full, table));
      writeOptional(writer, message.qc, (qc) => writeQc(writer, qc, table));
      return writer.finish();
    case 'want':
      return writer.list(message.ids, (w, id) => void w.raw(id)).finish();
    case 'read':
      writeReadMessage(writer, message.message);
      return writer.finish();
    case 'compaction':
      writeCompaction(writer, message.message);
      return writer.finish();
    case 'testimony':
      writer.list(message.qcs, (w, qc) => writeQc(w, qc, table));
      return writer.list(message.tcs, (w, tc) => writeTc(w, tc, table)).finish();
  }
}

function writeOptional<T>(writer: ByteWriter, value: T | null, write: (value: T) => void): void {
  writer.bool(value !== null);
  if (value !== null) write(value);
}

/** Returns null unless the bytes are exactly one well-formed message within the limits. */
export function decodeMessage(bytes: Uint8Array, shape: Shape): Message | null {
  const reader = new ByteReader(bytes);
  const tag = MESSAGE_NAMES[reader.u8()];
  if (tag === undefined) return null;
  const message = readBody(reader, tag, shape);
  return reader.done() ? message : null;
}

function readBody(reader: ByteReader, t: Message['t'], shape: Shape): Message {
  const { table, genesis, limits } = shape;
  const qc = (): QuorumCertificate => readQc(reader, table, genesis.id);
  const optional = <T>(read: () => T): T | null => (reader.bool() ? read() : null);
  switch (t) {
    case 'batch':
      return { t, bundles: reader.list(MAX_BUNDLES, (r) => readSignedBatch(r, limits)) };
    case 'proposal': {
      const block = readBlock(reader, shape);
      const signature = reader.bytes(MAX_SIGNATURE);
      return { t, block, signature, tc: optional(() => readTc(reader, table)) };
    }
    case 'vote':
      return { t, vote: readVote(reader), signature: reader.bytes(MAX_SIGNATURE) };
    case 'timeout':
      return readTimeout(reader, qc);
    case 'sync':
      return { t, highQc: qc(), tc: optional(() => readTc(reader, table)) };
    case 'status':
      return { t, round: reader.varint(), highRound: reader.varint(), height: reader.varint() };
    case 'fetch':
      return { t, height: reader.varint(), id: reader.raw(32) };
    case 'blocks':
      return { t, blocks: reader.list(MAX_BLOCKS, (r) => readFullBlock(r, shape)), qc: optional(qc) };
    case 'want':
      return { t, ids: reader.list(MAX_BUNDLES, (r) => r.raw(32)) };
    case 'read':
      return { t, message: readReadMessage(reader) };
    case 'compaction':
      return { t, message: readCompaction(reader, table) };
    case 'testimony':
      return {
        t,
        qcs: reader.list(MAX_TESTIMONY_CERTIFICATES, qc),
        tcs: reader.list(MAX_TESTIMONY_CERTIFICATES, (r) => readTc(r, table)),
      };
  }
}

function readTimeout(reader: ByteReader, qc: () => QuorumCertificate): Message {
  const round = reader.varint();
  const highQc = qc();
  if (highQc.round >= round) reader.fail();
  const signature = reader.bytes(MAX_SIGNATURE);
  const voted = reader.bool();
  const vote = voted ? { vote: readVote(reader), signature: reader.bytes(MAX_SIGNATURE) } : null;
  if (vote !== null && vote.vote.round !== round) reader.fail();
  return { t: 'timeout', round, highQc, signature, vote };
}
