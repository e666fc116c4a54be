import { BorderReader, BorderWriter } from '@hypersync/interface';
import { frame, readRecord, SECTOR } from '../record.ts';

/**
 * Files of a log, by number: `7.log` holds the batches of a stretch of time, `7.image` what all before it had come to. Both
 * are one sector that says what the file is, and then records of writes. A name that ends in `.new` was never finished.
 */
export type FileKind = 'log' | 'image';

export interface FileHead {
  readonly kind: FileKind;
  readonly number: number;
  readonly salt: number;
  /** Bytes that a file of the log has at least. 0 in an image, and in logs of versions that did not say. */
  readonly prepared: number;
}

/** Of the newest form that this program knows, and the only one so far. */
const FORMAT = 1;

export const fileName = ({ kind, number }: Pick<FileHead, 'kind' | 'number'>): string =>
  `${String(number).padStart(10, '0')}.${kind}`;

export function parseFileName(name: string): Pick<FileHead, 'kind' | 'number'> | null {
  const [, digits, kind] = /^(\d{10,})\.(log|image)$/.exec(name) ?? [];
  return digits === undefined ? null : { kind: kind as FileKind, number: Number(digits) };
}

/** The first sector of a file. */
export function encodeHead({ kind, number, salt, prepared }: FileHead): Buffer {
  const writer = new BorderWriter(SECTOR);
  writer.text(`hypersync ${kind}`);
  for (const value of [FORMAT, number, salt, prepared]) writer.uint(value);
  return frame(writer.written(), { sequence: 0, salt: 0 }, Buffer.alloc(0));
}

/** `format` is null where the sector is none of ours, or damaged. */
export function readHead(bytes: Buffer): { readonly format: number | null; readonly head: FileHead | null } {
  const found = bytes.length < SECTOR ? null : readRecord(bytes, 0, 0);
  if (found?.what !== 'record') return { format: null, head: null };
  // The zero is read where `prepared` is missing.
  const reader = new BorderReader(Uint8Array.of(...found.content.subarray(0, SECTOR), 0), false);
  const kind = /^hypersync (log|image)$/.exec(reader.text())?.[1] as FileKind | undefined;
  const format = reader.uint();
  if (kind === undefined || format !== FORMAT) return { format, head: null };
  const [number, salt] = [reader.uint(), reader.uint()];
  return { format, head: { kind, number, salt, prepared: reader.uint() } };
}
