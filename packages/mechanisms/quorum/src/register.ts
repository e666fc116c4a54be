import type { DurableImage, NodeId, StopSign, StoreOp } from '@hypersync/interface';
import { LIMITS } from '@hypersync/base';
import { ByteReader, ByteWriter, compareBytes, KEY_BYTES } from '@hypersync/consensus-kit';

/** Orders the writes of one key: by `ts`, then by `writer` (Lynch, Shvartsman 1997). */
export interface Tag {
  readonly ts: number;
  readonly writer: NodeId;
}

/** The value of one key, with the tag of the write that stored it. */
export interface Register {
  readonly tag: Tag;
  readonly value: Uint8Array;
  /** The writer's signature over key, tag and value; empty unless `faultyStores` is set. */
  readonly signature: Uint8Array;
  /** Marks a tombstone, whose value is empty. */
  readonly isDeleted?: true;
}

/** Identifies an operation of one member. The IDs restart with each run. */
export interface OperationId {
  readonly boot: number;
  readonly id: number;
}

/** Whether operation `a` began before operation `b` of the same member. It is false if there is no `b`. */
export function isEarlier(a: OperationId, b: OperationId | undefined): boolean {
  return b !== undefined && (a.boot === b.boot ? a.id < b.id : a.boot < b.boot);
}

export const MAX_KEY = KEY_BYTES;
export const MAX_ID = 64;
/** Large enough for every supported scheme. An ML-DSA-87 signature has 4,627 bytes. */
const MAX_SIGNATURE = 8192;
/** Unreachable in normal use, and far enough below 2^53 that reservations stay exact. */
export const MAX_TS = 2 ** 52;
export const MAX_VALUE = LIMITS.proposalBytes;
const PREFIX = 'r/';
/** Storage key prefix of the values transferred from the previous epoch. */
export const TRANSFERRED_PREFIX = 'i/';

/** A tombstone is preceded by this tag, which no register has. */
const TOMBSTONE: Tag = { ts: 0, writer: '-' };
const MAX_MEMBERS = 65_536;

export const EMPTY = new Uint8Array(0);
/** A register that was never written. */
export const UNWRITTEN: Register = { tag: { ts: 0, writer: '' }, value: EMPTY, signature: EMPTY };

/**
 * Whether a register was written or deleted in this epoch. Otherwise it holds the transferred value, if there is one.
 */
export function isWritten({ tag }: Register): boolean {
  return tag.ts > 0;
}

export function compareTags(a: Tag, b: Tag): number {
  if (a.ts !== b.ts) return a.ts - b.ts;
  return a.writer < b.writer ? -1 : a.writer > b.writer ? 1 : 0;
}

/**
 * Orders two registers of one key by tag. If a Byzantine writer signed two values with one tag, the larger value counts
 * as newer, so that all replicas agree and reads stay monotonic.
 */
export function compareRegisters(a: Register, b: Register): number {
  const order = compareTags(a.tag, b.tag);
  if (order === 0 && a.isDeleted !== b.isDeleted) return a.isDeleted === true ? 1 : -1;
  // Tag 0 stands for the transferred value, which messages omit, so do not compare the values.
  return order !== 0 || a.tag.ts === 0 ? order : compareBytes(a.value, b.value);
}

export function writeRegister(writer: ByteWriter, { tag, value, signature, isDeleted }: Register): void {
  if (isDeleted === true) writer.varint(TOMBSTONE.ts).string(TOMBSTONE.writer);
  writer.varint(tag.ts).string(tag.writer).bytes(value).bytes(signature);
}

export function readRegister(reader: ByteReader): Register {
  const readTag = (): Tag => ({ ts: reader.varint(MAX_TS), writer: reader.string(MAX_ID) });
  const first = readTag();
  const isDeleted = compareTags(first, TOMBSTONE) === 0;
  const tag = isDeleted ? readTag() : first;
  const value = reader.bytes(isDeleted ? 0 : MAX_VALUE);
  const signature = reader.bytes(MAX_SIGNATURE);
  const nothing = value.length === 0 && signature.length === 0 && !isDeleted;
  if ((tag.ts === 0) !== (tag.writer === '') || (tag.ts === 0 && !nothing)) reader.fail();
  // An empty array of its own would take more memory than a small value.
  const register = { tag, value, signature: signature.length === 0 ? EMPTY : signature };
  return isDeleted ? { ...register, value: EMPTY, isDeleted } : register;
}

/** For each member, its first operation whose stores still count. */
export type Fences = readonly (readonly [NodeId, OperationId])[];

export function writeFences(writer: ByteWriter, fences: Fences): ByteWriter {
  return writer.list(fences, (inner, [member, { boot, id }]) => inner.string(member).varint(boot).varint(id));
}

export function readFences(reader: ByteReader): Fences {
  return reader.list(
    MAX_MEMBERS,
    () => [reader.string(MAX_ID), { boot: reader.varint(), id: reader.varint() }] as const,
  );
}

export function putFences(fences: Fences): StoreOp {
  return { op: 'put', key: 'fences', value: writeFences(new ByteWriter(), fences).finish() };
}

export function putRegister(key: string, register: Register): StoreOp {
  if (register === UNWRITTEN) return { op: 'delete', key: PREFIX + key };
  const writer = new ByteWriter(register.value.length + 80);
  writeRegister(writer, register);
  return { op: 'put', key: PREFIX + key, value: writer.finish() };
}

export function putNumber(key: 'boot' | 'ceiling', value: number): StoreOp {
  return { op: 'put', key, value: new ByteWriter(8).varint(value).finish() };
}

/** Stores this member's stop vote, whose record is named `claim`, or the sign with which it has frozen. */
export function putSign(key: 'claim' | 'frozen', { nextEpoch, metadata }: StopSign): StoreOp {
  const writer = new ByteWriter(metadata.length + 12).varint(nextEpoch).bytes(metadata);
  return { op: 'put', key, value: writer.finish() };
}

/** The decoded records of a member. */
export interface Restored {
  readonly boot: number;
  /** Upper bound of every `ts` that earlier runs issued. */
  readonly ceiling: number;
  /** This member's vote to end the epoch. */
  readonly stopVote: StopSign | null;
  readonly frozen: StopSign | null;
  readonly registers: Map<string, Register>;
  readonly inherited: Map<string, Uint8Array>;
  readonly fences: Fences;
}

/**
 * Decodes the durable state.
 * @throws RangeError if it is corrupt, because a replica that loses acknowledged writes would break linearizability.
 */
export function restore(image: DurableImage): Restored {
  const registers = new Map<string, Register>();
  const inherited = new Map<string, Uint8Array>();
  for (const [name, bytes] of image) {
    if (!name.startsWith(TRANSFERRED_PREFIX)) continue;
    const key = name.slice(TRANSFERRED_PREFIX.length);
    inherited.set(key, bytes);
    registers.set(key, { ...UNWRITTEN, value: bytes });
  }
  for (const key of image.keys())
    if (key.startsWith(PREFIX)) registers.set(key.slice(PREFIX.length), parse(image, key, UNWRITTEN, readRegister));
  return {
    boot: parse(image, 'boot', 0, (reader) => reader.varint()),
    ceiling: parse(image, 'ceiling', 0, (reader) => reader.varint()),
    stopVote: parse(image, 'claim', null, readSign),
    frozen: parse(image, 'frozen', null, readSign),
    registers,
    inherited,
    fences: parse(image, 'fences', [], readFences),
  };
}

function readSign(reader: ByteReader): StopSign | null {
  return { nextEpoch: reader.varint(), metadata: reader.bytes(MAX_VALUE) };
}

function parse<T>(image: DurableImage, key: string, absent: T, read: (reader: ByteReader) => T): T {
  const bytes = image.get(key);
  if (bytes === undefined) return absent;
  const reader = new ByteReader(bytes);
  const value = read(reader);
  if (!reader.done()) throw new RangeError(`quorum: record "${key}" of the durable state is corrupt.`);
  return value;
}
