import type { NodeId } from '@hypersync/interface';
import { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import { LIMITS } from '@hypersync/base';
import { decodeConfiguration, MAX_ID } from './configuration.ts';

/**
 * The type of a log entry.
 * - `noop` starts a leader's term, because only entries of the current term are committed by counting replicas (section
 *   8 of the paper). It also renews the lease.
 * - `append` carries a client value. It is the only kind that becomes a decision.
 * - `config` changes the membership.
 * - `stop` ends the epoch.
 */
export type EntryKind = 'noop' | 'append' | 'stop' | 'config';

const KINDS: readonly EntryKind[] = ['noop', 'append', 'stop', 'config'];

/** A log entry. `proposer`, `boot` and `serial` identify the proposal, so that its proposer can resolve the ticket. */
export interface Entry {
  readonly term: number;
  readonly kind: EntryKind;
  readonly proposer: NodeId;
  /** The proposer's run number: a durable count of its starts, from 1. */
  readonly boot: number;
  readonly serial: number;
  readonly session: number;
  readonly sequence: number;
  readonly value: Uint8Array;
  /**
   * The entry was created within [earliest, latest], in microseconds since the Unix epoch. Both are 0 without a clock.
   */
  readonly earliest: number;
  readonly latest: number;
  /** Cached encoding, shared by replication, persistence and packing. */
  encoded?: Uint8Array | undefined;
}

/** The fields of an entry that come from its proposer. The leader adds the rest. */
export type EntryFields = Omit<Entry, 'term' | 'earliest' | 'latest' | 'encoded'>;

/** Maximum size of an entry's value in bytes, including that of an encoded stop sign. */
export const MAX_VALUE = LIMITS.proposalBytes;
/** Upper bound on timestamps. The sum of two is still an exact integer. */
const MAX_TIME = 2 ** 52;
/** Per-entry overhead in bytes: an estimate for the wire, and the measured size in memory before packing. */
const WIRE_OVERHEAD = 64;
const MEMORY_OVERHEAD = 360;

export function sizeOfEntry(entry: Entry): number {
  return entry.value.length + WIRE_OVERHEAD;
}

export function memoryOfEntry(entry: Entry): number {
  return entry.value.length + MEMORY_OVERHEAD;
}

/** Creates an entry. Using one factory gives all entries the same V8 hidden class. */
export function newEntry(term: number, fields: EntryFields, earliest: number, latest: number): Entry {
  const { kind, proposer, boot, serial, session, sequence, value } = fields;
  return { term, kind, proposer, boot, serial, session, sequence, value, earliest, latest, encoded: undefined };
}

export function encodeEntry(entry: Entry): Uint8Array {
  if (entry.encoded !== undefined) return entry.encoded;
  const writer = new ByteWriter(sizeOfEntry(entry));
  encodeFields(writer, entry);
  return (entry.encoded = writer.finish());
}

export function writeEntry(writer: ByteWriter, entry: Entry): void {
  writer.raw(encodeEntry(entry));
}

function encodeFields(writer: ByteWriter, entry: Entry): void {
  writer.varint(entry.term).u8(KINDS.indexOf(entry.kind)).string(entry.proposer).varint(entry.boot);
  writer.varint(entry.serial).varint(entry.session).varint(entry.sequence).bytes(entry.value);
  writer.varint(entry.earliest).varint(entry.latest - entry.earliest);
}

export function readEntry(reader: ByteReader): Entry {
  const start = reader.offset;
  const term = reader.varint();
  const fields = {
    kind: readKind(reader),
    proposer: reader.string(MAX_ID),
    boot: reader.varint(),
    serial: reader.varint(),
    session: reader.varint(),
    sequence: reader.varint(),
    value: reader.part(MAX_VALUE),
  };
  const earliest = reader.varint(MAX_TIME);
  const entry = newEntry(term, fields, earliest, earliest + reader.varint(MAX_TIME));
  if (entry.kind === 'config' && decodeConfiguration(entry.value) === null) reader.fail();
  if (entry.kind === 'stop' && decodeStopSign(entry.value) === null) reader.fail();
  // The encoding is canonical, so the bytes just read can be written to disk unchanged.
  entry.encoded = reader.since(start);
  return entry;
}

export function readKind(reader: ByteReader): EntryKind {
  const kind = KINDS[reader.u8()];
  if (kind === undefined) reader.fail();
  return kind ?? 'noop';
}

export function writeKind(writer: ByteWriter, kind: EntryKind): void {
  writer.u8(KINDS.indexOf(kind));
}

/** Encodes the value of a `stop` entry. */
export function encodeStopSign(nextEpoch: number, metadata: Uint8Array): Uint8Array {
  return new ByteWriter(metadata.length + 8).varint(nextEpoch).raw(metadata).finish();
}

/** Returns null if the bytes are not a valid stop sign. */
export function decodeStopSign(
  value: Uint8Array,
): { readonly nextEpoch: number; readonly metadata: Uint8Array } | null {
  const reader = new ByteReader(value);
  const nextEpoch = reader.varint();
  const metadata = reader.raw(reader.remaining);
  return reader.done() ? { nextEpoch, metadata } : null;
}
