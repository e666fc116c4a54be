import { join } from 'node:path';
import { cannotWrite, codes, HyperSyncError } from '@hypersync/base';
import { checksumOf, decodeEntry, encodeEntry, ENTRY_BYTES, isIntact, supersedes } from './key-entry.ts';
import type { DataKey, KeyEntry } from './key-entry.ts';
import { KeyFile } from './key-file.ts';
import { isBehind, readTally, writeTally, type Tally } from './key-tally.ts';

/** Members compare their tables in this many buckets. A key's bucket is the first byte of its ID. */
export const BUCKETS = 256;
/** The slots that one call of `scrub` compares with the file. */
const SCRUB_SLOTS = 8192;

/** One member's data keys and tombstones. It holds only what is durable in its file. */
export class KeyTable {
  /** The path of the file that shows whether the key file has lost entries. */
  readonly tallyPath: string;
  readonly #file: KeyFile;
  #slots: Buffer;
  #length: number;
  readonly #freeSlots: number[] = [];
  readonly #slotById = new Map<string, number>();
  readonly #slotsBySubject = new Map<string, readonly number[]>();
  /** The end of retention of each key that has one, by slot. */
  readonly #expiries = new Map<number, number>();
  readonly #digests = new BigUint64Array(BUCKETS);
  #erasureDigest = 0n;
  #liveKeys = 0;
  #updatedAt = 0n;
  #isComplete: boolean;
  #hasLostEntries: boolean;
  #isClosed = false;
  #nextScrubbed = 0;
  #lastWrite: Promise<unknown> = Promise.resolve();

  private constructor(file: KeyFile, slots: Buffer, isComplete: boolean, tallyPath: string, tally: Tally | null) {
    this.tallyPath = tallyPath;
    this.#file = file;
    this.#slots = slots;
    this.#length = slots.length / ENTRY_BYTES;
    for (let slot = 0; slot < this.#length; slot++) {
      if (isIntact(this.#bytesAt(slot))) this.#index(slot);
      else this.#freeSlots.push(slot);
    }
    this.#hasLostEntries = tally !== null && isBehind(this.#tally, tally);
    const hasDamagedSlots = this.#freeSlots.some((slot) => this.#bytesAt(slot).some((byte) => byte !== 0));
    this.#isComplete = isComplete && !hasDamagedSlots && !this.#hasLostEntries;
  }

  /**
   * Opens the table in a directory. Damaged entries are wiped, and the table is then incomplete.
   *
   * @throws HS-2663 if the file is unusable.
   */
  static async open(directory: string): Promise<KeyTable> {
    const tallyPath = join(directory, 'tally');
    const tally = await readTally(tallyPath);
    const { file, slots, isComplete } = await KeyFile.open(directory, tally !== null && tally.entries > 0);
    const table = new KeyTable(file, slots, isComplete, tallyPath, tally);
    if (isComplete && !table.#isComplete) await file.setComplete(false);
    if (table.#freeSlots.length > 0)
      await file.write(new Map(table.#freeSlots.map((slot) => [slot, table.#bytesAt(slot).fill(0)])));
    if (tally === null) await table.#saveTally();
    return table;
  }

  /** False from the creation or damage of the file until it has been filled from the other members. */
  get isComplete(): boolean {
    return this.#isComplete;
  }

  /** Whether the file lacks entries that it once had, and has not been filled from the other members since. */
  get hasLostEntries(): boolean {
    return this.#hasLostEntries;
  }

  get path(): string {
    return this.#file.path;
  }

  get counts(): { readonly live: number; readonly destroyed: number } {
    return { live: this.#liveKeys, destroyed: this.#slotById.size - this.#liveKeys };
  }

  /** For each bucket, the XOR of the checksums of its entries. */
  get digests(): readonly bigint[] {
    return [...this.#digests];
  }

  /** The XOR of the checksums of the tombstones, in hex. */
  get erasureDigest(): string {
    return this.#erasureDigest.toString(16);
  }

  /** The ID of any one key or tombstone; null if there is none. */
  get sampleKeyId(): string | null {
    return this.#slotById.keys().next().value ?? null;
  }

  /** The number of keys and tombstones. It never decreases. */
  get size(): number {
    return this.#slotById.size;
  }

  has(id: string): boolean {
    return this.#slotById.has(id);
  }

  get(id: string): KeyEntry | undefined {
    const slot = this.#slotById.get(id);
    return slot === undefined ? undefined : this.#entryAt(slot);
  }

  /** Returns the live keys of a subject, ordered by ID. */
  keysOf(subjectHash: string): readonly DataKey[] {
    const keys = (this.#slotsBySubject.get(subjectHash) ?? []).map((slot) => this.#entryAt(slot) as DataKey);
    return keys.sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  entriesIn(bucket: number): readonly KeyEntry[] {
    const entries: KeyEntry[] = [];
    for (let slot = 0, at = 0; slot < this.#length; slot++, at += ENTRY_BYTES)
      if (this.#slots[at] !== 0 && this.#slots[at + 1] === bucket) entries.push(this.#entryAt(slot));
    return entries;
  }

  /** Returns the subjects that have a key whose retention ends by `now`. */
  expiredSubjects(now: number): ReadonlySet<string> {
    const subjects = new Set<string>();
    for (const [slot, expiresAt] of this.#expiries)
      if (expiresAt <= now) subjects.add((this.#entryAt(slot) as DataKey).subjectHash);
    return subjects;
  }

  /** Durably stores the entries that are new or supersede known ones, and returns whether there were any. */
  merge(entries: readonly KeyEntry[]): Promise<boolean> {
    if (!entries.some((entry) => this.#isNewer(entry))) return Promise.resolve(false);
    return this.#enqueueWrite(async () => {
      const newer = new Map<string, KeyEntry>();
      for (const entry of entries) if (this.#isNewer(entry, newer.get(entry.id))) newer.set(entry.id, entry);
      const writes = new Map<number, Buffer>();
      for (const [id, entry] of newer) writes.set(this.#slotById.get(id) ?? this.#allocate(), encodeEntry(entry));
      await this.#file.write(writes).catch((error: unknown) => {
        // A failed write may have left a key in its slot, so the next entry must overwrite it.
        this.#freeSlots.push(...[...writes.keys()].filter((slot) => this.#bytesAt(slot)[0] === 0));
        throw error;
      });
      for (const [slot, bytes] of writes) this.#replace(slot, bytes);
      await this.#saveTally();
      return true;
    });
  }

  async markComplete(): Promise<void> {
    await this.#enqueueWrite(async () => {
      this.#hasLostEntries = false;
      await this.#saveTally();
      await this.#file.setComplete(true);
      this.#isComplete = true;
    });
  }

  /** Keeps this member from counting toward a majority until its table has been filled from the other members again. */
  async markIncomplete(): Promise<void> {
    await this.#enqueueWrite(async () => {
      this.#isComplete = false;
      await this.#file.setComplete(false);
    });
  }

  /** Overwrites every entry, in the file and in memory. The table is then like that of a new member. */
  clear(): Promise<void> {
    return this.#enqueueWrite(async () => {
      if (this.size === 0) return;
      this.#isComplete = false;
      await this.#file.setComplete(false);
      const zeros = Buffer.alloc(ENTRY_BYTES);
      await this.#file.write(new Map(Array.from({ length: this.#length }, (_, slot) => [slot, zeros])));
      this.#slots.fill(0);
      this.#length = 0;
      this.#freeSlots.length = 0;
      for (const index of [this.#slotById, this.#slotsBySubject, this.#expiries]) index.clear();
      this.#digests.fill(0n);
      this.#erasureDigest = 0n;
      this.#liveKeys = 0;
      this.#updatedAt = 0n;
      this.#hasLostEntries = false;
      await this.#saveTally();
      await this.#file.rewrite(false, Buffer.alloc(0));
    });
  }

  /** Compares the next part of the file with memory. If it differs, rewrites the file and returns true. */
  scrub(): Promise<boolean> {
    return this.#enqueueWrite(async () => {
      const slots = this.#slots.subarray(0, this.#length * ENTRY_BYTES);
      const first = this.#nextScrubbed < this.#length ? this.#nextScrubbed : 0;
      this.#nextScrubbed = first + SCRUB_SLOTS;
      const part = slots.subarray(first * ENTRY_BYTES, this.#nextScrubbed * ENTRY_BYTES);
      if (await this.#file.matches(this.#isComplete, first, part)) return false;
      await this.#file.rewrite(this.#isComplete, slots);
      await this.#saveTally();
      return true;
    });
  }

  async close(): Promise<void> {
    await this.#lastWrite;
    if (this.#isClosed) return;
    this.#isClosed = true;
    await this.#file.close();
    this.#slots.fill(0);
  }

  get #tally(): Tally {
    return { entries: this.#slotById.size, destroyed: this.counts.destroyed, updatedAt: this.#updatedAt };
  }

  /**
   * Writes the tally. After a loss of entries, the old tally is kept until the table is complete, so that a restart
   * still detects the loss.
   */
  async #saveTally(): Promise<void> {
    if (this.#hasLostEntries) return;
    await writeTally(this.tallyPath, this.#tally).catch((cause: unknown) => {
      throw cannotWrite(this.tallyPath, cause);
    });
  }

  #isNewer(entry: KeyEntry, known = this.get(entry.id)): boolean {
    return known === undefined || supersedes(entry, known);
  }

  #enqueueWrite<T>(write: () => Promise<T>): Promise<T> {
    const done = this.#lastWrite.then(() => (this.#isClosed ? Promise.reject(closedError(this.path)) : write()));
    // The caller gets the error through `done`. The queue only needs to know that the write has ended.
    this.#lastWrite = done.catch(() => {});
    return done;
  }

  #allocate(): number {
    const free = this.#freeSlots.pop();
    if (free !== undefined) return free;
    if (this.#slots.length === this.#length * ENTRY_BYTES) {
      const old = this.#slots;
      this.#slots = Buffer.concat([old], old.length + ENTRY_BYTES * (1024 + (this.#length >> 2)));
      old.fill(0);
    }
    return this.#length++;
  }

  #replace(slot: number, bytes: Buffer): void {
    if (this.#bytesAt(slot)[0] !== 0) this.#unindex(slot);
    this.#bytesAt(slot).set(bytes);
    this.#index(slot);
  }

  #index(slot: number): void {
    const entry = this.#entryAt(slot);
    this.#toggleDigest(slot);
    this.#slotById.set(entry.id, slot);
    if (entry.state === 'destroyed') {
      this.#erasureDigest ^= checksumOf(this.#bytesAt(slot));
      return;
    }
    this.#liveKeys++;
    this.#updatedAt += BigInt(entry.updatedAt);
    this.#slotsBySubject.set(entry.subjectHash, (this.#slotsBySubject.get(entry.subjectHash) ?? []).concat(slot));
    if (entry.expiresAt !== null) this.#expiries.set(slot, entry.expiresAt);
  }

  /** Removes a slot from the indexes. The slot holds a live key, because a tombstone is never replaced. */
  #unindex(slot: number): void {
    const { subjectHash, updatedAt } = this.#entryAt(slot) as DataKey;
    this.#toggleDigest(slot);
    this.#liveKeys--;
    this.#updatedAt -= BigInt(updatedAt);
    this.#expiries.delete(slot);
    const others = this.#slotsBySubject.get(subjectHash)!.filter((other) => other !== slot);
    if (others.length > 0) this.#slotsBySubject.set(subjectHash, others);
    else this.#slotsBySubject.delete(subjectHash);
  }

  #toggleDigest(slot: number): void {
    const bytes = this.#bytesAt(slot);
    this.#digests[bytes[1]!]! ^= checksumOf(bytes);
  }

  #bytesAt(slot: number): Buffer {
    return this.#slots.subarray(slot * ENTRY_BYTES, (slot + 1) * ENTRY_BYTES);
  }

  #entryAt(slot: number): KeyEntry {
    // `close` wipes the slots, and a request that is still in flight must not take the zeros for a key.
    if (this.#isClosed) throw closedError(this.path);
    return decodeEntry(this.#bytesAt(slot));
  }
}

const closedError = (path: string): HyperSyncError =>
  new HyperSyncError(codes.dataKeysUnavailable, `The key file ${path} has been closed.`);
