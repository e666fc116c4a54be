import { codes, errorFrom, toUtf8 } from '@hypersync/base';
import type { LogPosition } from '@hypersync/kv-model';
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
import { damagedBlob, damagedRoot } from './damage.ts';
import type { Capture, Persistence } from './persistence.ts';

/** How many checkpoints keep their blobs. A mechanism may offer a peer a checkpoint that is older than the latest. */
const RETAINED = 4;
/**
 * A checkpoint that a peer is fetching is kept until the peer has been silent for `PIN_MS`, or `PIN_CHECKPOINTS` newer
 * checkpoints have been written.
 */
const PIN_MS = 30_000;
const PIN_CHECKPOINTS = 1024;

/** The last use of a blob that was found at the start, and that no known checkpoint names. */
const UNKNOWN = -1;

/** The blob whose presence says that the latest checkpoint may be wrong. */
const DOUBT = toUtf8('The members have not confirmed the latest checkpoint.\n');
const DOUBT_HASH = refOf(DOUBT).hash;

/**
 * A node's checkpoints. They are written one at a time, in order, and blobs that no recent checkpoint needs are
 * deleted. The root changes only after all blobs are durable, so a crash at any point leaves a complete checkpoint.
 */
export class CheckpointLog {
  readonly blobs: BlobStore;
  /** Returns the blobs that are being read, and so must stay even if no checkpoint needs them. */
  heldBlobs: () => ReadonlySet<string> = () => new Set();
  /** Returns the blobs of backups that are about to be restored. They stay even if the state is discarded. */
  incomingBlobs: () => ReadonlySet<string> = () => new Set();
  /** For each stored blob, the sequence number of the last checkpoint that needs it. */
  readonly #lastUse = new Map<string, number>();
  /** The blobs that failed a check. They count as absent until they are written again. */
  readonly #damaged = new Set<string>();
  readonly #writing = new Map<string, Promise<void>>();
  /** When a peer last asked for each checkpoint that is being fetched, by the checkpoint's sequence number. */
  readonly #pins = new Map<number, number>();
  #recent: readonly Checkpoint[] = [];
  /** The head and the other blobs of the latest checkpoint, once it has been written or restored. */
  #inUse: ReadonlyMap<string, BlobRef> = new Map();
  /** The content of the head that was last written or read. */
  #head: { readonly hash: string; readonly bytes: Uint8Array } | null = null;
  #sequence = 0;
  /** The sequence number from which all checkpoints keep their blobs, however many follow. */
  #keptFrom = Number.POSITIVE_INFINITY;
  #confirmedHead = '';
  #isDoubted = false;
  #queue: Promise<unknown> = Promise.resolve();
  #backlog = 0;

  private constructor(blobs: BlobStore) {
    this.blobs = blobs;
  }

  static async open(blobs: BlobStore): Promise<CheckpointLog> {
    const log = new CheckpointLog(blobs);
    // Blobs of no known checkpoint stay for now, because they may belong to an interrupted transfer.
    for (const hash of await blobs.list()) log.#lastUse.set(hash, UNKNOWN);
    log.#isDoubted = log.#lastUse.delete(DOUBT_HASH);
    const root = await blobs.readRoot();
    try {
      if (root !== null) log.#recent = [decodeCheckpoint(root)];
    } catch {
      // Decoding works on memory alone, so any error means that the root is malformed.
      damagedRoot(blobs, 'it does not describe a checkpoint');
    }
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

  /** The blobs of the latest checkpoint, by hash. */
  get inUse(): ReadonlyMap<string, BlobRef> {
    return this.#inUse;
  }

  /** Whether no blob at all is stored. */
  get isEmpty(): boolean {
    return this.#lastUse.size === 0;
  }

  get damaged(): ReadonlySet<string> {
    return this.#damaged;
  }

  /** Whether the latest checkpoint may be wrong, as this or an earlier process has recorded with `setDoubted`. */
  get isDoubted(): boolean {
    return this.#isDoubted;
  }

  /** Records durably whether the latest checkpoint may be wrong. */
  async setDoubted(isDoubted: boolean): Promise<void> {
    if (isDoubted === this.#isDoubted) return;
    this.#isDoubted = isDoubted;
    await this.#enqueue(() => (isDoubted ? this.blobs.write(DOUBT_HASH, DOUBT) : this.blobs.remove(DOUBT_HASH)));
  }

  /** Keeps every blob until `confirm`, because the log may continue from any earlier checkpoint. */
  awaitConfirmation(): void {
    this.#keptFrom = UNKNOWN;
  }

  /** Keeps a checkpoint that the members agree on until they agree on a later one, and allows deleting earlier ones. */
  confirm({ head }: Checkpoint): void {
    if ((this.#lastUse.get(head.hash) ?? UNKNOWN) >= this.#keptFrom) this.#confirmedHead = head.hash;
    this.#keptFrom = Math.max(this.#keptFrom, this.#lastUse.get(head.hash) ?? UNKNOWN);
  }

  /** Whether a head is that of the last checkpoint that the members have agreed on. */
  isConfirmed({ hash }: BlobRef): boolean {
    return hash === this.#confirmedHead;
  }

  /** Makes the next start ignore the latest checkpoint, and replay from the one that the mechanism knows. */
  forgetLatest(): Promise<void> {
    return this.#enqueue(async () => {
      await this.blobs.removeRoot();
      this.#recent = [];
    });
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
    position: LogPosition,
    dedup: Uint8Array,
    capture: Capture,
  ): { readonly durable: Promise<Checkpoint>; readonly settled: Promise<void> } {
    const durable = this.#enqueue(async () => {
      const { checkpoint, blobs, bytes } = await this.#store(position, dedup, capture);
      await this.#commit(checkpoint, blobs);
      this.#head = { hash: checkpoint.head.hash, bytes };
      return checkpoint;
    });
    this.#backlog++;
    const settled = this.#enqueue(async () => {
      await durable;
      await capture.settle();
      await this.#collectGarbage(RETAINED);
    }).finally(() => this.#backlog--);
    return { durable, settled };
  }

  /**
   * Stores a checkpoint for peers to fetch, without making it the latest. Its blobs are deleted along with those of the
   * latest checkpoint. `capture.settle` is not called.
   */
  stage(position: LogPosition, dedup: Uint8Array, capture: Capture): Promise<Checkpoint> {
    return this.#enqueue(async () => (await this.#store(position, dedup, capture)).checkpoint);
  }

  /**
   * Makes a checkpoint the latest and loads it into the machine. Returns its encoded deduplication table.
   *
   * @throws HS-2024 if one of its blobs is missing or corrupt. That blob is then among the `damaged`.
   */
  restore(checkpoint: Checkpoint, machine: Persistence): Promise<Uint8Array> {
    return this.#enqueue(async () => {
      const { dedup, meta, blobs } = this.headOf(checkpoint);
      const missing = blobs.filter((ref) => !this.has(ref));
      const [error] = missing.map(({ hash }) => damagedBlob(this.blobs, hash, 0, 'it is missing'));
      if (error !== undefined) throw error;
      await this.#commit(checkpoint, blobs);
      await machine.open(meta, blobs);
      return dedup;
    });
  }

  /** Reads and decodes the head of a checkpoint. */
  headOf({ head }: Checkpoint): Head {
    if (this.#head?.hash !== head.hash) this.#head = { hash: head.hash, bytes: readVerified(this.blobs, head) };
    return decodeHead(this.#head.bytes);
  }

  /** Returns the hashes of the blobs of a checkpoint that are known to be absent. */
  lackingOf(checkpoint: Checkpoint): string[] {
    const refs = this.has(checkpoint.head) ? this.headOf(checkpoint).blobs : [checkpoint.head];
    return refs.filter((ref) => !this.has(ref)).map(({ hash }) => hash);
  }

  has({ hash }: Pick<BlobRef, 'hash'>): boolean {
    return this.#lastUse.has(hash) && !this.#damaged.has(hash);
  }

  /** Stores a blob whose content the caller has verified. It replaces a file that may be corrupt. */
  async add({ hash }: BlobRef, bytes: Uint8Array): Promise<void> {
    if (!this.has({ hash }) || this.#lastUse.get(hash) === UNKNOWN) {
      const writing = this.#writing.get(hash) ?? this.blobs.write(hash, bytes);
      this.#writing.set(hash, writing);
      await writing.finally(() => this.#writing.delete(hash));
      this.#damaged.delete(hash);
    }
    this.#lastUse.set(hash, this.#sequence);
  }

  /** Deletes a blob that no checkpoint names. */
  async removeUnused({ hash }: BlobRef): Promise<void> {
    if (!this.#inUse.has(hash)) await this.#remove(hash);
  }

  markDamaged(hash: string): void {
    this.#damaged.add(hash);
  }

  /** Returns a blob's content as reads see it. If that is wrong, reports the damage and returns null. */
  verify(ref: BlobRef): Uint8Array | null {
    try {
      return readVerified(this.blobs, ref);
    } catch (thrown) {
      if (errorFrom(thrown).code !== codes.storageCorrupt) throw thrown;
      return null;
    }
  }

  /** Whether a restart would find the right content of a blob. */
  async isStoredIntact(ref: BlobRef): Promise<boolean> {
    return (await this.#readStored(ref)) !== null;
  }

  /**
   * Rewrites a damaged blob if its right content is in memory, in a file that is still open, or in a file that an
   * operator has put back.
   */
  async repairLocally(ref: BlobRef): Promise<void> {
    const head = this.#head?.hash === ref.hash ? this.#head.bytes : null;
    const bytes = head ?? this.verify(ref) ?? (await this.#readStored(ref));
    if (bytes !== null) await this.add(ref, bytes);
  }

  /** Deletes the damaged blobs that the latest checkpoint does not need. Do not call it while fetching a checkpoint. */
  removeUnusedDamage(): Promise<void> {
    return this.#enqueue(async () => {
      for (const hash of this.#damaged) if (!this.#inUse.has(hash)) await this.#remove(hash);
    });
  }

  /** Reports the root as damaged unless it names the latest checkpoint. */
  verifyRoot(): Promise<void> {
    return this.#enqueue(async () => {
      const root = await this.blobs.readRoot();
      const { latest } = this;
      if (latest !== null && (root === null || Buffer.compare(root, encodeCheckpoint(latest)) !== 0))
        damagedRoot(this.blobs, root === null ? 'it is missing' : 'it names another checkpoint');
    });
  }

  rewriteRoot(): Promise<void> {
    return this.#enqueue(() =>
      this.latest === null ? this.blobs.removeRoot() : this.blobs.writeRoot(encodeCheckpoint(this.latest)),
    );
  }

  /**
   * Discards all checkpoints durably. Every head is deleted, so that no descriptor can lead back to a discarded state.
   * The other blobs of the latest checkpoint stay, because most of them also belong to the state that will be fetched.
   */
  discard(): Promise<void> {
    return this.#enqueue(async () => {
      const kept = new Set(this.#inUse.keys());
      if (this.latest !== null) kept.delete(this.latest.head.hash);
      for (const hash of this.incomingBlobs()) kept.add(hash);
      for (const hash of this.#lastUse.keys()) if (!kept.has(hash)) await this.#remove(hash);
      await this.blobs.removeRoot();
      this.#recent = [];
      this.#inUse = new Map();
      this.#head = null;
    });
  }

  /** Deletes the blobs that only earlier checkpoints need. Do not call it while fetching a checkpoint. */
  releaseEarlier(): Promise<void> {
    return this.#enqueue(async () => {
      if (this.#inUse.size === 0) return;
      this.#trimRecent(1);
      await this.#collectGarbage(1);
    });
  }

  /** Keeps the checkpoint with this head for a while longer. */
  pin(head: string): void {
    const sequence = this.#lastUse.get(head);
    if (sequence !== undefined) this.#pins.set(sequence, performance.now());
  }

  async #readStored(ref: BlobRef): Promise<Uint8Array | null> {
    const bytes = await this.blobs.readStored(ref);
    return bytes !== null && refOf(bytes).hash === ref.hash ? bytes : null;
  }

  /** Writes the blobs and the head of a checkpoint. `bytes` is the content of the head. */
  async #store(
    { epoch, index }: LogPosition,
    dedup: Uint8Array,
    capture: Capture,
  ): Promise<{ checkpoint: Checkpoint; blobs: readonly BlobRef[]; bytes: Uint8Array }> {
    const blobs = await capture.persist((ref, bytes) => this.add(ref, bytes));
    const bytes = encodeHead({ dedup, meta: capture.meta, blobs });
    const checkpoint = { epoch, index, head: refOf(bytes) };
    await this.add(checkpoint.head, bytes);
    return { checkpoint, blobs, bytes };
  }

  async #commit(checkpoint: Checkpoint, blobs: readonly BlobRef[]): Promise<void> {
    if (!isSameCheckpoint(this.latest, checkpoint)) {
      await this.blobs.writeRoot(encodeCheckpoint(checkpoint));
      this.#recent = [...this.#recent, checkpoint];
      this.#trimRecent(RETAINED);
    }
    this.#sequence++;
    this.#inUse = new Map([checkpoint.head, ...blobs].map((ref) => [ref.hash, ref]));
    for (const hash of this.#inUse.keys()) this.#lastUse.set(hash, this.#sequence);
  }

  /** Lists only the newest checkpoints, and the confirmed one, from which an absent member can decide a dispute. */
  #trimRecent(count: number): void {
    const confirmed = this.#recent.findLastIndex(({ head }) => head.hash === this.#confirmedHead);
    const isExtra = confirmed >= 0 && confirmed < this.#recent.length - count;
    const newest = this.#recent.slice(isExtra ? -Math.min(count, RETAINED - 1) : -count);
    this.#recent = isExtra ? [this.#recent[confirmed]!, ...newest] : newest;
  }

  async #collectGarbage(retained: number): Promise<void> {
    for (const [sequence, at] of this.#pins)
      if (performance.now() - at > PIN_MS || this.#sequence - sequence > PIN_CHECKPOINTS) this.#pins.delete(sequence);
    const oldest = Math.min(this.#sequence - retained + 1, this.#keptFrom, ...this.#pins.keys());
    const held = new Set([...this.heldBlobs(), ...this.incomingBlobs()]);
    for (const [hash, sequence] of this.#lastUse) if (sequence < oldest && !held.has(hash)) await this.#remove(hash);
  }

  async #remove(hash: string): Promise<void> {
    this.#lastUse.delete(hash);
    await this.blobs.remove(hash);
    this.#damaged.delete(hash);
  }

  #enqueue<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(work);
    // The caller gets the error through `result`. The queue only has to continue.
    this.#queue = result.catch(() => {});
    return result;
  }
}
