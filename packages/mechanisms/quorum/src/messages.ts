import type { StopSign } from '@hypersync/interface';
import { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import {
  MAX_KEY,
  MAX_VALUE,
  readFences,
  readRegister,
  writeFences,
  writeRegister,
  type Fences,
  type OperationId,
  type Register,
} from './register.ts';

/**
 * A message between members. `boot` and `id` identify the requester's run and operation, so that replies to
 * other operations or earlier runs are ignored.
 */
export type Message =
  /** `size` is the size in bytes of the value to write, or 0 for a read. */
  | { readonly type: 'query'; readonly boot: number; readonly id: number; readonly key: string; readonly size: number }
  /** `room` is whether the sender has capacity for a value of that size. */
  | {
      readonly type: 'query-reply';
      readonly boot: number;
      readonly id: number;
      readonly register: Register;
      readonly room: boolean;
    }
  | {
      readonly type: 'store';
      readonly boot: number;
      readonly id: number;
      readonly key: string;
      readonly register: Register;
    }
  | { readonly type: 'store-reply'; readonly boot: number; readonly id: number }
  | Frontier
  | FrontierPage
  | RangeQuery
  | RangePage
  | Collect
  | CollectReply
  /** A liveness probe. If `asks` is true, the receiver replies with one. */
  | { readonly type: 'hello'; readonly boot: number; readonly asks: boolean };

/** Votes to end the epoch. A frozen receiver replies with its registers after the key `after`, or from the start. */
export interface Frontier {
  readonly type: 'frontier';
  readonly boot: number;
  readonly sign: StopSign;
  readonly after: string | null;
  /** From feature version 4 on, the sender's own registers after that key, which the reply may leave out. */
  readonly ranges?: readonly RangeDigest[];
}

/** Describes the registers after the previous range, up to and including the key `last`. */
export interface RangeDigest {
  readonly last: string;
  readonly digest: Uint8Array;
}

export interface FrontierPage {
  readonly type: 'frontier-page';
  readonly boot: number;
  readonly sign: StopSign;
  readonly after: string | null;
  readonly registers: readonly KeyedRegister[];
  /** Whether this is the last page. */
  readonly last: boolean;
}

export interface KeyedRegister {
  readonly key: string;
  readonly register: Register;
}

/** Asks for the first `keys` registers in [from, to). */
export interface RangeQuery extends OperationId {
  readonly type: 'range';
  readonly from: string;
  readonly to: string | null;
  readonly keys: number;
}

export interface RangePage extends OperationId {
  readonly type: 'range-page';
  readonly registers: readonly KeyedRegister[];
  /** The first key of the range that the page leaves out, if any. */
  readonly next: string | null;
}

const STEPS = ['spread', 'drain', 'purge'] as const;

/** One step in the collection of tombstones; see tombstones.ts. */
export interface Collect extends OperationId {
  readonly type: 'collect';
  readonly step: (typeof STEPS)[number];
  readonly tombstones: readonly KeyedRegister[];
  readonly fences: Fences;
}

export interface CollectReply extends OperationId {
  readonly type: 'collect-reply';
  readonly next: OperationId;
}

const TYPES = [
  'query',
  'query-reply',
  'store',
  'store-reply',
  'frontier',
  'frontier-page',
  'hello',
  'range',
  'range-page',
  'collect',
  'collect-reply',
] as const satisfies readonly Message['type'][];

/** The code of a `frontier` message with ranges. */
const FRONTIER_WITH_RANGES = TYPES.length;

const VERSION = 1;
const MAX_PAGE = 65_536;
export const PAGE_BYTES = 262_144;
export const MAX_METADATA = 65_536;
export const MAX_RANGES = 64;
export const DIGEST_BYTES = 16;

export function encodeMessage(epoch: number, m: Message): Uint8Array {
  const code = m.type === 'frontier' && m.ranges !== undefined ? FRONTIER_WITH_RANGES : TYPES.indexOf(m.type);
  const w = new ByteWriter(128).u8(VERSION).varint(epoch).u8(code).varint(m.boot);
  writeBody(w, m);
  return w.finish();
}

function writeBody(w: ByteWriter, m: Message): void {
  switch (m.type) {
    case 'query':
      w.varint(m.id).string(m.key).varint(m.size);
      return;
    case 'query-reply':
      writeRegister(w.varint(m.id).bool(m.room), m.register);
      return;
    case 'store':
      writeRegister(w.varint(m.id).string(m.key), m.register);
      return;
    case 'store-reply':
      w.varint(m.id);
      return;
    case 'frontier':
      writeSign(w, m.sign);
      writeCursor(w, m.after);
      if (m.ranges !== undefined) w.list(m.ranges, (writer, { last, digest }) => writer.string(last).bytes(digest));
      return;
    case 'frontier-page':
      writeSign(w, m.sign);
      writeCursor(w, m.after);
      writeRegisters(w, m.registers).bool(m.last);
      return;
    case 'hello':
      w.bool(m.asks);
      return;
    case 'range':
      writeCursor(w.varint(m.id).varint(m.keys).string(m.from), m.to);
      return;
    case 'range-page':
      writeCursor(writeRegisters(w.varint(m.id), m.registers), m.next);
      return;
    case 'collect':
      writeRegisters(w.varint(m.id).varint(STEPS.indexOf(m.step)), m.tombstones);
      writeFences(w, m.fences);
      return;
    case 'collect-reply':
      w.varint(m.id).varint(m.next.boot).varint(m.next.id);
      return;
  }
}

/** Decodes a message. Returns null if it is malformed or from another epoch. Never throws. */
export function decodeMessage(epoch: number, bytes: Uint8Array): Message | null {
  const r = new ByteReader(bytes);
  if (r.u8() !== VERSION || r.varint() !== epoch) return null;
  const code = r.u8();
  const type = code === FRONTIER_WITH_RANGES ? 'frontier' : TYPES[code];
  if (type === undefined) return null;
  const body = readBody(r, type, r.varint());
  const message = code === FRONTIER_WITH_RANGES ? { ...body, ranges: readRanges(r) } : body;
  return r.done() ? message : null;
}

function readBody(r: ByteReader, type: Message['type'], boot: number): Message {
  switch (type) {
    case 'query':
      return { type, boot, id: r.varint(), key: readKey(r), size: r.varint(MAX_VALUE) };
    case 'query-reply':
      return { type, boot, id: r.varint(), room: r.bool(), register: readRegister(r) };
    case 'store':
      return { type, boot, id: r.varint(), key: readKey(r), register: readRegister(r) };
    case 'store-reply':
      return { type, boot, id: r.varint() };
    case 'frontier':
      return { type, boot, sign: readSign(r), after: readCursor(r) };
    case 'frontier-page':
      return {
        type,
        boot,
        sign: readSign(r),
        after: readCursor(r),
        registers: readRegisters(r),
        last: r.bool(),
      };
    case 'hello':
      return { type, boot, asks: r.bool() };
    case 'range':
      // The bounds are not keys, and may be longer.
      return {
        type,
        boot,
        id: r.varint(),
        keys: r.varint(),
        from: r.string(MAX_VALUE),
        to: r.bool() ? r.string(MAX_VALUE) : null,
      };
    case 'range-page':
      return { type, boot, id: r.varint(), registers: readRegisters(r), next: readCursor(r) };
    case 'collect': {
      const id = r.varint();
      const step = STEPS[r.varint(STEPS.length - 1)]!;
      const tombstones = readRegisters(r);
      if (tombstones.some(({ register }) => register.isDeleted !== true)) r.fail();
      return { type, boot, id, step, tombstones, fences: readFences(r) };
    }
    case 'collect-reply':
      return { type, boot, id: r.varint(), next: { boot: r.varint(), id: r.varint() } };
  }
}

function writeRegisters(w: ByteWriter, registers: readonly KeyedRegister[]): ByteWriter {
  return w.list(registers, (writer, { key, register }) => writeRegister(writer.string(key), register));
}

function readRegisters(r: ByteReader): readonly KeyedRegister[] {
  return r.list(MAX_PAGE, (reader) => ({ key: readKey(reader), register: readRegister(reader) }));
}

function readRanges(r: ByteReader): readonly RangeDigest[] {
  return r.list(MAX_RANGES, (reader) => ({ last: readKey(reader), digest: reader.bytes(DIGEST_BYTES) }));
}

/** Reads a key. It must be well-formed Unicode, because it becomes part of a storage key. */
function readKey(r: ByteReader): string {
  const key = r.string(MAX_KEY);
  if (!key.isWellFormed()) r.fail();
  return key;
}

function writeSign(w: ByteWriter, sign: StopSign): void {
  w.varint(sign.nextEpoch).bytes(sign.metadata);
}

function readSign(r: ByteReader): StopSign {
  return { nextEpoch: r.varint(), metadata: r.bytes(MAX_METADATA) };
}

function writeCursor(w: ByteWriter, after: string | null): void {
  w.bool(after !== null);
  if (after !== null) w.string(after);
}

function readCursor(r: ByteReader): string | null {
  return r.bool() ? readKey(r) : null;
}

/** Returns the approximate size in bytes of a register in a page. */
export function sizeOfRegister(key: string, register: Register): number {
  return 3 * key.length + register.value.length + 32;
}

/** Describes a message of any epoch in one line, for traces. Accepts malformed input. */
export function describeMessage(bytes: Uint8Array): string {
  const r = new ByteReader(bytes);
  r.u8();
  const epoch = r.varint();
  const m = r.ok ? decodeMessage(epoch, bytes) : null;
  if (m === null) return `quorum: malformed message (${bytes.length} bytes)`;
  const key = 'key' in m ? ` key=${JSON.stringify(m.key)}` : '';
  const id = 'id' in m ? ` id=${m.id}` : '';
  const tag = 'register' in m ? ` tag=${m.register.tag.ts}.${m.register.tag.writer} ${m.register.value.length}B` : '';
  const page = 'last' in m ? ` registers=${m.registers.length} last=${m.last}` : '';
  const step = 'step' in m ? ` ${m.step} tombstones=${m.tombstones.length}` : '';
  return `quorum ${m.type} epoch=${epoch} boot=${m.boot}${id}${key}${tag}${page}${step}`;
}
