import { ByteReader, ByteWriter, KEY_BYTES, MAX_SIGNATURE, type Vector } from '@hypersync/consensus-kit';
import { readVector, writeVector } from '@hypersync/consensus-kit';
import { LIMITS } from '@hypersync/base';

export const VALUE_BYTES = LIMITS.proposalBytes;

/** Event flag: the event adds no value. */
export const DELETES = 1;
/** Event flag: the event keeps the values from before the lineage, although every context covers their counter 0. */
export const KEEPS_INHERITED = 2;
const ALL_FLAGS = DELETES | KEEPS_INHERITED;
const NOTHING = new Uint8Array(0);

/**
 * A put or delete, identified by its dot (author, counter).
 * - `past` is its vector timestamp: what the author had delivered before it. The author's entry is `counter - 1`.
 * - `context` is what the client had read. For a blind write it equals `past`, so the put replaces all local siblings.
 *   It never exceeds `past`, so the values that a put replaces are always delivered before it.
 */
export interface CausalEvent {
  readonly author: number;
  readonly counter: number;
  readonly past: Vector;
  readonly context: Vector;
  readonly session: number;
  readonly sequence: number;
  readonly key: string;
  readonly value: Uint8Array;
  /** Absent for a plain put. */
  readonly flags?: number;
  /** The author's signature over the other fields; empty without `authentication: signatures`. */
  readonly signature: Uint8Array;
}

export function writeEvent(writer: ByteWriter, event: CausalEvent): void {
  writeStatement(writer, event);
  writer.bytes(event.signature);
}

export function encodeEvent(event: CausalEvent): Uint8Array {
  const writer = new ByteWriter(64 + event.value.length);
  writeEvent(writer, event);
  return writer.finish();
}

/**
 * Returns the bytes that the author signs. They stay the same when the vectors are extended with zeros.
 * @param founders The number of writers in the first epoch of the lineage.
 */
export function statementOf(event: CausalEvent, founders = event.past.length): Uint8Array {
  const { past, context } = event;
  const writer = new ByteWriter(64 + event.value.length);
  writeStatement(writer, { ...event, past: past.slice(0, founders), context: context.slice(0, founders) });
  for (let i = founders; i < past.length; i++) if (past[i]! > 0) writer.varint(i).varint(past[i]!).varint(context[i]!);
  return writer.finish();
}

/** Encodes a signed event without its key and value, so that its sibling can be verified once the event is pruned. */
export function encodeAttestation(event: CausalEvent): Uint8Array {
  const writer = new ByteWriter().varint(event.past.length);
  writeEvent(writer, { ...event, key: '', value: NOTHING });
  return writer.finish();
}

/** Reverses `encodeAttestation`. Returns null if the bytes are malformed or attest a delete. */
export function decodeAttestation(bytes: Uint8Array, writers: number): CausalEvent | null {
  const reader = new ByteReader(bytes);
  const event = readEvent(reader, reader.varint(writers));
  return reader.done() && !hasFlag(event, DELETES) ? event : null;
}

export function hasFlag({ flags = 0 }: Pick<CausalEvent, 'flags'>, flag: number): boolean {
  return (flags & flag) !== 0;
}

function writeStatement(writer: ByteWriter, event: CausalEvent): void {
  writer.varint(event.author).varint(event.counter);
  writeVector(writer, event.past);
  writeVector(writer, event.context);
  writer.varint(event.session).varint(event.sequence).string(event.key);
  // Flags are written as an impossible length before the real one, so a plain put has one encoding in all versions.
  if (event.flags !== undefined) writer.varint(VALUE_BYTES + event.flags);
  writer.bytes(event.value);
}

/** Decodes an event. Fails the reader if no correct author could have written it. */
export function readEvent(reader: ByteReader, members: number): CausalEvent {
  const author = reader.varint(members - 1);
  const counter = reader.varint();
  const past = readVector(reader, members);
  const context = readVector(reader, members);
  const session = reader.varint();
  const sequence = reader.varint();
  const key = reader.string(KEY_BYTES);
  const length = reader.varint(VALUE_BYTES + ALL_FLAGS);
  const flags = length - VALUE_BYTES;
  const value = flags > 0 ? reader.bytes(VALUE_BYTES) : reader.raw(length);
  const signature = reader.bytes(MAX_SIGNATURE);
  if (counter < 1 || past[author] !== counter - 1) reader.fail();
  if (context.some((seen, i) => seen > past[i]!) || !key.isWellFormed()) reader.fail();
  const event = { author, counter, past, context, session, sequence, key, value, signature };
  return flags > 0 ? { ...event, flags } : event;
}

/** Upper bound of the encoded size. */
export function eventBytes(event: CausalEvent): number {
  return 64 + 16 * event.past.length + 3 * event.key.length + event.value.length + event.signature.length;
}

/** Cost of verifying one signature, expressed in bytes of batch budget. */
export const VERIFICATION = 2_048;

/** Returns the bytes of batch budget that an event uses, including the cost of verifying it. */
export function batchCost(event: CausalEvent): number {
  return eventBytes(event) + (event.signature.length === 0 ? 0 : VERIFICATION);
}

/** Returns the event's causal past, including the event itself. */
export function eventVector(event: CausalEvent): Vector {
  return event.past.map((counter, i) => (i === event.author ? event.counter : counter));
}
