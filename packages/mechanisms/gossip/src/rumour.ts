import { type ByteReader, ByteWriter, MAX_SIGNATURE } from '@hypersync/consensus-kit';
import { LIMITS } from '@hypersync/base';

export const VALUE_BYTES = LIMITS.proposalBytes;
/** Leaves room for the key or the origin of a restored value. */
const PINNED_BYTES = VALUE_BYTES + 1_024;
/** Precedes the counter of a pinned rumour. No counter has this value. */
const PINNED = 0;

/** A published value, identified by its origin and a per-origin counter that starts at 1 and never skips or repeats. */
export interface Rumour {
  readonly origin: number;
  readonly counter: number;
  readonly session: number;
  readonly sequence: number;
  readonly value: Uint8Array;
  /** The value is not an event but a part of a restored backup, which is never evicted. */
  readonly isPinned?: true;
  /** The origin's signature, with `authentication: signatures`. */
  readonly signature?: Uint8Array;
}

const NOTHING = new Uint8Array(0);

export function writeRumour(writer: ByteWriter, rumour: Rumour): void {
  writeStatement(writer, rumour);
  writer.bytes(rumour.signature ?? NOTHING);
}

/** Returns the bytes that the origin signs. */
export function statementOf(rumour: Rumour): Uint8Array {
  const writer = new ByteWriter(64 + rumour.value.length);
  writeStatement(writer, rumour);
  return writer.finish();
}

function writeStatement(writer: ByteWriter, rumour: Rumour): void {
  writer.varint(rumour.origin);
  if (rumour.isPinned) writer.varint(PINNED);
  writer.varint(rumour.counter).varint(rumour.session).varint(rumour.sequence);
  writer.bytes(rumour.value);
}

export function readRumour(reader: ByteReader, members: number): Rumour {
  const origin = reader.varint(members - 1);
  const first = reader.varint();
  const isPinned = first === PINNED;
  const counter = isPinned ? reader.varint() : first;
  const session = reader.varint();
  const sequence = reader.varint();
  if (counter < 1) reader.fail();
  const value = reader.bytes(isPinned ? PINNED_BYTES : VALUE_BYTES);
  const signature = reader.bytes(MAX_SIGNATURE);
  const rumour = { origin, counter, session, sequence, value, ...(isPinned && { isPinned }) };
  return signature.length === 0 ? rumour : { ...rumour, signature };
}

/** Returns the ID of a rumour, unique within an epoch. */
export function idOf(origin: number, counter: number): string {
  return `${origin}/${counter}`;
}

/** Upper bound of the encoded size, without a signature. */
export function rumourBytes(rumour: Pick<Rumour, 'value'>): number {
  return 40 + rumour.value.length;
}

/** Cost of verifying one signature, expressed in bytes of message budget. */
const VERIFICATION = 2_048;

/** Returns the bytes of message budget that a rumour uses, including the cost of verifying it. */
export function messageCost(rumour: Rumour): number {
  return rumourBytes(rumour) + (rumour.signature === undefined ? 0 : VERIFICATION);
}
