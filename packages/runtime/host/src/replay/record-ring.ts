import { partOf, partsIn, type RecordFiles, type RecordPart } from './record-files.ts';

/** A full recording consists of about this many files, which are evicted one at a time. */
const PARTS = 8;

export interface RingOptions {
  readonly files: RecordFiles;
  readonly directory: string;
  readonly maxBytes: number;
  /** The header that starts each file. */
  readonly head: Uint8Array;
}

interface SizedPart extends RecordPart {
  bytes: number;
}

/**
 * A size-bounded ring of recording files. It evicts the oldest first, but keeps the first file of the current
 * run.
 */
export class RecordRing {
  readonly #options: RingOptions;
  readonly #older: SizedPart[];
  #newest: SizedPart;

  private constructor(options: RingOptions, older: SizedPart[], newest: SizedPart) {
    this.#options = options;
    this.#older = older;
    this.#newest = newest;
  }

  /** Starts a new run next to the files of earlier ones. */
  static async open(options: RingOptions): Promise<RecordRing> {
    const { files, directory } = options;
    await files.makeFolder(directory);
    const there = await partsIn(files, directory);
    const older = await Promise.all(there.map(async (part) => ({ ...part, bytes: await files.size(part.path) })));
    return new RecordRing(options, older, newPart(options, (there.at(-1)?.run ?? 0) + 1, 1));
  }

  get maxBytes(): number {
    return this.#options.maxBytes;
  }

  async append(chunk: Uint8Array): Promise<void> {
    const { files, maxBytes, head } = this.#options;
    const full = this.#newest.bytes > 0 && this.#newest.bytes + chunk.length > maxBytes / PARTS;
    if (full) {
      this.#older.push(this.#newest);
      this.#newest = newPart(this.#options, this.#newest.run, this.#newest.part + 1);
    }
    await this.#evict(head.length + chunk.length);
    if (this.#newest.bytes === 0) await this.#write(files, head);
    await this.#write(files, chunk);
  }

  async #write(files: RecordFiles, bytes: Uint8Array): Promise<void> {
    await files.append(this.#newest.path, bytes);
    this.#newest.bytes += bytes.length;
  }

  async #evict(wanted: number): Promise<void> {
    const { run } = this.#newest;
    const left = (): number => this.#older.reduce((rest, { bytes }) => rest - bytes, this.#options.maxBytes);
    while (left() - this.#newest.bytes < wanted) {
      const oldest = this.#older.findIndex((part) => part.run !== run || part.part !== 1);
      if (oldest < 0) return;
      for (const { path } of this.#older.splice(oldest, 1)) await this.#options.files.remove(path);
    }
  }
}

const newPart = ({ directory }: RingOptions, run: number, part: number): SizedPart => ({
  ...partOf(directory, run, part),
  bytes: 0,
});
