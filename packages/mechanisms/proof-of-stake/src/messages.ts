import {
  ByteReader,
  ByteWriter,
  readSignedBatch,
  readCompaction,
  writeSignedBatch,
  writeCompaction,
  type SignedBatch,
  type CompactionMessage,
} from '@hypersync/consensus-kit';
import { readAttestation, writeAttestation, type Attestation } from './chain/attestation.ts';
import { MAX_REQUESTS, readRequest, writeRequest, type Request } from './chain/registry.ts';
import { readSignedBlock, writeSignedBlock, type Shape, type SignedBlock } from './chain/block.ts';

/** A message between validators. */
export type Message =
  | { readonly t: 'bundles'; readonly bundles: readonly SignedBatch[] }
  | { readonly t: 'block'; readonly signed: SignedBlock }
  | { readonly t: 'attestations'; readonly attestations: readonly Attestation[] }
  | {
      readonly t: 'status';
      readonly finalizedSlot: number;
      readonly finalizedRoot: Uint8Array;
      readonly headSlot: number;
      readonly head: Uint8Array;
      /** The sender's current staking epoch, if slots follow messages. */
      readonly epoch?: number;
    }
  /** Requests the chain that ends in `root`, starting after slot `after`. */
  | { readonly t: 'fetch'; readonly after: number; readonly root: Uint8Array }
  /** A chain segment, oldest first. */
  | { readonly t: 'blocks'; readonly blocks: readonly SignedBlock[] }
  | { readonly t: 'compaction'; readonly message: CompactionMessage }
  /** Exit and activation requests. */
  | { readonly t: 'requests'; readonly requests: readonly Request[] }
  /**
   * Attestations for a peer that finalized a conflicting block, so that it can identify validators that voted for both.
   */
  | { readonly t: 'testimony'; readonly wantsAnswer: boolean; readonly attestations: readonly Attestation[] };

/** Message names, indexed by the tag in a message's first byte. */
export const MESSAGE_NAMES = [
  'bundles',
  'block',
  'attestations',
  'status',
  'fetch',
  'blocks',
  'compaction',
  'requests',
  'testimony',
] as const;

/** Maximum number of blocks, or of bundles, in a message. */
export const MAX_BLOCKS = 512;
const MAX_ATTESTATIONS = 4096;
/** Keeps the number of every slot a safe integer. */
const MAX_EPOCH = 2 ** 46;

/** Encodes a message. Slots are offset by one, because genesis has slot -1. */
export function encodeMessage(message: Message, { table }: Pick<Shape, 'table'>): Uint8Array {
  const writer = new ByteWriter(256).u8(MESSAGE_NAMES.indexOf(message.t));
  switch (message.t) {
    case 'bundles':
      writer.list(message.bundles, writeSignedBatch);
      break;
    case 'block':
      writeSignedBlock(writer, message.signed, table);
      break;
    case 'attestations':
      writer.list(message.attestations, (w, attestation) => writeAttestation(w, attestation, table));
      break;
    case 'status':
      writer
        .varint(message.finalizedSlot + 1)
        .varint(message.headSlot + 1)
        .raw(message.head)
        .raw(message.finalizedRoot);
      if (message.epoch !== undefined) writer.varint(message.epoch);
      break;
    case 'fetch':
      writer.varint(message.after + 1).raw(message.root);
      break;
    case 'blocks':
      writer.list(message.blocks, (w, signed) => writeSignedBlock(w, signed, table));
      break;
    case 'compaction':
      writeCompaction(writer, message.message);
      break;
    case 'requests':
      writer.list(message.requests, writeRequest);
      break;
    case 'testimony':
      writer.bool(message.wantsAnswer);
      writer.list(message.attestations, (w, attestation) => writeAttestation(w, attestation, table));
      break;
  }
  return writer.finish();
}

/** Returns null unless the bytes are exactly one well-formed message within the limits. */
export function decodeMessage(bytes: Uint8Array, shape: Shape): Message | null {
  const reader = new ByteReader(bytes);
  const name = MESSAGE_NAMES[reader.u8()];
  if (name === undefined) return null;
  const message = readBody(reader, name, shape);
  return reader.done() ? message : null;
}

function readBody(reader: ByteReader, t: (typeof MESSAGE_NAMES)[number], shape: Shape): Message {
  switch (t) {
    case 'bundles':
      return { t, bundles: reader.list(MAX_BLOCKS, (r) => readSignedBatch(r, shape.limits)) };
    case 'block':
      return { t, signed: readSignedBlock(reader, shape) };
    case 'attestations':
      return { t, attestations: reader.list(MAX_ATTESTATIONS, (r) => readAttestation(r, shape.table)) };
    case 'status':
      return {
        t,
        finalizedSlot: reader.varint() - 1,
        headSlot: reader.varint() - 1,
        head: reader.raw(32),
        finalizedRoot: reader.raw(32),
        ...(shape.hasEpochInStatus === true && { epoch: reader.varint(MAX_EPOCH) }),
      };
    case 'fetch':
      return { t, after: reader.varint() - 1, root: reader.raw(32) };
    case 'blocks':
      return { t, blocks: reader.list(MAX_BLOCKS, (r) => readSignedBlock(r, shape)) };
    case 'compaction':
      return { t, message: readCompaction(reader, shape.table) };
    case 'requests':
      return { t, requests: reader.list(MAX_REQUESTS, (r) => readRequest(r, shape.table)) };
    case 'testimony':
      return {
        t,
        wantsAnswer: reader.bool(),
        attestations: reader.list(MAX_ATTESTATIONS, (r) => readAttestation(r, shape.table)),
      };
  }
}
