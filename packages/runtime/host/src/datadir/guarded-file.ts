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

/** The result of reading a file that may be missing or corrupt. */
export type FileReading<Content> =
  | { readonly kind: 'intact'; readonly content: Content }
  | { readonly kind: FileProblem };

type FileProblem = 'missing' | 'corrupt';

/** The words with which a finding describes each problem. */
export const FILE_PROBLEMS: Readonly<Record<FileProblem, string>> = {
  missing: 'it is missing',
  corrupt: 'its length or checksum is wrong',
};

/** Returns why a file in this condition was written again. An intact file is rewritten only if it is outdated. */
export function rewriteReason(condition: 'intact' | FileProblem): string {
  return condition === 'intact' ? 'it is outdated' : FILE_PROBLEMS[condition];
}

/** The content of a marker file. */
export const MARKER = Uint8Array.of(1);

/**
 * Reads a durable file that the node can do without.
 *
 * @throws HS-2027 if it cannot be read.
 */
export async function readExpendable(path: string, maxBytes: number): Promise<FileReading<Uint8Array>> {
  try {
    const content = await readDurable(path, maxBytes);
    return content === null ? { kind: 'missing' } : { kind: 'intact', content };
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    if (thrown.code === codes.storageCorrupt || thrown.details['system'] === 'EFBIG') return { kind: 'corrupt' };
    throw thrown;
  }
}

/** A durable file (see storage/durable-file.ts) whose content the node can produce again from its memory. */
export class GuardedFile {
  readonly path: string;
  /** Produces the file's content. It is null while the file is being written, and if the file need not exist. */
  #content: (() => Uint8Array) | null = null;
  /** The checksum of that content's record, once a scrub has needed it. */
  #checksum: number | null = null;
  #writing: Promise<unknown> = Promise.resolve();

  constructor(path: string) {
    this.path = path;
  }

  /** Starts to guard a file that already has this content. */
  holds(content: () => Uint8Array): void {
    this.#content = content;
    this.#checksum = null;
  }

  /**
   * Replaces the file durably, after any repair in progress. Calls must not overlap.
   *
   * @param reproduce Returns the bytes again, so that a large content need not stay in memory.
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
    // The caller gets the error through `written`. The next write only needs to wait for this one.
    this.#writing = written.catch(() => {});
    return written;
  }

  async *#scan(content: () => Uint8Array): AsyncGenerator<number> {
    await using file = await RecordScanner.open(this.path);
    const { checksum } = yield* file.next(0, 0);
    if (content !== this.#content) return;
    if (file.offset !== file.size) throw new FileDamage(this.path, FILE_PROBLEMS.corrupt);
    if (file.size > COMPARED_BYTES) return;
    this.#checksum ??= readHeader(frame(content(), { sequence: 0, salt: 0 }, Buffer.alloc(0)), 0)!.checksum;
    if (checksum !== this.#checksum) throw new FileDamage(this.path, 'it is not what the node last wrote');
  }
}
