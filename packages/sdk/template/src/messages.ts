/** @file The binary formats of peer messages and stored versions. */
import { ByteReader, ByteWriter, KEY_BYTES, validateKey } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';

export const MAX_VALUE_BYTES = 1024 * 1024;
const MAX_NODE_ID_BYTES = 64;

/** One value of a key. Versions are ordered by `ts` and then by `writer`. */
export type Version = { readonly ts: number; readonly writer: NodeId; readonly value: Uint8Array };

/** The version of a key that has never been written. */
export const UNWRITTEN: Version = { ts: 0, writer: '', value: new Uint8Array() };

export function isNewer(a: Version, b: Version): boolean {
  return a.ts === b.ts ? a.writer > b.writer : a.ts > b.ts;
}

const KINDS = ['query', 'current', 'store', 'stored'] as const;

/** `current` answers `query`, and `stored` answers `store`. Only `current` and `store` use `version`. */
export interface Message {
  readonly kind: (typeof KINDS)[number];
  /** With `ticket`, it identifies the request. Tickets alone repeat after a restart. */
  readonly incarnation: number;
  readonly ticket: number;
  readonly key: string;
  readonly version: Version;
}

export function encodeVersion({ ts, writer, value }: Version): Uint8Array {
  return new ByteWriter().varint(ts).string(writer).bytes(value).finish();
}

export function readVersion(reader: ByteReader): Version {
  return { ts: reader.varint(), writer: reader.string(MAX_NODE_ID_BYTES), value: reader.bytes(MAX_VALUE_BYTES) };
}

export function encodeMessage({ kind, incarnation, ticket, key, version }: Message): Uint8Array {
  const header = new ByteWriter().u8(KINDS.indexOf(kind)).varint(incarnation).varint(ticket).string(key);
  return header.raw(encodeVersion(version)).finish();
}

/** Returns null for malformed bytes. What a peer sends must never cause an exception. */
export function decodeMessage(bytes: Uint8Array): Message | null {
  const reader = new ByteReader(bytes);
  const kind = KINDS[reader.u8()];
  const incarnation = reader.varint();
  const ticket = reader.varint();
  const key = reader.string(KEY_BYTES);
  const version = readVersion(reader);
  if (kind === undefined || !reader.done() || validateKey(key) !== null) return null;
  return { kind, incarnation, ticket, key, version };
}

export function describeMessage(bytes: Uint8Array): string {
  const message = decodeMessage(bytes);
  if (message === null) return 'malformed';
  const { kind, incarnation, ticket, key, version } = message;
  return `${kind} ${incarnation}.${ticket} ${JSON.stringify(key)} ts ${version.ts}`;
}
