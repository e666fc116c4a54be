/** @file The binary formats of peer messages and stored versions. */
import { ByteReader, ByteWriter, KEY_BYTES, validateKey } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';

export const MAX_VALUE_BYTES = 1024 * 1024;
const MAX_NODE_ID_BYTES = 64;

/** One value of a key. Versions are ordered by the logical timestamp `ts`, and then by `writer`. */
export type Version = { readonly ts: number; readonly writer: NodeId; readonly value: Uint8Array };

/** The version of a key that has never been written. */
export const UNWRITTEN: Version = { ts: 0, writer: '', value: new Uint8Array() };

export function isNewer(a: Version, b: Version): boolean {
  return a.ts === b.ts ? a.writer > b.writer : a.ts > b.ts;
}

const KINDS = ['query', 'current', 'store', 'stored'] as const;

/**
 * A request or its answer. `current` answers `query`, and `stored` answers `store`. Only `current` and `store` use
 * `version`.
 */
export interface Message {
  readonly kind: (typeof KINDS)[number];
  /**
   * The requester's run number. Together with `ticket` it identifies the request, because tickets repeat after a
   * restart.
   */
  readonly run: number;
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

export function encodeMessage({ kind, run, ticket, key, version }: Message): Uint8Array {
  const header = new ByteWriter().u8(KINDS.indexOf(kind)).varint(run).varint(ticket).string(key);
  return header.raw(encodeVersion(version)).finish();
}

/** Decodes a peer's message, or returns null if it is malformed. A peer's bytes must never cause an exception. */
export function decodeMessage(bytes: Uint8Array): Message | null {
  const reader = new ByteReader(bytes);
  const kind = KINDS[reader.u8()];
  const run = reader.varint();
  const ticket = reader.varint();
  const key = reader.string(KEY_BYTES);
  const version = readVersion(reader);
  if (kind === undefined || !reader.done() || validateKey(key) !== null) return null;
  return { kind, run, ticket, key, version };
}

/** Describes a message in one line, for the simulator's traces. */
export function describeMessage(bytes: Uint8Array): string {
  const message = decodeMessage(bytes);
  if (message === null) return 'malformed';
  const { kind, run, ticket, key, version } = message;
  return `${kind} ${run}.${ticket} ${JSON.stringify(key)} ts ${version.ts}`;
}
