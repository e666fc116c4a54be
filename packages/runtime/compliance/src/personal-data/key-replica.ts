/**
 * @file Replicates data keys between members, outside the replicated log. A request is one byte for its type, followed
 * by its fields:
 *
 * - `EXCHANGE`, a subject hash and entries. The receiver stores the entries. It answers with its clock, its live keys
 *   of that subject, and its tombstones for the entries.
 * - `DIGESTS`. The receiver answers with the digest of each bucket.
 * - `BUCKET` and a bucket number. The receiver answers with the entries in it.
 */
import { codes, errorFrom, HyperSyncError, type Clock } from '@hypersync/base';
import { decodeEntries, encodeEntries, supersedes, type DataKey, type KeyEntry } from './key-entry.ts';
import { BUCKETS, type KeyTable } from './key-table.ts';

const [EXCHANGE, DIGESTS, BUCKET] = [1, 2, 3];
const SUBJECT_END = 17;
const TIME_BYTES = 6;
/** A hash that matches no subject, for an exchange that only carries entries or tests whether a member is ready. */
const NO_SUBJECT = '0'.repeat(32);

/** The cluster's members and authenticated calls to them. */
export interface Members {
  readonly self: string;
  /** Returns the IDs of all current members, including this one. */
  ids(): readonly string[];
  /** Sends a request to the member's `KeyReplica.answer`. It rejects if the member fails or does not answer in time. */
  call(member: string, request: Uint8Array): Promise<Uint8Array>;
}

/** The keys of one subject, which a majority of the members hold durably. */
export interface SubjectKeys {
  readonly keys: readonly DataKey[];
  /** The earliest clock among the members that answered, so that one fast clock cannot end a retention period. */
  readonly now: number;
  /** The members that have not confirmed. */
  readonly unconfirmed: readonly string[];
}

interface Reply {
  readonly member: string;
  readonly now: number;
  readonly entries: readonly KeyEntry[];
}

/**
 * One member's part in the replication of keys. Every use of a key asks a majority, and so sees each erasure that has
 * completed. Members that missed a change catch up by comparing digests.
 */
export class KeyReplica {
  readonly #table: KeyTable;
  readonly #members: Members;
  readonly #clock: Clock;
  /**
   * The synchronization that requests wait for while the table is incomplete. They share it, so that the keys are
   * copied only once.
   */
  #completing: Promise<unknown> | undefined;

  constructor(table: KeyTable, members: Members, clock: Clock) {
    this.#table = table;
    this.#members = members;
    this.#clock = clock;
  }

  /**
   * Stores `changes`, and exchanges the subject's keys with the other members until a round brings nothing new.
   *
   * @param waitFor With `all`, it waits for every member that answers in time, though a majority suffices.
   * @throws HS-2662 without a majority. The changes may still spread later.
   */
  async settle(subjectHash: string, changes: readonly KeyEntry[], waitFor: 'majority' | 'all'): Promise<SubjectKeys> {
    await this.#table.merge(changes);
    const ids = new Set(changes.map(({ id }) => id));
    for (;;) {
      const keys = this.#table.keysOf(subjectHash);
      for (const { id } of keys) ids.add(id);
      const sent = [...ids].map((id) => this.#table.get(id)!);
      const members = this.#members.ids().join();
      const exchange = (member: string): Promise<Reply> => this.#exchange(member, subjectHash, sent);
      const { replies, unconfirmed } = await this.#askMembers(exchange, waitFor);
      const received = replies.flatMap(({ entries }) => entries);
      await this.#table.merge(received);
      for (const { id } of received) ids.add(id);
      const known = [...ids].map((id) => this.#table.get(id)!);
      if (encodeEntries(known).equals(encodeEntries(sent)) && members === this.#members.ids().join())
        return { keys, now: earliestClock(replies), unconfirmed };
    }
  }

  /**
   * Stores entries of any subjects on every member that answers, and returns the members that did not.
   *
   * @throws HS-2662 without a majority.
   */
  async spread(entries: readonly KeyEntry[]): Promise<readonly string[]> {
    return (await this.settle(NO_SUBJECT, entries, 'all')).unconfirmed;
  }

  /**
   * Copies what this member lacks from a majority, so that it knows every change that has completed. Returns the
   * earliest clock among them.
   *
   * @throws HS-2662 without a majority.
   */
  async catchUp(): Promise<number> {
    const pull = async (member: string): Promise<Reply> => {
      const reply = await this.#exchange(member, NO_SUBJECT, []);
      if (member !== this.#members.self) await this.copyFrom(member);
      return reply;
    };
    return earliestClock((await this.#askMembers(pull, 'majority')).replies);
  }

  /** Rejects with the reason unless the member counts toward a majority. */
  async probe(member: string): Promise<void> {
    await this.#exchange(member, NO_SUBJECT, []);
  }

  /** Whether another member has any key or tombstone. */
  async hasEntries(member: string): Promise<boolean> {
    return (await this.#members.call(member, Uint8Array.of(DIGESTS))).some((byte) => byte !== 0);
  }

  /** Copies the entries that this member lacks from another member. */
  async copyFrom(member: string): Promise<void> {
    for await (const { entries } of this.#differingBuckets(member)) await this.#table.merge(entries);
  }

  /** Sends another member what it lacks. */
  async copyTo(member: string): Promise<void> {
    for await (const { bucket, entries } of this.#differingBuckets(member)) {
      const theirs = new Map(entries.map((entry) => [entry.id, entry]));
      const lacking = this.#table.entriesIn(bucket).filter((entry) => {
        const known = theirs.get(entry.id);
        return known === undefined || supersedes(entry, known);
      });
      if (lacking.length > 0) await this.#exchange(member, NO_SUBJECT, lacking);
    }
  }

  /** Handles a request of another member. */
  async answer(bytes: Uint8Array): Promise<Uint8Array> {
    const request = Buffer.from(bytes);
    if (request[0] === BUCKET) return encodeEntries(this.#table.entriesIn(request.readUInt8(1)));
    if (request[0] === DIGESTS) return encodeDigests(this.#table.digests);
    if (request[0] !== EXCHANGE || request.length < SUBJECT_END) throw new RangeError('The request is malformed.');
    const received = decodeEntries(request.subarray(SUBJECT_END));
    await this.#table.merge(received);
    // A member that has lost its file may have confirmed keys and erasures before. It must not count toward a majority
    // until it has copied them again.
    if (!this.#table.isComplete) await this.#complete();
    const destroyed = received.map(({ id }) => this.#table.get(id)!).filter(({ state }) => state === 'destroyed');
    const now = Buffer.alloc(TIME_BYTES);
    now.writeUIntBE(this.#clock.now(), 0, TIME_BYTES);
    const keys = this.#table.keysOf(request.toString('hex', 1, SUBJECT_END));
    return Buffer.concat([now, encodeEntries([...keys, ...destroyed])]);
  }

  /**
   * Copies what this member lacks from all other members, and returns the members from which it could not copy. A new
   * table is complete once it has been compared with enough members to include at least one member of every majority.
   *
   * @throws HS-2663 if this is the only member and it has lost keys.
   */
  async synchronize(): Promise<readonly string[]> {
    const { self } = this.#members;
    const others = this.#members.ids().filter((member) => member !== self);
    this.#requireRecoverable();
    const failed: string[] = [];
    for (const member of others) {
      // Whatever has failed, the member is reported as unsynchronized, and the next round of maintenance tries again.
      await this.copyFrom(member).catch(() => failed.push(member));
    }
    const needed = Math.min(others.length, Math.ceil((others.length + 1) / 2));
    if (!this.#table.isComplete && others.length - failed.length >= needed) await this.#table.markComplete();
    return failed;
  }

  /**
   * Copies the keys now, because a request can arrive before the next round of maintenance.
   *
   * @throws HS-2662 if too few members answer, and HS-2663 if this is the only member and it has lost keys.
   */
  async #complete(): Promise<void> {
    this.#completing ??= this.synchronize().finally(() => (this.#completing = undefined));
    await this.#completing;
    if (!this.#table.isComplete)
      throw new HyperSyncError(codes.dataKeysUnavailable, 'It is still copying the keys from the other members.');
  }

  /**
   * Throws if the only member has lost keys. It would otherwise answer that the data of their subjects does not exist.
   */
  #requireRecoverable(): void {
    const { hasLostEntries, path, tallyPath } = this.#table;
    if (!hasLostEntries || this.#members.ids().length > 1) return;
    const steps = `Stop the node and put an up-to-date copy back. Otherwise delete ${tallyPath}, run hypersync personal-data keys restore if you have a key backup, and repeat recent erasures.`;
    throw new HyperSyncError(codes.keyFileUnusable, `${path} has lost entries, and no other member has them. ${steps}`);
  }

  /** Yields the entries of another member in each bucket whose digest differs. */
  async *#differingBuckets(member: string): AsyncGenerator<{ bucket: number; entries: readonly KeyEntry[] }> {
    const theirs = Buffer.from(await this.#members.call(member, Uint8Array.of(DIGESTS)));
    for (const [bucket, digest] of this.#table.digests.entries()) {
      if (theirs.readBigUInt64BE(8 * bucket) === digest) continue;
      const entries = await this.#members.call(member, Uint8Array.of(BUCKET, bucket));
      yield { bucket, entries: decodeEntries(Buffer.from(entries)) };
    }
  }

  async #exchange(member: string, subjectHash: string, entries: readonly KeyEntry[]): Promise<Reply> {
    const request = Buffer.concat([Uint8Array.of(EXCHANGE), Buffer.from(subjectHash, 'hex'), encodeEntries(entries)]);
    const answer = member === this.#members.self ? this.answer(request) : this.#members.call(member, request);
    return decodeReply(member, Buffer.from(await answer));
  }

  async #askMembers(request: (member: string) => Promise<Reply>, waitFor: 'majority' | 'all') {
    const members = this.#members.ids();
    const majority = majorityOf(members.length);
    const replies: Reply[] = [];
    const problems: string[] = [];
    const enough = Promise.withResolvers<void>();
    const ask = async (member: string): Promise<void> => {
      try {
        replies.push(await request(member));
        if (waitFor === 'majority' && replies.length >= majority) enough.resolve();
      } catch (thrown) {
        problems.push(`Node "${member}": ${errorFrom(thrown).message}`);
      }
    };
    await Promise.race([enough.promise, Promise.all(members.map(ask))]);
    if (replies.length < majority) {
      const message = `The data keys need ${majority} of ${members.length} members, but ${replies.length} answered.`;
      throw new HyperSyncError(codes.dataKeysUnavailable, [message, ...problems.sort()].join(' '));
    }
    const unconfirmed = members.filter((id) => !replies.some(({ member }) => member === id));
    return { replies: [...replies], unconfirmed };
  }
}

export const majorityOf = (members: number): number => Math.floor(members / 2) + 1;

const earliestClock = (replies: readonly Reply[]): number => Math.min(...replies.map(({ now }) => now));

function decodeReply(member: string, bytes: Buffer): Reply {
  return { member, now: bytes.readUIntBE(0, TIME_BYTES), entries: decodeEntries(bytes.subarray(TIME_BYTES)) };
}

function encodeDigests(digests: readonly bigint[]): Buffer {
  const bytes = Buffer.alloc(8 * BUCKETS);
  for (const [bucket, digest] of digests.entries()) bytes.writeBigUInt64BE(digest, 8 * bucket);
  return bytes;
}
