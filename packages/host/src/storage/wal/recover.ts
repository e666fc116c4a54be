import { join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { BorderReader } from '@hypersync/interface';
import type { LogFiles } from '../log-files.ts';
import { hasHeader, readRecord, SECTOR } from '../record.ts';
import { damaged } from '../storage-error.ts';
import { fileName, parseFileName, readHead, type FileKind } from './log-format.ts';
import type { LiveImage } from './memtable.ts';
import { readGroup } from './write-group.ts';

/** What Node reads at once; no file of ours gets near it. */
const MOST_FILE_BYTES = 2 ** 31 - 1;

/** What opening a disk found. */
export interface Recovery {
  readonly directory: string;
  /** Groups of batches that were read again. */
  readonly records: number;
  /** Where a write began that the end of the node interrupted: it was promised to nobody, and is gone. */
  readonly cut: { readonly file: string; readonly offset: number } | null;
}

/** A file of the log that can be written to. */
export interface Segment {
  readonly number: number;
  readonly salt: number;
  /** Bytes that were prepared. */
  readonly capacity: number;
}

/** Bytes that have to be written, again or over others, before anything is promised. */
export interface Repair {
  readonly file: string;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

export interface Recovered {
  /** Of all files of the log that no image covers. */
  readonly logBytes: number;
  /** Where the log goes on; null where there is none. */
  readonly tail: { readonly segment: Segment; readonly offset: number } | null;
  /** The next segment, where it was prepared already. */
  readonly spare: Segment | null;
  /** Of the last record. */
  readonly sequence: number;
  readonly repairs: readonly Repair[];
  /** Names of what a crash left unfinished or not yet removed. */
  readonly leftovers: readonly string[];
  readonly report: Recovery;
}

interface OpenFile extends Segment {
  readonly path: string;
  readonly prepared: number;
  readonly bytes: Buffer;
}

/** A place in the log where no whole record begins. */
interface End {
  readonly file: OpenFile;
  readonly offset: number;
}

/** Reads everything that was promised into `image`. Throws HS-2024 (damaged) and HS-2025 (a newer form). */
export async function recover(files: LogFiles, directory: string, image: LiveImage): Promise<Recovered> {
  const names = (await files.list(directory)).toSorted();
  const numbers = (kind: FileKind): number[] =>
    names.flatMap((name) => {
      const file = parseFileName(name);
      return file?.kind === kind ? [file.number] : [];
    });
  const open = (kind: FileKind, number: number): Promise<OpenFile> => openFile(files, directory, kind, number);

  const newest = numbers('image').at(-1);
  const base = newest ?? 1;
  const start = newest === undefined ? { after: 0, covers: 0 } : readImage(await open('image', newest), image);
  const replay = new Replay(image, start.after);
  const last = numbers('log').at(-1) ?? (newest === undefined ? 0 : base);
  for (let number = base; number <= last; number++) replay.read(await open('log', number));
  return {
    ...replay.result(directory, start.covers),
    leftovers: names.filter((name) => name.endsWith('.new') || (parseFileName(name)?.number ?? base) < base),
  };
}

/**
 * Follows the records through the files. Each was written after the one before it was durable: so the first place without a
 * whole record is the end, and if anything comes after it, it is damage.
 */
class Replay {
  readonly #image: LiveImage;
  readonly #after: number;
  #sequence: number;
  #last: Repair | null = null;
  #end: End | null = null;
  #spare: OpenFile | null = null;
  #logBytes = 0;

  constructor(image: LiveImage, after: number) {
    this.#image = image;
    this.#after = after;
    this.#sequence = after;
  }

  read(file: OpenFile): void {
    this.#logBytes += file.capacity;
    if (this.#end !== null && this.#end.offset < this.#end.file.bytes.length) {
      this.#spare = file;
      this.#refuseLater(file, SECTOR, this.#end);
    } else {
      const end = { file, offset: this.#follow(file) };
      this.#end = end;
      this.#refuseLater(file, end.offset + SECTOR, end);
    }
  }

  /** Returns the first place without a whole record. */
  #follow({ path, bytes, salt }: OpenFile): number {
    let offset = SECTOR;
    while (offset < bytes.length) {
      const found = readRecord(bytes, offset, salt);
      if (found.what === 'damaged') throw damaged(path, offset, 'its checksum is wrong');
      if (found.what !== 'record') break;
      if (found.sequence !== this.#sequence + 1)
        throw damaged(path, offset, `record ${found.sequence} follows ${this.#sequence}`);
      this.#image.apply(readGroup(found.content));
      this.#sequence = found.sequence;
      this.#last = { file: path, offset, bytes: bytes.subarray(offset, found.end) };
      offset = found.end;
    }
    return offset;
  }

  #refuseLater({ bytes, salt }: OpenFile, from: number, end: End): void {
    for (let at = from; at < bytes.length; at += SECTOR) {
      if (!hasHeader(bytes, at, salt)) continue;
      throw damaged(end.file.path, end.offset, `record ${this.#sequence + 1} is lost, though a later one is there`);
    }
  }

  result(directory: string, covers: number): Omit<Recovered, 'leftovers'> {
    const end = this.#end;
    const records = this.#sequence - this.#after;
    if (end === null) {
      const report = { directory, records, cut: null };
      return { tail: null, spare: null, logBytes: 0, sequence: 0, repairs: [], report };
    }
    const { file, offset } = end;
    if (this.#sequence < covers)
      throw damaged(file.path, offset, `record ${covers} is lost, though the image already holds it`);
    if (file.prepared > 0 && offset >= file.capacity) throw damaged(file.path, offset, 'the file after it is missing');
    // The kernel may hold as clean what a failed sync never brought to the disk; only written again it is sure to be there.
    const repairs = this.#last === null ? [] : [this.#last];
    let used = file.bytes.length;
    while (used > offset && file.bytes[used - 1] === 0) used--;
    const torn = used > offset;
    if (torn) repairs.push({ file: file.path, offset, bytes: new Uint8Array(used - offset) });
    return {
      tail: { segment: file, offset },
      spare: this.#spare,
      logBytes: this.#logBytes,
      sequence: this.#sequence,
      repairs,
      report: { directory, records, cut: torn ? { file: file.path, offset } : null },
    };
  }
}

/** Nothing of an image may be missing: it got its name when it was complete. */
function readImage({ path, bytes, salt }: OpenFile, image: LiveImage): { after: number; covers: number } {
  let offset = SECTOR;
  for (let sequence = 1; ; sequence++) {
    const found = offset < bytes.length ? readRecord(bytes, offset, salt) : null;
    if (found?.what !== 'record' || found.sequence !== sequence)
      throw damaged(path, offset, `part ${sequence} of the image is not what was written`);
    offset = found.end;
    if (offset === bytes.length) {
      const reader = new BorderReader(found.content, false);
      return { after: reader.uint(), covers: reader.uint() };
    }
    image.apply(readGroup(found.content));
  }
}

async function openFile(files: LogFiles, directory: string, kind: FileKind, number: number): Promise<OpenFile> {
  const path = join(directory, fileName({ kind, number }));
  const read = await files.read(path, MOST_FILE_BYTES).catch((thrown: unknown) => {
    if ((thrown as { code?: unknown }).code === 'ENOENT') throw damaged(path, 0, 'the file is missing');
    throw thrown;
  });
  // A write past the end may have left part of a sector.
  const bytes = Buffer.alloc(Math.ceil(read.length / SECTOR) * SECTOR);
  bytes.set(read);
  const { format, head } = readHead(bytes);
  if (format !== null && head === null) {
    throw new HyperSyncError(
      codes.storageFormatTooNew,
      `${path} has format ${format}, which this version does not read.`,
      {
        details: { file: path, format },
      },
    );
  }
  if (head === null || head.kind !== kind || head.number !== number)
    throw damaged(path, 0, 'it does not begin as it must');
  if (read.length < head.prepared) throw damaged(path, read.length, 'the rest of the file is missing');
  return { path, number, salt: head.salt, prepared: head.prepared, capacity: bytes.length, bytes };
}
