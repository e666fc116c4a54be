import type { DurableImage, StopSign, StoreOp } from '@hypersync/interface';
import { ByteReader, ByteWriter } from '../codec.ts';
import { decodeStopSign, encodeStopSign } from '../operations/ledger.ts';
import { sha256 } from '../sha256.ts';
import type { Output } from './output.ts';
import { decodeRestore, encodeRestore, type Restore } from './restored-result.ts';

/**
 * A member's durable state. Statements are stored under `s/<agreement>/<number>`, so that one range delete discards old
 * agreements.
 */
export interface DurableSeries {
  /** True if the durable image is empty. */
  readonly fresh: boolean;
  readonly last: number;
  readonly output: Output | null;
  /** The contributors by agreement. They are stored with the deciding statement, which is durable before `output`. */
  readonly decided: ReadonlyMap<number, readonly number[]>;
  readonly restore: Restore | null;
  /** See `Readings`. */
  readonly latest: Uint8Array | null;
  readonly attempts: number;
  /** See `Lifetimes`. */
  readonly lifetimes: Uint8Array | null;
  readonly sealed: StopSign | null;
  readonly statements: ReadonlyMap<number, readonly Uint8Array[]>;
}

/** The key of the member's latest reading. Released versions store it under this name. */
const LATEST_READING = 'standing';
const MAX_OUTPUT = 65_536;
const ROUND_DIGITS = 16;
const INDEX_DIGITS = 7;
const CHECK_BYTES = 8;

function roundKey(round: number): string {
  return `s/${String(round).padStart(ROUND_DIGITS, '0')}/`;
}

/**
 * Computes a record's checksum. A member that replayed a corrupted record would contradict its earlier statements,
 * which peers cannot distinguish from Byzantine behavior.
 */
function checksumOf(key: string, value: Uint8Array): Uint8Array {
  return sha256(new ByteWriter(value.length + 32).string(key).raw(value).finish()).subarray(0, CHECK_BYTES);
}

function put(key: string, value: Uint8Array): StoreOp {
  const record = new ByteWriter(value.length + CHECK_BYTES).raw(value).raw(checksumOf(key, value)).finish();
  return { op: 'put', key, value: record };
}

/** Builds the write for each kind of record in a `DurableSeries`. */
export const writes = {
  /** Records the member, epoch and configuration that the image belongs to. */
  owner: (identity: string): StoreOp => put('owner', new ByteWriter(64).string(identity).finish()),
  statement: (round: number, index: number, value: Uint8Array): StoreOp =>
    put(`${roundKey(round)}${String(index).padStart(INDEX_DIGITS, '0')}`, value),
  /** Deletes the agreements from 1 up to, but excluding, `oldest`. */
  forget: (oldest: number): StoreOp => ({ op: 'delete-range', from: roundKey(1), to: roundKey(oldest) }),
  last: (round: number): StoreOp => put('last', new ByteWriter(8).varint(round).finish()),
  output: (round: number, value: Uint8Array): StoreOp =>
    put('output', new ByteWriter(value.length + 16).varint(round).raw(value).finish()),
  latest: (reading: Uint8Array): StoreOp => put(LATEST_READING, reading),
  attempts: (count: number): StoreOp => put('attempts', Uint8Array.of(count)),
  lifetimes: (record: Uint8Array): StoreOp => put('lifetimes', record),
  decided: (round: number, contributors: readonly number[]): StoreOp =>
    put(`${roundKey(round)}decided`, encodeMembers(contributors)),
  contributors: ({ contributors }: Output): StoreOp => put('contributors', encodeMembers(contributors)),
  restore: (restore: Restore): StoreOp => put('restore', encodeRestore(restore)),
  sealed: (sign: StopSign): StoreOp => put('sealed', encodeStopSign(sign)),
};

/**
 * Reads a member's state from its durable image.
 * @throws RangeError if the image is corrupt or belongs to another member, epoch or configuration.
 */
export function readSeries(stored: DurableImage, identity: string): DurableSeries {
  const image = new Map([...stored].map(([key, value]) => [key, verifyRecord(key, value)]));
  const owner = image.get('owner');
  const statements = new Map<number, Uint8Array[]>();
  const decided = new Map<number, readonly number[]>();
  for (const [key, value] of image) {
    const [kind, round, index] = key.split('/');
    if (kind !== 's') continue;
    if (index === 'decided') {
      decided.set(Number(round), readMembers(value));
      continue;
    }
    const known = statements.get(Number(round)) ?? [];
    if (Number(index) !== known.length) throw damaged(key);
    known.push(value);
    statements.set(Number(round), known);
  }
  if (image.size > 0 && (owner === undefined || new ByteReader(owner).string(owner.length) !== identity))
    throw new RangeError(
      `The durable image belongs to another member, epoch or configuration. Expected "${identity}".`,
    );
  const output = image.get('output');
  const sealed = image.get('sealed');
  const restore = image.get('restore');
  const contributors = readMembers(image.get('contributors') ?? Uint8Array.of(0));
  return {
    fresh: image.size === 0,
    last: new ByteReader(image.get('last') ?? Uint8Array.of(0)).varint(),
    output: output === undefined ? null : { ...readOutput(output), contributors },
    decided,
    restore: restore === undefined ? null : decodeRestore(restore),
    attempts: image.get('attempts')?.[0] ?? 0,
    lifetimes: image.get('lifetimes') ?? null,
    latest: image.get(LATEST_READING) ?? null,
    sealed: sealed === undefined ? null : decodeStopSign(sealed),
    statements,
  };
}

function verifyRecord(key: string, bytes: Uint8Array): Uint8Array {
  const value = bytes.slice(0, Math.max(0, bytes.length - CHECK_BYTES));
  const check = bytes.subarray(value.length);
  const expected = checksumOf(key, value);
  if (check.length !== CHECK_BYTES || check.some((byte, i) => byte !== expected[i])) throw damaged(key);
  return value;
}

function encodeMembers(members: readonly number[]): Uint8Array {
  return new ByteWriter().list(members, (writer, member) => writer.varint(member)).finish();
}

function readMembers(bytes: Uint8Array): readonly number[] {
  return new ByteReader(bytes).list(bytes.length, (reader) => reader.varint());
}

function readOutput(bytes: Uint8Array): Pick<Output, 'round' | 'value'> {
  const reader = new ByteReader(bytes);
  const round = reader.varint();
  return { round, value: reader.raw(Math.min(reader.remaining, MAX_OUTPUT)) };
}

function damaged(key: string): RangeError {
  return new RangeError(`Record "${key}" of the durable image is corrupt, or an earlier record is missing.`);
}
