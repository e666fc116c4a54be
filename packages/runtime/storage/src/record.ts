import { crc32 } from 'node:zlib';

/**
 * The sector size, which is the unit that a disk writes atomically.
 *
 * A record is one write to the log. It fills whole sectors, and the last byte of each sector is the marker 0xA5. The
 * other bytes hold the header, the content and zero padding. All numbers are little-endian.
 *
 * ```text
 * offset  size  field
 *      0     4  CRC-32 of bytes 4 to 19, seeded with the file's salt
 *      4     4  CRC-32 of everything after the header, including markers and padding
 *      8     4  content length
 *     12     8  sequence number (float64)
 *     20        content
 * ```
 *
 * Log space is zeroed before use. A missing marker therefore shows a torn write, which was never acknowledged and can
 * be truncated. A wrong checksum with all markers present shows that a complete write was corrupted later.
 */
export const SECTOR = 512;
const MARK = 0xa5;
const CRC_POLYNOMIAL = 0xedb8_8320;
/** The size of a record's header, in bytes. */
export const HEADER = 20;
/** Usable bytes per sector, without the marker. */
const SECTOR_PAYLOAD = SECTOR - 1;

/**
 * A record's sequence number and its file's salt. The salt is random and secret, so stored content cannot imitate a
 * record header.
 */
export interface RecordIdentity {
  readonly sequence: number;
  readonly salt: number;
}

/** What `readRecord` finds at a sector boundary. */
export type Found =
  | { readonly what: 'record'; readonly sequence: number; readonly content: Uint8Array; readonly end: number }
  /** Nothing has been written here. */
  | { readonly what: 'nothing' }
  /** An incomplete write. */
  | { readonly what: 'torn' }
  /** A complete write that was corrupted later. */
  | { readonly what: 'damaged' };

/** Encodes a record at the start of `into`, or in a new buffer if that is too small. Returns the record's bytes. */
export function frame(content: Uint8Array, { sequence, salt }: RecordIdentity, into: Buffer): Buffer {
  const length = sectorsFor(content.length) * SECTOR;
  const record = into.length >= length ? into.subarray(0, length) : Buffer.allocUnsafeSlow(length);
  record.writeUInt32LE(content.length, 8);
  record.writeDoubleLE(sequence, 12);
  record.set(content, HEADER);
  record.fill(0, HEADER + content.length);
  // Move the content up to make room for the markers. That costs far less than copying each sector from a view of its
  // own.
  for (let sector = length / SECTOR - 1; sector >= 0; sector--) {
    record.copyWithin(sector * SECTOR, sector * SECTOR_PAYLOAD, (sector + 1) * SECTOR_PAYLOAD);
    record[sector * SECTOR + SECTOR_PAYLOAD] = MARK;
  }
  record.writeUInt32LE(crc32(record.subarray(HEADER)), 4);
  record.writeUInt32LE(crc32(record.subarray(4, HEADER), salt), 0);
  return record;
}

/** Reads the record at a sector boundary. `bytes` must consist of whole sectors, with unwritten space zeroed. */
export function readRecord(bytes: Buffer, at: number, salt: number): Found {
  if (!hasHeader(bytes, at, salt)) {
    if (isZero(bytes, at, at + SECTOR_PAYLOAD)) return { what: 'nothing' };
    return { what: bytes[at + SECTOR_PAYLOAD] === 0 ? 'torn' : 'damaged' };
  }
  const length = bytes.readUInt32LE(at + 8);
  const end = at + sectorsFor(length) * SECTOR;
  for (let mark = at + SECTOR_PAYLOAD; mark < end; mark += SECTOR) if (!bytes[mark]) return { what: 'torn' };
  if (crc32(bytes.subarray(at + HEADER, end)) !== bytes.readUInt32LE(at + 4)) return { what: 'damaged' };
  return { what: 'record', sequence: bytes.readDoubleLE(at + 12), content: contentOf(bytes, at, length), end };
}

/** Whether a valid record header starts at this sector, even if the rest of the record is not intact. */
export function hasHeader(bytes: Buffer, at: number, salt: number): boolean {
  return (
    bytes.readUInt32LE(at + 8) + bytes.readUInt32LE(at) > 0 &&
    crc32(bytes.subarray(at + 4, at + HEADER), salt) === bytes.readUInt32LE(at)
  );
}

/**
 * Returns the salt with which the header at `at` is valid, by running its CRC backwards. Any bytes have such a salt.
 */
export function saltOf(bytes: Buffer, at: number): number {
  let crc = ~bytes.readUInt32LE(at);
  for (let byte = at + HEADER - 1; byte >= at + 4; byte--) {
    for (let bit = 0; bit < 8; bit++) crc = crc < 0 ? ((crc ^ CRC_POLYNOMIAL) << 1) | 1 : crc << 1;
    crc ^= bytes[byte]!;
  }
  return ~crc >>> 0;
}

/** The decoded header of a record. */
export interface RecordHeader {
  readonly sequence: number;
  /** The size of the whole record. */
  readonly bytes: number;
  /** The CRC-32 of everything after the header. */
  readonly checksum: number;
}

/** Decodes the header at the start of a sector. Returns null if there is no valid one. */
export function readHeader(sector: Buffer, salt: number): RecordHeader | null {
  if (!hasHeader(sector, 0, salt)) return null;
  const bytes = sectorsFor(sector.readUInt32LE(8)) * SECTOR;
  return { sequence: sector.readDoubleLE(12), bytes, checksum: sector.readUInt32LE(4) };
}

const sectorsFor = (length: number): number => Math.ceil((HEADER + length) / SECTOR_PAYLOAD);

function contentOf(bytes: Buffer, at: number, length: number): Uint8Array {
  const content = new Uint8Array(length);
  let from = at + HEADER;
  for (let taken = 0; taken < length;) {
    const end = from - (from % SECTOR) + SECTOR_PAYLOAD;
    taken += bytes.copy(content, taken, from, end);
    from = end + 1;
  }
  return content;
}

function isZero(bytes: Buffer, from: number, to: number): boolean {
  for (let at = from; at < to; at++) if (bytes[at] !== 0) return false;
  return true;
}
