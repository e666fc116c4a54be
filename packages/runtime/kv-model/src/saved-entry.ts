import { sha256Hex, toUtf8 } from '@hypersync/base';
import { AbiReader, AbiWriter } from '@hypersync/interface';
import type { KeyEntry, WideLeaseId } from './model.ts';

/** An entry of a backup. The numbers are 0 if the backup does not have them. */
export interface SavedEntry extends KeyEntry {
  /** The TTL of the entry's lease. */
  readonly ttlSeconds: number;
  /**
   * If present, the entry declares a lease instead of a key, and comes before the keys of that lease. The text is the
   * lease's owner, or empty if it has none. Only such an entry transmits `wideLease`.
   */
  readonly owner?: string | undefined;
}

const LENGTH_BYTES = 4;

/** Encodes an entry for a restore: its length as four big-endian bytes, and then its fields. */
export function encodeSavedEntry(entry: SavedEntry): Uint8Array {
  const { key, value, createRevision, modRevision, version, lease, ttlSeconds } = entry;
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, key.length + value.length + 64);
  writer.raw(new Uint8Array(LENGTH_BYTES));
  writer.bytes(key);
  writer.bytes(value);
  for (const number of [createRevision, modRevision, version, lease, ttlSeconds]) writer.uint(number);
  if (entry.owner !== undefined) writer.text(entry.owner);
  if (entry.owner !== undefined && entry.wideLease !== undefined) writer.text(entry.wideLease);
  const bytes = writer.written();
  new DataView(bytes.buffer, bytes.byteOffset).setUint32(0, bytes.length - LENGTH_BYTES);
  return bytes;
}

/** Encodes an entry that declares a lease. */
export function encodeSavedLease(lease: number, ttlSeconds: number, owner = '', wideLease?: WideLeaseId): Uint8Array {
  const none = new Uint8Array();
  return encodeSavedEntry({
    key: none,
    value: none,
    createRevision: 0,
    modRevision: 0,
    version: 0,
    lease,
    ttlSeconds,
    owner,
    wideLease,
  });
}

/**
 * Returns the ID that a merging restore tries next for a saved lease whose ID is taken. It depends on nothing else, so
 * a repeated restore finds the same lease. It can change only with the cluster feature version.
 */
export function alternativeLeaseId(lease: number, owner: string): number {
  return 1 + Number.parseInt(sha256Hex(toUtf8(`${lease} ${owner}`)).slice(0, 12), 16);
}

/**
 * Decodes the complete entries at the start of `bytes`, as views, and returns them with the remainder.
 *
 * @throws RangeError if an entry is malformed or longer than `maxBytes`.
 */
export function decodeSavedEntries(bytes: Uint8Array, maxBytes: number): { entries: SavedEntry[]; rest: Uint8Array } {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const entries: SavedEntry[] = [];
  let at = 0;
  while (at + LENGTH_BYTES <= bytes.length) {
    const length = view.getUint32(at);
    if (length > maxBytes) throw new RangeError('an entry is too long');
    const end = at + LENGTH_BYTES + length;
    if (end > bytes.length) break;
    const reader = new AbiReader(bytes.subarray(at + LENGTH_BYTES, end), false);
    entries.push({
      key: reader.bytes(),
      value: reader.bytes(),
      createRevision: reader.uint(),
      modRevision: reader.uint(),
      version: reader.uint(),
      lease: reader.uint(),
      ttlSeconds: reader.uint(),
      ...(!reader.atEnd && { owner: reader.text() }),
      ...(!reader.atEnd && { wideLease: reader.text() }),
    });
    reader.end();
    at = end;
  }
  return { entries, rest: bytes.subarray(at) };
}
