import {
  ByteReader,
  ByteWriter,
  FrontierCut,
  KEY_BYTES,
  type Vector,
  readVector,
  writeVector,
} from '@hypersync/consensus-kit';
import type { Epoch } from '@hypersync/interface';
import { readAttestation, readSibling, writeAttestation, writeSibling, type KeyedSibling } from './dotted-store.ts';
import { readEvent, writeEvent, type CausalEvent } from './event.ts';

const VERSION = 1;
const TAG = { events: 1, digest: 2, join: 3, offer: 4, fetch: 5, chunk: 6 } as const;
const MAX_EVENTS = 65_536;
/** The largest counter in a snapshot. It leaves room to count on. */
const MAX_COUNTER = 2 ** 52;

/**
 * A message between members.
 * - `events`: puts in causal order. `more` asks the receiver to request the next batch.
 * - `digest`: the sender's matrix clock, whose own row is durable, and the end-of-epoch cut. If `answered` is true, the
 *   receiver sends the missing events but no digest in return. Otherwise both sides repair each other.
 * - `join`: the sender has no state and asks for an offer.
 * - `offer`: the sender retains no events up to `floor`, so a member that lacks any must fetch a snapshot.
 * - `fetch`, `chunk`: a request for the siblings of snapshot `id` from `offset` on, and its reply. `has` is the vector
 *   of the member that fetches, or null if it has no state.
 */
export type Message =
  | { readonly type: 'events'; readonly events: readonly CausalEvent[]; readonly more: boolean }
  | {
      readonly type: 'digest';
      readonly matrix: readonly Vector[];
      readonly cut: FrontierCut;
      readonly answered: boolean;
    }
  | { readonly type: 'join' }
  | { readonly type: 'offer'; readonly floor: Vector }
  | { readonly type: 'fetch'; readonly id: number; readonly offset: number; readonly has: Vector | null }
  | {
      readonly type: 'chunk';
      readonly id: number;
      readonly offset: number;
      readonly vector: Vector;
      readonly items: readonly KeyedSibling[];
      readonly more: boolean;
    };

export type MessageOf<T extends Message['type']> = Extract<Message, { type: T }>;

export function encodeMessage(epoch: Epoch, message: Message): Uint8Array {
  const writer = new ByteWriter(256).u8(VERSION).varint(epoch).u8(TAG[message.type]);
  switch (message.type) {
    case 'events':
      writer.bool(message.more).list(message.events, writeEvent);
      break;
    case 'digest':
      writer.bool(message.answered);
      for (const row of message.matrix) writeVector(writer, row);
      message.cut.writeTo(writer);
      break;
    case 'join':
      break;
    case 'offer':
      writeVector(writer, message.floor);
      break;
    case 'fetch':
      writer
        .varint(message.id)
        .varint(message.offset)
        .bool(message.has !== null);
      writeVector(writer, message.has ?? []);
      break;
    case 'chunk':
      writer.varint(message.id).varint(message.offset).bool(message.more);
      writeVector(writer, message.vector);
      writer.list(message.items, writeItem);
  }
  return writer.finish();
}

function writeItem(writer: ByteWriter, { key, sibling }: KeyedSibling): void {
  writer.string(key);
  writeSibling(writer, sibling);
  writeAttestation(writer, sibling);
}

/** Decodes a message. Returns null if it is malformed or belongs to another epoch or cluster size. */
export function decodeMessage(bytes: Uint8Array, epoch: Epoch, members: number): Message | null {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== VERSION || reader.varint() !== epoch) return null;
  const message = readBody(reader, members);
  return reader.done() ? message : null;
}

function readBody(reader: ByteReader, members: number): Message | null {
  switch (reader.u8()) {
    case TAG.events:
      return { type: 'events', more: reader.bool(), events: reader.list(MAX_EVENTS, () => readEvent(reader, members)) };
    case TAG.digest: {
      const answered = reader.bool();
      const matrix: Vector[] = [];
      for (let i = 0; i < members && reader.ok; i++) matrix.push(readVector(reader, members));
      return { type: 'digest', answered, matrix, cut: FrontierCut.read(reader, members) };
    }
    case TAG.join:
      return { type: 'join' };
    case TAG.offer:
      return { type: 'offer', floor: readVector(reader, members) };
    case TAG.fetch:
      return {
        type: 'fetch',
        id: reader.varint(),
        offset: reader.varint(),
        has: reader.bool() ? readVector(reader, members) : null,
      };
    case TAG.chunk:
      return readChunk(reader, members);
    default:
      return null;
  }
}

function readChunk(reader: ByteReader, members: number): MessageOf<'chunk'> {
  const head = { id: reader.varint(), offset: reader.varint(), more: reader.bool() };
  const vector = readVector(reader, members);
  const items = reader.list(MAX_EVENTS, () => {
    const key = reader.string(KEY_BYTES);
    const sibling = readAttestation(reader, readSibling(reader, members));
    if (!key.isWellFormed() || sibling.counter > vector[sibling.author]!) reader.fail();
    return { key, sibling };
  });
  if ((head.more && items.length === 0) || vector.some((counter) => counter > MAX_COUNTER)) reader.fail();
  return { type: 'chunk', ...head, vector, items };
}

/** Describes a message for traces. Decodes only the header, because the vectors depend on the cluster size. */
export function describeMessage(bytes: Uint8Array): string {
  const reader = new ByteReader(bytes);
  const version = reader.u8();
  const epoch = reader.varint();
  const type = reader.u8();
  const flag = type <= TAG.digest && reader.bool();
  if (!reader.ok || version !== VERSION) return `not a vector-clock message (${bytes.length} bytes)`;
  if (type === TAG.digest) return `digest epoch=${epoch}${flag ? ' answered' : ''} ${bytes.length}B`;
  const name = Object.keys(TAG)[type - 1];
  if (name === undefined) return `unknown type ${type} epoch=${epoch}`;
  if (type !== TAG.events) return `${name} epoch=${epoch} ${bytes.length}B`;
  return `events epoch=${epoch} count=${reader.varint()}${flag ? ' more' : ''} ${bytes.length}B`;
}
