/**
 * @file The claims on locks, from feature version 3 on. The keys of a lock decide whose turn it is, and the lock's
 * claim records who may still be acting. Deletes, revocations and restores leave a claim alone, because a holder that
 * is paused or cut off does not learn of them.
 */
import { LIMITS } from '@hypersync/base';
import type { AbiReader, AbiWriter } from '@hypersync/interface';
import { rangeContains, type ClaimRequest, type ClaimResult, type LeaseActor } from '@hypersync/kv-model';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { isVisibleTo, type LeaseTerm } from './lease-term.ts';
import { bytesOfKey, keyOf, type Key } from '../model/record.ts';
import { Refusal } from '../model/refusal.ts';

/** The total length of the holders' keys, which every checkpoint contains. */
const MAX_KEY_BYTES = 16 * 1024 * 1024;

/** A claim on a lock. It copies the term of the holder's lease at the last renewal, so one vote expires both. */
export interface Claim extends LeaseTerm {
  readonly key: Key;
}

/** The claims of all locks. Each lock and each lease ID has at most one claim. */
export class LockClaims {
  /** The revision of the last exact restore, or 0. */
  restoredAt = 0;
  readonly #byLease = new Map<number, Claim>();
  readonly #byLock = new Map<Key, Claim>();
  #keyBytes = 0;

  get size(): number {
    return this.#byLease.size;
  }

  values(): Iterable<Claim> {
    return this.#byLease.values();
  }

  find(lease: number): Claim | undefined {
    return this.#byLease.get(lease);
  }

  /** Whether another contender has the claim on the lock to which a key belongs. */
  blocks(key: Key): boolean {
    const claim = this.#byLock.get(lockPrefix(key));
    return claim !== undefined && claim.key !== key;
  }

  /**
   * Takes or renews a claim for a lease that has just been renewed.
   * @throws Refusal if there is no room for another claim.
   */
  take(keyspace: Keyspace, lease: LeaseTerm, request: ClaimRequest): ClaimResult {
    const { id, owner, ttlSeconds, renewals, renewedAt } = lease;
    const key = keyOf(request.key);
    const version = keyspace.get(key);
    if (version?.lease !== id || version.createRevision !== request.fencingToken) return { state: 'lost' };
    if (!request.isHolder && request.fencingToken < this.restoredAt) return { state: 'restored' };
    const current = this.#byLock.get(lockPrefix(key)) ?? this.#byLease.get(id);
    if (current === undefined) {
      if (this.size >= LIMITS.leases || this.#keyBytes + key.length > MAX_KEY_BYTES)
        throw new Refusal('too-many-locks', MAX_KEY_BYTES);
    } else if (current.id === id && current.key === key) this.remove(current);
    else {
      const remainingMs = Math.max(0, 1000 * current.ttlSeconds - current.ageMs);
      return { state: 'blocked', lease: current.id, remainingMs };
    }
    this.#insert({ id, key, owner, ttlSeconds, renewals, renewedAt, votes: [], ageMs: 0 });
    return { state: 'held' };
  }

  /**
   * Returns the claim of a lease, unless it has another owner than the actor.
   * @throws Refusal if the actor may not delete the holder's key.
   */
  findReleasable(lease: number, actor: LeaseActor | undefined): Claim | undefined {
    const claim = this.#byLease.get(lease);
    if (claim === undefined || !isVisibleTo(claim, actor)) return undefined;
    const mayDelete = actor?.deletable?.some((range) => rangeContains(range, bytesOfKey(claim.key))) ?? true;
    if (!mayDelete) throw new Refusal('lease-forbidden', lease);
    return claim;
  }

  remove({ id, key }: Claim): void {
    this.#byLease.delete(id);
    this.#byLock.delete(lockPrefix(key));
    this.#keyBytes -= key.length;
  }

  /** Whether `write` has anything to write, which it never has at feature version 2. */
  get hasState(): boolean {
    return this.size > 0 || this.restoredAt !== 0;
  }

  write(writer: AbiWriter): void {
    writer.uint(this.restoredAt);
    writer.list([...this.values()], ({ key, owner, id, ttlSeconds, renewals, ageMs, votes }) => {
      writer.bytes(bytesOfKey(key));
      writer.text(owner);
      for (const number of [id, ttlSeconds, renewals, ageMs]) writer.uint(number);
      writer.list(votes, (member) => writer.text(member));
    });
  }

  /** @param now The reading of this node's lease clock. */
  read(reader: AbiReader, now: number): void {
    this.restoredAt = reader.uint();
    const saved = reader.list(() => ({
      key: keyOf(reader.bytes()),
      owner: reader.text(),
      id: reader.uint(),
      ttlSeconds: reader.uint(),
      renewals: reader.uint(),
      ageMs: reader.uint(),
      votes: reader.list(() => reader.text()),
    }));
    for (const claim of saved) this.#insert({ ...claim, renewedAt: now - claim.ageMs });
  }

  #insert(claim: Claim): void {
    this.#byLease.set(claim.id, claim);
    this.#byLock.set(lockPrefix(claim.key), claim);
    this.#keyBytes += claim.key.length;
  }
}

const lockPrefix = (key: Key): Key => key.slice(0, key.lastIndexOf('/') + 1);
