import { codes, HyperSyncError } from '@hypersync/base';
import { decodeCheckpoint, DirectoryBlobs } from '@hypersync/state';
import { replaceDurably, type OnFinding } from '@hypersync/storage';
import { FILE_PROBLEMS, GuardedFile, readExpendable } from './guarded-file.ts';

const BYTES = 16;

/**
 * The file `checkpointed`, which says how long the write-ahead log was when the latest checkpoint was written: the
 * epoch and the number of records, as little-endian float64 values. A mechanism with a shorter log would number new
 * decisions like those that the state already includes, and they would be skipped.
 */
export class CheckpointMark {
  readonly file: GuardedFile;
  #epoch = 0;
  #records = 0;

  private constructor(path: string) {
    this.file = new GuardedFile(path);
  }

  static async open(path: string, onRepair: OnFinding): Promise<CheckpointMark> {
    const mark = new CheckpointMark(path);
    const stored = await readExpendable(path, BYTES);
    if (stored.kind === 'missing') return mark;
    if (stored.kind !== 'intact' || stored.content.length !== BYTES) {
      await mark.set(0, 0);
      onRepair({ file: path, problem: FILE_PROBLEMS.corrupt, isRepaired: true });
      return mark;
    }
    mark.#epoch = Buffer.from(stored.content).readDoubleLE(0);
    mark.#records = Buffer.from(stored.content).readDoubleLE(8);
    mark.file.holds(() => stored.content);
    return mark;
  }

  /** The epoch of the latest checkpoint; 0 if none is known. */
  get epoch(): number {
    return this.#epoch;
  }

  /** @throws HS-2024 if the log of this epoch was longer at the latest checkpoint. */
  check(epoch: number, records: number, directory: string): void {
    if (epoch !== this.#epoch || records >= this.#records) return;
    const message = `The write-ahead log in ${directory} is behind the checkpoint in state/: it ends after record ${records}, but had ${this.#records} records then.`;
    throw new HyperSyncError(codes.storageCorrupt, message);
  }

  /** @throws HS-2027 on an I/O error. */
  set(epoch: number, records: number): Promise<void> {
    this.#epoch = epoch;
    this.#records = records;
    const bytes = Buffer.alloc(BYTES);
    bytes.writeDoubleLE(epoch, 0);
    bytes.writeDoubleLE(records, 8);
    return this.file.write(bytes, () => bytes, replaceDurably);
  }
}

/** The blobs of a data directory. It calls `mark` with the epoch of each checkpoint that becomes the latest. */
export class MarkedBlobs extends DirectoryBlobs {
  readonly #mark: (epoch: number) => Promise<void>;

  constructor(directory: string, mark: (epoch: number) => Promise<void>) {
    super(directory);
    this.#mark = mark;
  }

  /**
   * Writes the root and the mark in parallel. The mark counts only durable records, so it stays correct if a crash
   * interrupts either write.
   */
  override async writeRoot(root: Uint8Array): Promise<void> {
    const writes = [super.writeRoot(root), this.#mark(decodeCheckpoint(root).epoch)];
    await Promise.allSettled(writes);
    await Promise.all(writes);
  }
}
