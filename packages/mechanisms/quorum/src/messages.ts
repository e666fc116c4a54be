import type { StopSign } from '@hypersync/interface';
import { ByteReader, ByteWriter } from '@hypersync/consensus-kit';
import { MAX_KEY, MAX_VALUE, readRegister, writeRegister, type Register } from './register.ts';

/**
 * A message between members. `boot` and `id` identify the requester's incarnation and operation, so that replies to
 * other operations or earlier incarnations are ignored.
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
  /**
   * Votes to end the epoch. A frozen receiver replies with its registers after the key `after` (null: from the start).
   */
  | { readonly type: 'frontier'; readonly boot: number; readonly sign: StopSign; readonly after: string | null }
  | FrontierPage
  /** A liveness probe. If `asks` is true, the receiver replies with one. */
  | { readonly type: 'hello'; readonly boot: number; readonly asks: boolean };

export interface FrontierPage {
  readonly type: 'frontier-page';
  readonly boot: number;
  readonly sign: StopSign;
  readonly after: string | null;
  readonly registers: readonly { readonly key: string; readonly register: Register }[];
  /** Whether this is the last page. */
  readonly last: boolean;
}

const TYPES = [
  'query',
  'query-reply',
  'store',
  'store-reply',
  'frontier',
  'frontier-page',
  'hello',
] as const satisfies readonly Message['type'][];

const VERSION = 1;
const MAX_PAGE = 65_536;
export const MAX_METADATA = 65_536;

export function encodeMessage(epoch: number, m: Message): Uint8Array {
  const w = new ByteWriter(128).u8(VERSION).varint(epoch).u8(TYPES.indexOf(m.type)).varint(m.boot);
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
      return;
    case 'frontier-page':
      writeSign(w, m.sign);
      writeCursor(w, m.after);
      w.list(m.registers, (writer, { key, register }) => writeRegister(writer.string(key), register)).bool(m.last);
      return;
    case 'hello':
      w.bool(m.asks);
      return;
  }
}

/** Decodes a message. Returns null if it is malformed or from another epoch. Never throws. */
export function decodeMessage(epoch: number, bytes: Uint8Array): Message | null {
  const r = new ByteReader(bytes);
  if (r.u8() !== VERSION || r.varint() !== epoch) return null;
  const type = TYPES[r.u8()];
  if (type === undefined) return null;
  const message = readBody(r, type, r.varint());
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
        registers: r.list(MAX_PAGE, (reader) => ({ key: readKey(reader), register: readRegister(reader) })),
        last: r.bool(),
      };
    case 'hello':
      return { type, boot, asks: r.bool() };
  }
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
  const page = 'registers' in m ? ` registers=${m.registers.length} last=${m.last}` : '';
  return `quorum ${m.type} epoch=${epoch} boot=${m.boot}${id}${key}${tag}${page}`;
}
