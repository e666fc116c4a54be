/**
 * @file The 128-byte entry that holds one data key, on disk and between members. Integers are big-endian.
 *
 * | Offset | Bytes | Field |
 * |---|---|---|
 * | 0 | 1 | State: 1 for a live key, 2 for a destroyed one |
 * | 1 | 16 | Key ID |
 * | 17 | 16 | Start of the SHA-256 of the subject |
 * | 33 | 32 | Key |
 * | 65 | 6 | End of retention in Unix ms, or 0 |
 * | 71 | 6 | When the retention was last set, in Unix ms |
 * | 77 | 43 | Purpose in ASCII, padded with zeros |
 * | 120 | 8 | Start of the SHA-256 of the bytes before it |
 *
 * A destroyed key keeps only its state, ID and checksum.
 */
import { hash } from 'node:crypto';

export const ENTRY_BYTES = 128;
const CHECKSUM_AT = 120;
const LIVE = 1;
const DESTROYED = 2;

/** The key under which the values of one subject and purpose are encrypted. IDs and hashes are in hex. */
export interface DataKey {
  readonly state: 'live';
  readonly id: string;
  readonly subjectHash: string;
  readonly purpose: string;
  readonly secret: Uint8Array;
  readonly expiresAt: number | null;
  readonly updatedAt: number;
}

/** The permanent record that a key was destroyed. It keeps an old copy of the key from being accepted again. */
export interface Tombstone {
  readonly state: 'destroyed';
  readonly id: string;
}

/** What a member stores for one key ID. */
export type KeyEntry = DataKey | Tombstone;

/** Returns the hash by which entries name a data subject, so that no key file holds a subject's ID. */
export const hashSubject = (subject: string): string => hash('sha256', subject).slice(0, 32);

export function encodeEntry(entry: KeyEntry): Buffer {
  const bytes = Buffer.alloc(ENTRY_BYTES);
  bytes[0] = entry.state === 'live' ? LIVE : DESTROYED;
  bytes.write(entry.id, 1, 'hex');
  if (entry.state === 'live') {
    bytes.write(entry.subjectHash, 17, 'hex');
    bytes.set(entry.secret, 33);
    bytes.writeUIntBE(entry.expiresAt ?? 0, 65, 6);
    bytes.writeUIntBE(entry.updatedAt, 71, 6);
    bytes.write(entry.purpose, 77, 'ascii');
  }
  computeChecksum(bytes).copy(bytes, CHECKSUM_AT);
  return bytes;
}

/** Whether an entry has a known state and a correct checksum. */
export function isIntact(bytes: Buffer): boolean {
  return (bytes[0] === LIVE || bytes[0] === DESTROYED) && computeChecksum(bytes).equals(bytes.subarray(CHECKSUM_AT));
}

/** Decodes an intact entry. The result shares no memory with `bytes`. */
export function decodeEntry(bytes: Buffer): KeyEntry {
  const id = bytes.toString('hex', 1, 17);
  if (bytes[0] === DESTROYED) return { state: 'destroyed', id };
  return {
    state: 'live',
    id,
    subjectHash: bytes.toString('hex', 17, 33),
    secret: Uint8Array.from(bytes.subarray(33, 65)),
    expiresAt: bytes.readUIntBE(65, 6) || null,
    updatedAt: bytes.readUIntBE(71, 6),
    purpose: bytes.toString('ascii', 77, CHECKSUM_AT).replaceAll('\0', ''),
  };
}

export const encodeEntries = (entries: readonly KeyEntry[]): Buffer => Buffer.concat(entries.map(encodeEntry));

/**
 * Decodes a sequence of entries.
 * @throws RangeError if an entry is damaged.
 */
export function decodeEntries(bytes: Buffer): KeyEntry[] {
  return Array.from({ length: Math.ceil(bytes.length / ENTRY_BYTES) }, (_, i) => {
    const entry = bytes.subarray(i * ENTRY_BYTES, (i + 1) * ENTRY_BYTES);
    if (!isIntact(entry)) throw new RangeError('A key entry is damaged.');
    return decodeEntry(entry);
  });
}

/** Returns the checksum of an encoded entry as a number. */
export const checksumOf = (bytes: Buffer): bigint => bytes.readBigUInt64BE(CHECKSUM_AT);

/** Whether `next` replaces `known`. Destruction is final; otherwise the later change of retention wins. */
export function supersedes(next: KeyEntry, known: KeyEntry): boolean {
  if (known.state === 'destroyed' || next.state === 'destroyed') return known.state === 'live';
  if (next.updatedAt !== known.updatedAt) return next.updatedAt > known.updatedAt;
  return (next.expiresAt ?? Infinity) > (known.expiresAt ?? Infinity);
}

const computeChecksum = (bytes: Buffer): Buffer =>
  hash('sha256', bytes.subarray(0, CHECKSUM_AT), 'buffer').subarray(0, ENTRY_BYTES - CHECKSUM_AT);
