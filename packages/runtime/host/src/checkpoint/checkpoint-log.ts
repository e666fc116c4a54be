import type { LogPosition } from '@hypersync/network';
import { readVerified, refOf, type BlobRef, type BlobStore } from './blob-store.ts';
import {
  decodeCheckpoint,
  decodeHead,
  encodeCheckpoint,
  encodeHead,
  isSameCheckpoint,
  type Checkpoint,
  type Head,
} from './checkpoint.ts';
import { damagedBlob } from './damage.ts';
import type { Capture, Persistence } from './persistence.ts';

/** The blobs of this many checkpoints are kept, because a mechanism may offer an older one than the latest. */
const RETAINED = 4;
/**
 * A checkpoint that a peer is fetching is kept until it has been silent this long, or this many others have followed.
 */
const PIN_MS = 30_000;
const PIN_CHECKPOINTS = 1024;

/**
 * A node's checkpoints. It writes them one at a time, in order, and deletes the blobs that no recent one needs. The
 * root changes only after all blobs are durable, so a crash at any point leaves a complete checkpoint.
 */
export class CheckpointLog {
  readonly blobs: BlobStore;
  /** For each stored blob, the sequence number of the last checkpoint that needs it. */
  readonly #lastUse = new Map<string, number>();
  /** For the sequence number of each checkpoint that a peer is fetching, when it last asked. */
  readonly #pins = new Map<number, number>();
  #recent: readonly Checkpoint[] = [];
  #sequence = 0;
  #queue: Promise<unknown> = Promise.resolve();
  #backlog = 0;

  private constructor(blobs: BlobStore) {
    this.blobs = blobs;
  }

  static async open(blobs: BlobStore): Promise<CheckpointLog> {
    const log = new CheckpointLog(blobs);
    // Blobs of no known checkpoint stay for now, because they may belong to an interrupted transfer.
    for (const hash of await blobs.list()) log.#lastUse.set(hash, 0);
    const root = await blobs.readRoot();
    if (root !== null) log.#recent = [decodeCheckpoint(root)];
    return log;
  }

  /** The latest durable checkpoint. */
  get latest(): Checkpoint | null {
    return this.#recent.at(-1) ?? null;
  }

  /** The checkpoints that this node can serve, oldest first. */
  get recent(): readonly Checkpoint[] {
    return this.#recent;
  }

  /** The number of checkpoints whose work has not finished. */
  get backlog(): number {
    return this.#backlog;
  }

  /** Resolves when the work queued so far has ended, successfully or not. */
  async idle(): Promise<void> {
    await this.#queue;
  }

  /**
   * Writes a checkpoint. `durable` resolves when a restart would find it, and `settled` when the machine's follow-up
   * work is done as well.
   */
  write(
    { epoch, index }: LogPosition,
    dedup: Uint8Array,
    capture: Capture,
  ): { readonly durable: Promise<Checkpoint>; readonly settled: Promise<void> } {
    const durable = this.#enqueue(async () => {
      const blobs = await capture.persist((ref, bytes) => this.add(ref, bytes));
      const bytes = encodeHead({ dedup, meta: capture.meta, blobs });
      const checkpoint = { epoch, index, head: refOf(bytes) };
      await this.add(checkpoint.head, bytes);
      await this.#commit(checkpoint, blobs);
      return checkpoint;
    });
    this.#backlog++;
    const settled = this.#enqueue(async () => {
      await durable;
      await capture.settle();
      await this.#collectGarbage();
    }).finally(() => this.#backlog--);
    return { durable, settled };
  }

  /**
   * Makes a checkpoint the latest and loads it into the machine. Returns its encoded deduplication table.
   *
   * @throws HS-2024 if one of its blobs is missing.
   */
  restore(checkpoint: Checkpoint, machine: Persistence): Promise<Uint8Array> {
    return this.#enqueue(async () => {
      const { dedup, meta, blobs } = this.headOf(checkpoint);
      const missing = blobs.find((ref) => !this.has(ref));
      if (missing !== undefined) throw damagedBlob(this.blobs, missing.hash, 0, 'it is missing');
      await this.#commit(checkpoint, blobs);
      await machine.open(meta, blobs);
      return dedup;
    });
  }

  headOf({ head }: Checkpoint): Head {
    return decodeHead(readVerified(this.blobs, head));
  }

  has({ hash }: Pick<BlobRef, 'hash'>): boolean {
    return this.#lastUse.has(hash);
  }

  /** Stores a blob whose content the caller has verified. */
  async add(ref: BlobRef, bytes: Uint8Array): Promise<void> {
    if (!this.has(ref)) await this.blobs.write(ref.hash, bytes);
    this.#lastUse.set(ref.hash, this.#sequence);
  }

  /** Keeps the checkpoint with this head for a while longer. */
  pin(head: string): void {
    const sequence = this.#lastUse.get(head);
    if (sequence !== undefined) this.#pins.set(sequence, performance.now());
  }

  async #commit(checkpoint: Checkpoint, blobs: readonly BlobRef[]): Promise<void> {
    if (!isSameCheckpoint(this.latest, checkpoint)) {
      await this.blobs.writeRoot(encodeCheckpoint(checkpoint));
      this.#recent = [...this.#recent, checkpoint].slice(-RETAINED);
    }
    this.#sequence++;
    for (const { hash } of [checkpoint.head, ...blobs]) this.#lastUse.set(hash, this.#sequence);
  }

  async #collectGarbage(): Promise<void> {
    for (const [sequence, at] of this.#pins)
      if (performance.now() - at > PIN_MS || this.#sequence - sequence > PIN_CHECKPOINTS) this.#pins.delete(sequence);
    const oldest = Math.min(this.#sequence - RETAINED + 1, ...this.#pins.keys());
    for (const [hash, sequence] of this.#lastUse) {
      if (sequence >= oldest) continue;
      this.#lastUse.delete(hash);
      await this.blobs.remove(hash);
    }
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(work);
    this.#queue = result.catch(() => {});
    return result;
  }
}
