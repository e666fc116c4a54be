import { AbiReader, AbiWriter } from '@hypersync/interface';
import { frame, readRecord, SECTOR } from '../record.ts';

/**
 * The kinds of file in a write-ahead log directory. Files are named by a number of at least ten digits.
 *
 * - `<n>.log` is a log segment. It is preallocated with zeros, and each record holds one write group (see
 *   write-group.ts). Sequence numbers continue from segment to segment.
 * - `<n>.image` is a checkpoint, which replaces all files numbered below n. Its records are numbered from 1 and hold
 *   groups of puts. The last record holds two sequence numbers: of the last log record before segment n, and of the
 *   last log record whose effects the checkpoint may include.
 * - `*.new` is an unfinished file, which is removed when the log is opened.
 *
 * Every file starts with a one-sector header record (see ../record.ts) with sequence number and salt 0. It holds the
 * text "hypersync log" or "hypersync image", the format version, the file's number, the salt of its other records, and
 * its preallocated size.
 */
export type FileKind = 'log' | 'image';

/** The decoded header sector of a segment or checkpoint. */
export interface FileHead {
  readonly kind: FileKind;
  readonly number: number;
  readonly salt: number;
  /**
   * The preallocated size of a segment, in bytes. It is 0 in a checkpoint, and in segments written before the field
   * existed.
   */
  readonly prepared: number;
}

/** The format version. There has been only one. */
const FORMAT = 1;

/** Returns the name of a segment or checkpoint, such as `0000000001.log`. */
export const fileName = ({ kind, number }: Pick<FileHead, 'kind' | 'number'>): string =>
  `${String(number).padStart(10, '0')}.${kind}`;

/** Parses the name of a segment or checkpoint. Returns null for any other name. */
export function parseFileName(name: string): Pick<FileHead, 'kind' | 'number'> | null {
  const [, digits, kind] = /^(\d{10,})\.(log|image)$/.exec(name) ?? [];
  return digits === undefined ? null : { kind: kind as FileKind, number: Number(digits) };
}

/** Encodes a file's header sector. */
export function encodeHead({ kind, number, salt, prepared }: FileHead): Buffer {
  const writer = new AbiWriter(SECTOR);
  writer.text(`hypersync ${kind}`);
  for (const value of [FORMAT, number, salt, prepared]) writer.uint(value);
  return frame(writer.written(), { sequence: 0, salt: 0 }, Buffer.alloc(0));
}

/**
 * Decodes a file's header sector. `format` is null if the sector is not an intact record; `head` is also null if the
 * format is unsupported.
 */
export function readHead(bytes: Buffer): { readonly format: number | null; readonly head: FileHead | null } {
  const found = bytes.length < SECTOR ? null : readRecord(bytes, 0, 0);
  if (found?.what !== 'record') return { format: null, head: null };
  // The appended zero is read as `prepared` in headers that lack the field.
  const reader = new AbiReader(Uint8Array.of(...found.content.subarray(0, SECTOR), 0), false);
  const kind = /^hypersync (log|image)$/.exec(reader.text())?.[1] as FileKind | undefined;
  const format = reader.uint();
  if (kind === undefined || format !== FORMAT) return { format, head: null };
  const number = reader.uint();
  const salt = reader.uint();
  return { format, head: { kind, number, salt, prepared: reader.uint() } };
}
