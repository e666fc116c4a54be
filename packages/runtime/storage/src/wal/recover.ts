import { join } from 'node:path';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { hasSystemCode } from '@hypersync/base/system-error';
import { AbiReader } from '@hypersync/interface';
import type { LogFiles } from '../log-files.ts';
import { hasHeader, readRecord, SECTOR } from '../record.ts';
import { corruptionError } from '../storage-error.ts';
import { fileName, parseFileName, readHead, type FileHead, type FileKind } from './log-format.ts';
import type { Memtable } from './memtable.ts';
import type { Image } from './scan-log.ts';
import { readGroup } from './write-group.ts';

/** The most that Node can read in one call. Valid files are smaller. */
const MAX_FILE_BYTES = 2 ** 31 - 1;

/** The result of recovering a write-ahead log. */
export interface Recovery {
  readonly directory: string;
  /** The number of log records replayed. */
  readonly records: number;
  /** Where a write torn by a crash was truncated, if any. That write was never acknowledged. */
  readonly cut: { readonly file: string; readonly offset: number } | null;
  /** The path of a preallocated segment that was damaged before its use, and has been discarded. */
  readonly discarded?: string;
}

/** A file of the write-ahead log. */
export interface Segment {
  readonly number: number;
  readonly salt: number;
  /** The preallocated size, in bytes. */
  readonly capacity: number;
}

/** Bytes that must be written or rewritten before any new write is acknowledged. */
export interface Repair {
  readonly file: string;
  readonly offset: number;
  readonly bytes: Uint8Array;
}

/** The state in which recovery has found a log, and what must be done before it takes new records. */
export interface Recovered {
  /** The checkpoint that the log continues, if any. */
  readonly image: Image | null;
  /** The total size of the segments that no checkpoint covers. */
  readonly logBytes: number;
  /** Where the next record goes; null if there is no log yet. */
  readonly tail: { readonly segment: Segment; readonly offset: number } | null;
  /** The next segment, if it is already preallocated. */
  readonly spare: Segment | null;
  /** The sequence number of the last record. */
  readonly sequence: number;
  readonly repairs: readonly Repair[];
  /** The names of files that a crash left unfinished or not yet removed. */
  readonly obsoleteFiles: readonly string[];
  readonly report: Recovery;
}

interface OpenFile extends Segment {
  readonly path: string;
  readonly prepared: number;
  /** The size of the file, without the padding of `bytes`. */
  readonly size: number;
  readonly bytes: Buffer;
}

const withoutContent = ({ number, salt, capacity }: Segment): Segment => ({ number, salt, capacity });

/** A position in the log at which no complete record starts. */
interface End {
  readonly file: OpenFile;
  readonly offset: number;
}

/**
 * Loads the newest checkpoint into the memtable and replays the log after it.
 *
 * @throws HS-2024 if acknowledged data is missing or corrupt.
 * @throws HS-2025 if a file has a newer format.
 */
export async function recover(files: LogFiles, directory: string, memtable: Memtable): Promise<Recovered> {
  const names = (await files.list(directory)).toSorted();
  const open = async (kind: FileKind, number: number): Promise<OpenFile> =>
    requireWhole(await openFile(files, directory, kind, number));

  const newest = lastNumberOf('image', names);
  const base = newest ?? 1;
  const start = newest === undefined ? null : readCheckpoint(await open('image', newest), memtable);
  const replay = new Replay(memtable, start?.image.after ?? 0);
  const last = lastNumberOf('log', names) ?? (newest === undefined ? 0 : base);
  const obsoleteFiles = names.filter((name) => name.endsWith('.new') || (parseFileName(name)?.number ?? base) < base);
  let discarded: Pick<Recovery, 'discarded'> = {};
  for (let number = base; number <= last; number++) {
    const file = await open('log', number).catch((thrown: unknown) => {
      if (isCorruption(thrown) && replay.hasEnded && number === last) return null;
      throw thrown;
    });
    if (file !== null) replay.read(file);
    else {
      obsoleteFiles.push(fileName({ kind: 'log', number }));
      discarded = { discarded: join(directory, obsoleteFiles.at(-1)!) };
    }
  }
  const { report, ...result } = replay.result(directory, start?.covers ?? 0);
  return { ...result, image: start?.image ?? null, obsoleteFiles, report: { ...report, ...discarded } };
}

/**
 * Replays the records of consecutive segments. Each record was written only after the previous one was durable. The
 * first position without a complete record is therefore the end of the log, and any record after it means corruption.
 */
class Replay {
  readonly #memtable: Memtable;
  readonly #after: number;
  #sequence: number;
  #last: Repair | null = null;
  #end: End | null = null;
  #spare: Segment | null = null;
  #logBytes = 0;

  constructor(memtable: Memtable, after: number) {
    this.#memtable = memtable;
    this.#after = after;
    this.#sequence = after;
  }

  /** Whether the last segment has room left, so that a later one cannot have been used. */
  get hasEnded(): boolean {
    return this.#end !== null && this.#end.offset < this.#end.file.bytes.length;
  }

  read(file: OpenFile): void {
    this.#logBytes += file.capacity;
    if (this.#end !== null && this.hasEnded) {
      this.#spare = withoutContent(file);
      this.#requireNoRecords(file, SECTOR, this.#end);
    } else {
      const end = { file, offset: this.#applyRecords(file) };
      this.#end = end;
      this.#requireNoRecords(file, end.offset + SECTOR, end);
    }
  }

  /** Applies a segment's records and returns the first offset without a complete record. */
  #applyRecords({ path, bytes, salt }: OpenFile): number {
    let offset = SECTOR;
    while (offset < bytes.length) {
      const found = readRecord(bytes, offset, salt);
      if (found.what === 'damaged') throw corruptionError(path, offset, 'the record has a wrong checksum');
      if (found.what !== 'record') break;
      if (found.sequence !== this.#sequence + 1)
        throw corruptionError(path, offset, `record ${found.sequence} follows record ${this.#sequence}`);
      this.#memtable.apply(readGroup(found.content));
      this.#sequence = found.sequence;
      this.#last = { file: path, offset, bytes: bytes.subarray(offset, found.end) };
      offset = found.end;
    }
    return offset;
  }

  #requireNoRecords({ bytes, salt }: OpenFile, from: number, end: End): void {
    for (let at = from; at < bytes.length; at += SECTOR) {
      if (!hasHeader(bytes, at, salt)) continue;
      throw corruptionError(
        end.file.path,
        end.offset,
        `record ${this.#sequence + 1} is missing, but a later record exists`,
      );
    }
  }

  result(directory: string, covers: number): Omit<Recovered, 'obsoleteFiles' | 'image'> {
    const end = this.#end;
    const records = this.#sequence - this.#after;
    if (end === null) {
      const report = { directory, records, cut: null };
      return { tail: null, spare: null, logBytes: 0, sequence: 0, repairs: [], report };
    }
    const { file, offset } = end;
    if (this.#sequence < covers)
      throw corruptionError(file.path, offset, `record ${covers} is missing, but the checkpoint already includes it`);
    if (file.prepared > 0 && offset >= file.capacity)
      throw corruptionError(file.path, offset, 'the next log segment is missing');
    // Rewrite the last record. After a failed fsync, the kernel may serve pages as clean that never reached the disk.
    const repairs = this.#last === null ? [] : [this.#last];
    let used = file.bytes.length;
    while (used > offset && file.bytes[used - 1] === 0) used--;
    const torn = used > offset;
    if (torn) repairs.push({ file: file.path, offset, bytes: new Uint8Array(used - offset) });
    return {
      tail: { segment: withoutContent(file), offset },
      spare: this.#spare,
      logBytes: this.#logBytes,
      sequence: this.#sequence,
      repairs,
      report: { directory, records, cut: torn ? { file: file.path, offset } : null },
    };
  }
}

/** Loads a checkpoint. It was renamed into place only when complete, so any missing part is corruption. */
function readCheckpoint({ path, number, bytes, salt }: OpenFile, memtable: Memtable): { image: Image; covers: number } {
  let offset = SECTOR;
  for (let sequence = 1; ; sequence++) {
    const found = offset < bytes.length ? readRecord(bytes, offset, salt) : null;
    if (found?.what !== 'record' || found.sequence !== sequence)
      throw corruptionError(path, offset, `record ${sequence} of the checkpoint is missing or damaged`);
    offset = found.end;
    if (offset === bytes.length) {
      const trailer = readTrailer(found.content);
      if (trailer === null) throw corruptionError(path, offset, 'the checkpoint is truncated');
      return { image: { number, after: trailer.after, bytes: offset }, covers: trailer.covers };
    }
    memtable.apply(readGroup(found.content));
  }
}

/** Decodes the last record of a checkpoint. Returns null for a group of puts, which has more than two numbers. */
export function readTrailer(content: Uint8Array): { after: number; covers: number } | null {
  const reader = new AbiReader(content, false);
  const trailer = { after: reader.uint(), covers: reader.uint() };
  return reader.atEnd ? trailer : null;
}

/**
 * Reads a file as whole sectors. Its `head` is null if that is damaged.
 *
 * @throws HS-2024 if it is missing, or HS-2025 if it has a newer format.
 */
export async function readSectors(
  files: LogFiles,
  path: string,
): Promise<{ readonly bytes: Buffer; readonly size: number; readonly head: FileHead | null }> {
  const read = await files.read(path, MAX_FILE_BYTES).catch((thrown: unknown) => {
    if (hasSystemCode(thrown, 'ENOENT')) throw corruptionError(path, 0, 'the file is missing');
    throw thrown;
  });
  // A write past the preallocated end may have left a partial sector, so pad to whole sectors.
  const length = Math.ceil(read.length / SECTOR) * SECTOR;
  const bytes =
    length === read.length ? Buffer.from(read.buffer, read.byteOffset, length) : Buffer.concat([read], length);
  const { format, head } = readHead(bytes);
  if (format !== null && head === null) {
    throw new HyperSyncError(
      codes.storageFormatTooNew,
      `${path} has format version ${format}, which this version of HyperSync cannot read.`,
      {
        details: { file: path, format },
      },
    );
  }
  return { bytes, size: read.length, head };
}

async function openFile(files: LogFiles, directory: string, kind: FileKind, number: number): Promise<OpenFile> {
  const path = join(directory, fileName({ kind, number }));
  const { bytes, size, head } = await readSectors(files, path);
  if (head === null || head.kind !== kind || head.number !== number)
    throw corruptionError(path, 0, 'the file header is invalid');
  return { path, number, salt: head.salt, prepared: head.prepared, size, capacity: bytes.length, bytes };
}

function requireWhole(file: OpenFile): OpenFile {
  if (file.size < file.prepared) throw corruptionError(file.path, file.size, 'the file is truncated');
  return file;
}

function lastNumberOf(kind: FileKind, sortedNames: readonly string[]): number | undefined {
  return sortedNames.map(parseFileName).findLast((file) => file?.kind === kind)?.number;
}

const isCorruption = (thrown: unknown): boolean => isHyperSyncError(thrown) && thrown.code === codes.storageCorrupt;
