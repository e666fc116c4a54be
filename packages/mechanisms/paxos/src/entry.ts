import type { NodeId, StopSign } from '@hypersync/interface';
import { LIMITS } from '@hypersync/base';
import { ByteReader, ByteWriter } from '@hypersync/consensus-kit';

/** `append` carries a client value. `stop` is the stop sign, which ends the epoch and is the last entry of its log. */
export type EntryKind = 'append' | 'stop';

const KINDS: readonly EntryKind[] = ['append', 'stop'];

/** A log entry. `proposer`, `boot` and `serial` identify the proposal, so that its proposer can resolve the ticket. */
export interface Entry {
  readonly kind: EntryKind;
  readonly proposer: NodeId;
  /** The proposer's run number: a durable count of its starts, from 1. */
  readonly boot: number;
  readonly serial: number;
  readonly session: number;
  readonly sequence: number;
  readonly value: Uint8Array;
}

/** Identifies a client operation across retries. Operations of session 0 are not deduplicated. */
export type OperationId = Pick<Entry, 'session' | 'sequence'>;

export function operationKey({ session, sequence }: OperationId): string {
  return `${session}/${sequence}`;
}

export const MAX_VALUE = LIMITS.proposalBytes;
export const MAX_ID = 64;
/** Per-entry overhead in bytes: on the wire, and as measured in memory. */
const WIRE_OVERHEAD = 48;
const MEMORY_OVERHEAD = 330;

export function sizeOfEntry(entry: Entry): number {
  return entry.value.length + WIRE_OVERHEAD;
}

export function memoryOfEntry(entry: Entry): number {
  return entry.value.length + MEMORY_OVERHEAD;
}

export function writeEntry(writer: ByteWriter, entry: Entry): void {
  writer.u8(KINDS.indexOf(entry.kind)).string(entry.proposer).varint(entry.boot);
  writer.varint(entry.serial).varint(entry.session).varint(entry.sequence).bytes(entry.value);
}

export function readEntry(reader: ByteReader): Entry {
  const kind = KINDS[reader.u8()];
  if (kind === undefined) reader.fail();
  const entry = {
    kind: kind ?? 'append',
    proposer: reader.string(MAX_ID),
    boot: reader.varint(),
    serial: reader.varint(),
    session: reader.varint(),
    sequence: reader.varint(),
    value: reader.bytes(MAX_VALUE),
  };
  if (entry.kind === 'stop' && decodeStopSign(entry.value) === null) reader.fail();
  return entry;
}

/** Encodes the value of a `stop` entry. */
export function encodeStopSign(sign: StopSign): Uint8Array {
  return new ByteWriter(sign.metadata.length + 8).varint(sign.nextEpoch).raw(sign.metadata).finish();
}

/** Returns null if the bytes are not a valid stop sign. */
export function decodeStopSign(value: Uint8Array): StopSign | null {
  const reader = new ByteReader(value);
  const nextEpoch = reader.varint();
  const metadata = reader.raw(reader.remaining);
  return reader.done() ? { nextEpoch, metadata } : null;
}
