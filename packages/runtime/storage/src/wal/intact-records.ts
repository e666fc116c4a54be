/** @file Reads what is intact of a damaged write-ahead log, without changing it. */
import { join } from 'node:path';
import type { DurableImage, StoreOp } from '@hypersync/interface';
import type { LogFiles } from '../log-files.ts';
import { nodeLogFiles } from '../node-log-files.ts';
import { readRecord, saltOf, SECTOR, type Found } from '../record.ts';
import { storageError } from '../storage-error.ts';
import { fileName, parseFileName, type FileHead } from './log-format.ts';
import { Memtable } from './memtable.ts';
import { readSectors, readTrailer } from './recover.ts';
import { readGroup } from './write-group.ts';

/** The data that can be salvaged from a damaged log. */
export interface IntactRecords {
  /**
   * The contents before the first damaged or missing record. They are empty if the checkpoint is damaged, or if the
   * checkpoint may include some effects of the damaged record.
   */
  readonly image: DurableImage;
  /**
   * The last change to each key by the other intact records: its value, or null if that one key was deleted. A range
   * delete names no keys, so it only removes the earlier changes in its range. The map therefore tells which writes can
   * still be salvaged, and must not be applied to `image` to reconstruct a later state.
   */
  readonly later: ReadonlyMap<string, Uint8Array | null>;
}

type LogRecord = Extract<Found, { what: 'record' }> & { readonly start: number };
type FileName = Pick<FileHead, 'kind' | 'number'>;

/**
 * Reads all intact records of the log in a directory.
 *
 * @throws HS-2025 if a file has a newer format.
 * @throws HS-2027 on an I/O error.
 */
export async function readIntactRecords(directory: string, files: LogFiles = nodeLogFiles): Promise<IntactRecords> {
  const read = async (name: FileName): Promise<LogRecord[]> => {
    const { bytes, head } = await readSectors(files, join(directory, fileName(name)));
    if (head !== null && (head.kind !== name.kind || head.number !== name.number)) return [];
    const salt = head?.salt ?? recoverSalt(bytes);
    return recordsIn(bytes, () => salt);
  };
  try {
    const names = (await files.list(directory)).toSorted().flatMap((name) => parseFileName(name) ?? []);
    const checkpoint = names.findLast(({ kind }) => kind === 'image');
    const replay = new PartialReplay(checkpoint === undefined ? null : await read(checkpoint));
    for (const name of names)
      if (name.kind === 'log' && name.number >= (checkpoint?.number ?? 1)) replay.apply(await read(name));
    return replay.result();
  } catch (thrown) {
    throw storageError(thrown, `Cannot read ${directory}`);
  }
}

/** Adds writes to {@link IntactRecords.later}. */
export function applyWrites(later: Map<string, Uint8Array | null>, writes: readonly StoreOp[]): void {
  for (const write of writes) {
    if (write.op !== 'delete-range') later.set(write.key, write.op === 'put' ? write.value : null);
    else for (const key of later.keys()) if (key >= write.from && key < write.to) later.delete(key);
  }
}

/** Applies records to the image for as long as none is missing, and to the later changes from then on. */
class PartialReplay {
  readonly #image = new Memtable();
  #later = new Map<string, Uint8Array | null>();
  /** The record that continues the image; null after a gap. */
  #next: number | null = 1;
  /** Whether the image is a state that the log once had. */
  #isExact = true;
  /** The last record whose effects the checkpoint may include. */
  #covers = 0;

  constructor(checkpoint: readonly LogRecord[] | null) {
    if (checkpoint === null) return;
    const last = checkpoint.at(-1);
    const trailer = last === undefined ? null : readTrailer(last.content);
    for (const { content } of trailer === null ? checkpoint : checkpoint.slice(0, -1))
      this.#image.apply(readGroup(content));
    const isWhole = trailer !== null && last!.sequence === checkpoint.length;
    this.#next = (trailer?.after ?? 0) + 1;
    this.#covers = trailer?.covers ?? 0;
    this.#isExact = isWhole && trailer.after >= trailer.covers;
    if (!isWhole) this.#endImage();
  }

  apply(records: readonly LogRecord[]): void {
    for (const { sequence, content } of records) {
      if (sequence === this.#next) {
        this.#image.apply(readGroup(content));
        this.#isExact = sequence >= this.#covers;
        this.#next++;
      } else {
        this.#endImage();
        applyWrites(this.#later, writesIn(content));
      }
    }
  }

  result(): IntactRecords {
    this.#endImage();
    return { image: this.#isExact ? this.#image.sorted() : new Map(), later: this.#later };
  }

  #endImage(): void {
    if (this.#next !== null && !this.#isExact) this.#later = new Map(this.#image.sorted());
    this.#next = null;
  }
}

/** Copies the values, so that they do not keep whole records in memory. */
function writesIn(content: Uint8Array): StoreOp[] {
  return readGroup(content).writes.map((write) =>
    write.op === 'put' ? { op: 'put', key: write.key, value: content.slice(write.from, write.to) } : write,
  );
}

function recordsIn(bytes: Buffer, saltAt: (offset: number) => number): LogRecord[] {
  const records: LogRecord[] = [];
  for (let at = SECTOR; at < bytes.length;) {
    const found = readRecord(bytes, at, saltAt(at));
    if (found.what === 'record') records.push({ ...found, start: at });
    at = found.what === 'record' ? found.end : at + SECTOR;
  }
  return records;
}

/**
 * Recovers the salt of a file whose header is damaged. The checksum of a record's content is unsalted, so a record can
 * be found without the salt, and its header then reveals the salt. The last record decides, because a value inside a
 * damaged record could imitate an earlier record.
 */
function recoverSalt(bytes: Buffer): number {
  const last = recordsIn(bytes, (at) => saltOf(bytes, at)).at(-1);
  return last === undefined ? 0 : saltOf(bytes, last.start);
}
