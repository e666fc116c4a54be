/** @file The binary formats of peer messages, of the stored record and of the state that passes to the next epoch. */
import {
  ByteReader,
  ByteWriter,
  FrontierCut,
  KEY_BYTES,
  readEntries,
  validateKey,
  writeEntries,
  zeroVector,
  type StateFormat,
} from '@hypersync/consensus-kit';
import type { KeyedValues } from '@hypersync/interface';
import { MAX_STATE_BYTES, sizeOf, type State, type Write } from './state.ts';

/** The key of the only stored record. */
export const RECORD = 'snapshot';

/** What a member stores and sends: its state, and what it knows about the end of the epoch. */
export interface Snapshot {
  readonly state: State;
  readonly cut: FrontierCut;
}

export function encodeSnapshot({ state, cut }: Snapshot): Uint8Array {
  const out = new ByteWriter();
  out.list(state.seen, (_, counter) => out.varint(counter));
  out.list([...state.keys], (_, [key, writes]) => out.string(key).list(writes, encodeWrite));
  cut.writeTo(out);
  return out.finish();
}

function encodeWrite(out: ByteWriter, { writer, counter, values }: Write): void {
  out.varint(writer).varint(counter);
  out.list(values, (_, value) => out.bytes(value));
}

/** Decodes a snapshot, or returns null if it is malformed. A peer's bytes must never cause an exception. */
export function decodeSnapshot(bytes: Uint8Array): Snapshot | null {
  const reader = new ByteReader(bytes);
  const list = <T>(item: () => T): readonly T[] => reader.list(reader.remaining, item);
  const seen = list(() => reader.varint());
  if (seen.length === 0) return null;

  const readWrite = (): Write => ({
    writer: reader.varint(seen.length - 1),
    counter: reader.varint(),
    values: list(() => reader.bytes(MAX_STATE_BYTES)),
  });
  const keys = list(() => [reader.string(KEY_BYTES), list(readWrite)] as const);
  const cut = FrontierCut.read(reader, seen.length);
  const isValid = reader.done() && keys.every(([key]) => validateKey(key) === null);
  return isValid ? { state: { seen, keys: new Map(keys) }, cut } : null;
}

/** Describes a message in one line, for the simulator's traces. */
export function describeMessage(bytes: Uint8Array): string {
  const state = decodeSnapshot(bytes)?.state;
  return state === undefined ? 'malformed' : `${state.keys.size} keys at [${state.seen.join()}]`;
}

/**
 * The form in which the state passes from a sealed epoch to the next. `entries` exports the state to another mechanism,
 * `adopt` imports another mechanism's state, and `image` builds the storage with which a member starts.
 */
export const STATE_FORMAT: StateFormat<readonly KeyedValues[]> = {
  label: 'my-mechanism/1',
  write: writeEntries,
  read: readEntries,
  entries: (entries) => entries,
  adopt: (entries) => (sizeOf(entries) <= MAX_STATE_BYTES ? entries : null),
  image(entries, { members }) {
    const keys = new Map(entries.map(({ key, values }) => [key, [{ writer: 0, counter: 0, values }]]));
    const state = { seen: zeroVector(members.length), keys };
    return new Map([[RECORD, encodeSnapshot({ state, cut: new FrontierCut(members.length) })]]);
  },
};
