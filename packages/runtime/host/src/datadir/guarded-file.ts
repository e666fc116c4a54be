import { codes, isHyperSyncError } from '@hypersync/base';
import {
  damageIn,
  FileDamage,
  frame,
  readDurable,
  readHeader,
  RecordScanner,
  repaired,
  writeDurably,
  type OnFinding,
} from '@hypersync/storage';

/** A larger file is checked only against its own checksum, because producing its content would block the node. */
const COMPARED_BYTES = 1024 * 1024;

/** What is wrong with a durable file that has failed its check. */
export const CORRUPT = 'its length or checksum is wrong';
export const MISSING = 'it is missing';
/** The content of a marker file. */
export const MARKER = Uint8Array.of(1);

/**
 * Reads a durable file that the node can do without. Returns its content, or else `CORRUPT` or `MISSING`.
 *
 * @throws HS-2027 if it cannot be read.
 */
export async function readExpendable(path: string, maxBytes: number): Promise<Uint8Array | string> {
  try {
    return (await readDurable(path, maxBytes)) ?? MISSING;
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    if (thrown.code === codes.storageCorrupt || thrown.details['system'] === 'EFBIG') return CORRUPT;
    throw thrown;
  }
}

/** A durable file (see storage/durable-file.ts) whose content the node can produce again from its memory. */
export class GuardedFile {
  readonly path: string;
  /** Null while the file is being written, and if it need not exist. */
  #content: (() => Uint8Array) | null = null;
  /** The checksum of that content's record, once a scrub has needed it. */
  #checksum: number | null = null;
  #writing: Promise<unknown> = Promise.resolve();

  constructor(path: string) {
    this.path = path;
  }

  /** Notes what the file holds already. */
  holds(content: () => Uint8Array): void {
    this.#content = content;
    this.#checksum = null;
  }

  /**
   * Replaces the file durably, after any repair in progress. Calls must not overlap.
   *
   * @param reproduce Returns the bytes again, so that large ones need not be kept.
   * @throws HS-2027 on an I/O error.
   */
  async write(bytes: Uint8Array, reproduce = (): Uint8Array => bytes, replace = writeDurably): Promise<void> {
    this.#content = null;
    await this.#enqueue(() => replace(this.path, bytes));
    this.holds(reproduce);
  }

  /** Stops guarding the file, so that it can be deleted once this has resolved. */
  async release(): Promise<void> {
    this.#content = null;
    await this.#writing;
  }

  async *scrub(onFinding: OnFinding): AsyncGenerator<number, void> {
    const content = this.#content;
    if (content === null) return;
    const damage = yield* damageIn(this.#scan(content));
    if (damage === null || content !== this.#content) return;
    const repair = this.#enqueue(() => writeDurably(this.path, content()));
    onFinding(await repaired(damage, repair));
  }

  #enqueue(write: () => Promise<void>): Promise<void> {
    const written = this.#writing.then(write);
    this.#writing = written.catch(() => {});
    return written;
  }

  async *#scan(content: () => Uint8Array): AsyncGenerator<number> {
    await using file = await RecordScanner.open(this.path);
    const { checksum } = yield* file.next(0, 0);
    if (content !== this.#content) return;
    if (file.offset !== file.size) throw new FileDamage(this.path, CORRUPT);
    if (file.size > COMPARED_BYTES) return;
    this.#checksum ??= readHeader(frame(content(), { sequence: 0, salt: 0 }, Buffer.alloc(0)), 0)!.checksum;
    if (checksum !== this.#checksum) throw new FileDamage(this.path, 'it is not what the node last wrote');
  }
}
