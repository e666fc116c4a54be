import { type ByteReader, ByteWriter, KEY_BYTES, MAX_SIGNATURE, type Vector } from '@hypersync/consensus-kit';
import { readVector, writeVector } from '@hypersync/consensus-kit';
import { LIMITS } from '@hypersync/base';

export const VALUE_BYTES = LIMITS.proposalBytes;

/**
 * A put, identified by its dot (author, counter).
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

/** Returns the bytes that the author signs. */
export function statementOf(event: CausalEvent): Uint8Array {
  const writer = new ByteWriter(64 + event.value.length);
  writeStatement(writer, event);
  return writer.finish();
}

function writeStatement(writer: ByteWriter, event: CausalEvent): void {
  writer.varint(event.author).varint(event.counter);
  writeVector(writer, event.past);
  writeVector(writer, event.context);
  writer.varint(event.session).varint(event.sequence).string(event.key).bytes(event.value);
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
  const value = reader.bytes(VALUE_BYTES);
  const signature = reader.bytes(MAX_SIGNATURE);
  if (counter < 1 || past[author] !== counter - 1) reader.fail();
  if (context.some((seen, i) => seen > past[i]!) || !key.isWellFormed()) reader.fail();
  return { author, counter, past, context, session, sequence, key, value, signature };
}

/** Upper bound of the encoded size. */
export function eventBytes(event: CausalEvent): number {
  return 64 + 16 * event.past.length + 3 * event.key.length + event.value.length + event.signature.length;
}

/** Cost of verifying one signature, expressed in bytes of batch budget. */
const VERIFICATION = 2_048;

/** Returns the bytes of batch budget that an event uses, including the cost of verifying it. */
export function batchCost(event: CausalEvent): number {
  return eventBytes(event) + (event.signature.length === 0 ? 0 : VERIFICATION);
}

/** Returns the event's causal past, including the event itself. */
export function eventVector(event: CausalEvent): Vector {
  return event.past.map((counter, i) => (i === event.author ? event.counter : counter));
}

/** Splits events into batches of at most `budget` bytes. A larger event gets a batch of its own. */
export function* batchesOf(events: readonly CausalEvent[], budget: number): Generator<readonly CausalEvent[]> {
  let batch: CausalEvent[] = [];
  let bytes = 0;
  for (const event of events) {
    if (batch.length > 0 && bytes + batchCost(event) > budget) {
      yield batch;
      batch = [];
      bytes = 0;
    }
    batch.push(event);
    bytes += batchCost(event);
  }
  if (batch.length > 0) yield batch;
}
