import { ByteReader, ByteWriter, FrontierCut, type Vector, readVector, writeVector } from '@hypersync/consensus-kit';
import { LIMITS } from '@hypersync/base';
import type { Epoch } from '@hypersync/interface';
import { readFences, writeFences, type Fences } from './peers.ts';
import type { Part } from './transfer.ts';

const VERSION = 1;
const DELTAS = 1;
const DIGEST = 2;
const PART = 3;
const WANT = 4;
const REPAIR = 5;
/** A digest with a `Presence`. */
const DIGEST_WITH_PRESENCE = 6;
const MAX_DELTAS = 65_536;

interface Presence {
  /** Whether the sender has started with empty storage and still waits for the state. */
  readonly isFetching: boolean;
  readonly fences: Fences;
}

/**
 * A message between members.
 * - `deltas`: the sender's own mutations, in order.
 * - `repair`: the reply to a digest, with mutations of any member.
 * - `digest`: the sender's matrix clock, whose own row is durable, and the end-of-epoch cut. If `answered` is true, the
 *   receiver sends the missing deltas but no digest in return.
 * - `part`, `want`: one part of a large delta, and the request for it.
 */
export type Message =
  | { readonly type: 'deltas'; readonly deltas: readonly Uint8Array[] }
  | { readonly type: 'repair'; readonly delta: Uint8Array }
  | {
      readonly type: 'digest';
      readonly matrix: readonly Vector[];
      readonly cut: FrontierCut;
      readonly answered: boolean;
      /** Omitted if the sender has the state and no member is absent. */
      readonly presence?: Presence;
    }
  | { readonly type: 'part'; readonly part: Part }
  | { readonly type: 'want'; readonly id: number; readonly index: number };

export function encodeMessage(epoch: Epoch, message: Message): Uint8Array {
  const writer = new ByteWriter(256).u8(VERSION).varint(epoch);
  switch (message.type) {
    case 'deltas':
      return writer
        .u8(DELTAS)
        .list(message.deltas, (inner, delta) => inner.bytes(delta))
        .finish();
    case 'repair':
      return writer.u8(REPAIR).bytes(message.delta).finish();
    case 'digest':
      writer.u8(message.presence === undefined ? DIGEST : DIGEST_WITH_PRESENCE).bool(message.answered);
      for (const row of message.matrix) writeVector(writer, row);
      message.cut.writeTo(writer);
      if (message.presence !== undefined)
        writeFences(writer.bool(message.presence.isFetching), message.presence.fences);
      return writer.finish();
    case 'part': {
      const { id, index, count, bytes } = message.part;
      return writer.u8(PART).varint(id).varint(index).varint(count).bytes(bytes).finish();
    }
    case 'want':
      return writer.u8(WANT).varint(message.id).varint(message.index).finish();
  }
}

/** Decodes a message, leaving its deltas encoded. Returns null if it is malformed or from another epoch or cluster. */
export function decodeMessage(bytes: Uint8Array, epoch: Epoch, members: number): Message | null {
  const reader = new ByteReader(bytes);
  if (reader.u8() !== VERSION || reader.varint() !== epoch) return null;
  const message = readBody(reader, members);
  return reader.done() ? message : null;
}

function readBody(reader: ByteReader, members: number): Message | null {
  const type = reader.u8();
  switch (type) {
    case DELTAS:
      return { type: 'deltas', deltas: reader.list(MAX_DELTAS, () => reader.bytes(LIMITS.messageBytes)) };
    case REPAIR:
      return { type: 'repair', delta: reader.bytes(LIMITS.messageBytes) };
    case DIGEST:
    case DIGEST_WITH_PRESENCE: {
      const answered = reader.bool();
      const matrix: Vector[] = [];
      for (let i = 0; i < members && reader.ok; i++) matrix.push(readVector(reader, members));
      const digest = { type: 'digest', answered, matrix, cut: FrontierCut.read(reader, members) } as const;
      if (type === DIGEST) return digest;
      return { ...digest, presence: { isFetching: reader.bool(), fences: readFences(reader, members) } };
    }
    case PART: {
      const [id, index, count] = [reader.varint(), reader.varint(), reader.varint()];
      return { type: 'part', part: { id, index, count, bytes: reader.bytes(LIMITS.messageBytes) } };
    }
    case WANT:
      return { type: 'want', id: reader.varint(), index: reader.varint() };
    default:
      return null;
  }
}

/** Describes a message for traces. Decodes only the header, because the vectors depend on the cluster size. */
export function describeMessage(bytes: Uint8Array): string {
  const reader = new ByteReader(bytes);
  const version = reader.u8();
  const epoch = reader.varint();
  const type = reader.u8();
  if (!reader.ok || version !== VERSION) return `not a crdt message (${bytes.length} bytes)`;
  const size = `epoch=${epoch} ${bytes.length}B`;
  if (type === DELTAS) return `deltas ${size} count=${reader.varint()}`;
  if (type === DIGEST || type === DIGEST_WITH_PRESENCE) return `digest ${size}${reader.bool() ? ' answered' : ''}`;
  if (type === REPAIR) return `repair ${size}`;
  if (type !== PART && type !== WANT) return `unknown type ${type} ${size}`;
  return `${type === PART ? 'part' : 'want'} ${size} transfer=${reader.varint()} index=${reader.varint()}`;
}
