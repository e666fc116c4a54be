import type { NodeId } from '@hypersync/interface';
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
  type SignedBatchLimits,
  type CompactionMessage,
  type ReadMessage,
  type WeightTable,
} from '@hypersync/consensus-kit';
import {
  MAX_EVIDENCE,
  MAX_EVIDENCE_BYTES,
  readBlock,
  readOutline,
  writeBlock,
  writeOutline,
  type Block,
  type Outline,
} from './chain/block.ts';
import {
  MAX_ROUND,
  MAX_SIGNATURE,
  readCertificate,
  readVote,
  writeCertificate,
  writeVote,
  type Certificate,
  type Vote,
} from './chain/vote.ts';

export interface SignedVote {
  readonly voter: NodeId;
  readonly vote: Vote;
  readonly signature: Uint8Array;
}

/** A decided block and its commit. */
export interface Decided {
  readonly block: Block;
  readonly commit: Certificate;
}

/** A Tendermint message. All but `status`, `read` and the requests for missing data carry their own signatures. */
export type Message =
  | { readonly t: 'bundles'; readonly bundles: readonly SignedBatch[] }
  | {
      readonly t: 'proposal';
      readonly round: number;
      /** The paper's validRound; -1 if the proposer knows no proof of lock for the value. */
      readonly polRound: number;
      readonly outline: Outline;
      readonly signature: Uint8Array;
      /** The 2f+1 prevotes of `polRound` (line 28); null when that is -1. */
      readonly pol: Certificate | null;
    }
  | { readonly t: 'votes'; readonly votes: readonly SignedVote[] }
  | { readonly t: 'certificates'; readonly certificates: readonly Certificate[] }
  /** The sender last decided block `id` at `height`. It has these validators' votes for `round` of the next height. */
  | {
      readonly t: 'status';
      readonly height: number;
      readonly id: Uint8Array;
      readonly round: number;
      readonly prevotes: ReadonlySet<NodeId>;
      readonly precommits: ReadonlySet<NodeId>;
      /** Set if the status was sent to one peer, which must reply. */
      readonly asks: boolean;
    }
  /** Requests a block that was proposed or certified at a height. */
  | { readonly t: 'fetch'; readonly height: number; readonly id: Uint8Array }
  | { readonly t: 'block'; readonly block: Block }
  /** Consecutive decided blocks, lowest first. */
  | { readonly t: 'decided'; readonly blocks: readonly Decided[] }
  | { readonly t: 'evidence'; readonly proofs: readonly Uint8Array[] }
  /** Confirms linearizable reads without a log entry. It is sent only from feature version 3 on. */
  | { readonly t: 'read'; readonly message: ReadMessage }
  | { readonly t: 'compaction'; readonly message: CompactionMessage };

/** What the decoders need to know: the members and the size limits. */
export interface Shape {
  readonly table: WeightTable;
  readonly limits: SignedBatchLimits;
}

const MAX_BUNDLES = 1024;
/** Maximum numbers of votes, certificates and decided blocks in a message. */
export const MAX_VOTES = 512;
export const MAX_CERTIFICATES = 64;
export const MAX_DECIDED = 1024;

/** Message names, indexed by the tag in a message's first byte. */
export const MESSAGE_NAMES = [
  'bundles',
  'proposal',
  'votes',
  'certificates',
  'status',
  'fetch',
  'block',
  'decided',
  'evidence',
  'compaction',
  'read',
] as const;

export function encodeMessage(message: Message, table: WeightTable): Uint8Array {
  const writer = new ByteWriter(256).u8(MESSAGE_NAMES.indexOf(message.t));
  switch (message.t) {
    case 'bundles':
      writer.list(message.bundles, writeSignedBatch);
      break;
    case 'proposal':
      writer.varint(message.round).varint(message.polRound + 1);
      writeOutline(writer, message.outline);
      writer.bytes(message.signature).bool(message.pol !== null);
      if (message.pol !== null) writeCertificate(writer, message.pol, table);
      break;
    case 'votes':
      writer.list(message.votes, (w, { voter, vote, signature }) => {
        w.varint(table.ids.indexOf(voter));
        writeVote(w, vote);
        w.bytes(signature);
      });
      break;
    case 'certificates':
      writer.list(message.certificates, (w, certificate) => writeCertificate(w, certificate, table));
      break;
    case 'status':
      writer.varint(message.height).raw(message.id).varint(message.round);
      for (const set of [message.prevotes, message.precommits]) writer.raw(bitmapOf(set, table));
      writer.bool(message.asks);
      break;
    case 'fetch':
      writer.varint(message.height).raw(message.id);
      break;
    case 'block':
      writeBlock(writer, message.block);
      break;
    case 'decided':
      writer.list(message.blocks, (w, { block, commit }) => {
        writeBlock(w, block);
        writeCertificate(w, commit, table);
      });
      break;
    case 'evidence':
      writer.list(message.proofs, (w, proof) => void w.bytes(proof));
      break;
    case 'read':
      writeReadMessage(writer, message.message);
      break;
    case 'compaction':
      writeCompaction(writer, message.message);
      break;
  }
  return writer.finish();
}

/** Returns null unless the bytes are exactly one well-formed message within the limits. */
export function decodeMessage(bytes: Uint8Array, shape: Shape): Message | null {
  const reader = new ByteReader(bytes);
  const tag = MESSAGE_NAMES[reader.u8()];
  if (tag === undefined) return null;
  const message = readBody(reader, tag, shape);
  return reader.done() ? message : null;
}

function readBody(reader: ByteReader, t: (typeof MESSAGE_NAMES)[number], { table, limits }: Shape): Message {
  switch (t) {
    case 'bundles':
      return { t, bundles: reader.list(MAX_BUNDLES, (r) => readSignedBatch(r, limits)) };
    case 'proposal':
      return readProposal(reader, table);
    case 'votes':
      return { t, votes: reader.list(MAX_VOTES, (r) => readSignedVote(r, table)) };
    case 'certificates':
      return { t, certificates: reader.list(MAX_CERTIFICATES, (r) => readCertificate(r, table)) };
    case 'status':
      return {
        t,
        height: reader.varint(),
        id: reader.raw(32),
        round: reader.varint(MAX_ROUND),
        prevotes: readBitmap(reader, table),
        precommits: readBitmap(reader, table),
        asks: reader.bool(),
      };
    case 'fetch':
      return { t, height: reader.varint(), id: reader.raw(32) };
    case 'block':
      return { t, block: readBlock(reader, limits) };
    case 'decided':
      return {
        t,
        blocks: reader.list(MAX_DECIDED, (r) => ({ block: readBlock(r, limits), commit: readCertificate(r, table) })),
      };
    case 'evidence':
      return { t, proofs: reader.list(MAX_EVIDENCE, (r) => r.bytes(MAX_EVIDENCE_BYTES)) };
    case 'read':
      return { t, message: readReadMessage(reader) };
    case 'compaction':
      return { t, message: readCompaction(reader, table) };
  }
}

function readProposal(reader: ByteReader, table: WeightTable): Message {
  const round = reader.varint(MAX_ROUND);
  const polRound = reader.varint(round) - 1;
  const outline = readOutline(reader);
  const signature = reader.bytes(MAX_SIGNATURE);
  const pol = reader.bool() ? readCertificate(reader, table) : null;
  if ((pol !== null) !== polRound >= 0) reader.fail();
  return { t: 'proposal', round, polRound, outline, signature, pol };
}

function readSignedVote(reader: ByteReader, table: WeightTable): SignedVote {
  const voter = table.ids[reader.varint(table.size - 1)] ?? '';
  return { voter, vote: readVote(reader), signature: reader.bytes(MAX_SIGNATURE) };
}

/** Encodes a set of members as a bitmap, in member list order. */
function bitmapOf(ids: ReadonlySet<NodeId>, table: WeightTable): Uint8Array {
  const bytes = new Uint8Array(Math.ceil(table.size / 8));
  table.ids.forEach((id, place) => {
    if (ids.has(id)) bytes[place >> 3]! |= 1 << (place & 7);
  });
  return bytes;
}

function readBitmap(reader: ByteReader, table: WeightTable): ReadonlySet<NodeId> {
  const bytes = reader.raw(Math.ceil(table.size / 8));
  if ((bytes.at(-1) ?? 0) >> (((table.size - 1) & 7) + 1) !== 0) reader.fail();
  return new Set(table.ids.filter((_, place) => (bytes[place >> 3]! & (1 << (place & 7))) !== 0));
}
