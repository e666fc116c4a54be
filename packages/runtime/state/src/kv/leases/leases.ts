import { LIMITS } from '@hypersync/base';
import type { AbiReader, AbiWriter, NodeId } from '@hypersync/interface';
import { placeLease, wideIdFor, type LeaseActor, type WideLeaseId } from '@hypersync/kv-model';
import { AgeReports, condenseAges, reportedAge, type AgeReport, type LeaseVoters } from './lease-ages.ts';
import { isVisibleTo, type LeaseTerm } from './lease-term.ts';
import { LockClaims } from './lock-claims.ts';
import { Refusal } from '../model/refusal.ts';

/** The owner of the leases of backups and restores. No client has it, so only operators reach them. */
export const CLUSTER_OWNER = 'cluster';

/** A lease of the store. */
export interface Lease extends LeaseTerm {
  /** The lease's ID in the etcd API, if that differs from `id`. */
  wideId: WideLeaseId | undefined;
  /** The revision that compaction must not pass while the lease lives; 0 if there is none. */
  readonly holds: number;
  /** An upper bound on the number of attached keys. */
  keys: number;
}

/** Returns the IDs of the leases that have an owner, by owner. */
export function idsByOwner(leases: Iterable<Lease>): Map<string, number[]> {
  const owned = new Map<string, number[]>();
  for (const { id, owner } of leases) {
    if (owner === '') continue;
    const ids = owned.get(owner);
    if (ids === undefined) owned.set(owner, [id]);
    else ids.push(id);
  }
  return owned;
}

/** The leases of the store, in the order in which they were granted. It also measures the claims on locks. */
export class LeaseTable {
  readonly claims = new LockClaims();
  readonly #leases = new Map<number, Lease>();
  readonly #holding = new Set<Lease>();
  readonly #now: () => number;
  readonly #ageReports = new AgeReports();
  #renewals = 0;
  /** When this node first applied the renewals that it is about to apply again, by their number. */
  readonly #replayed = new Map<number, Pick<Lease, 'id' | 'renewedAt'>>();
  /** No lease ends before this time. */
  #earliestEnd = Number.POSITIVE_INFINITY;

  /** @param now Reads this node's lease clock. */
  constructor(now: () => number) {
    this.#now = now;
  }

  get size(): number {
    return this.#leases.size;
  }

  /** The oldest revision that a lease holds. */
  get oldestHold(): number {
    let oldest = Number.POSITIVE_INFINITY;
    for (const { holds } of this.#holding) oldest = Math.min(oldest, holds);
    return oldest;
  }

  /** The shortest TTL of any lease or claim. */
  get shortestTtlSeconds(): number {
    let shortest = Number.POSITIVE_INFINITY;
    for (const { ttlSeconds } of this.#terms()) shortest = Math.min(shortest, ttlSeconds);
    return shortest;
  }

  values(): Iterable<Lease> {
    return this.#leases.values();
  }

  find(id: number): Lease | undefined {
    return this.#leases.get(id);
  }

  /** Returns the ID by which etcd's clients know the lease with this store ID, if there is one. */
  etcdIdOf(id: number): bigint | undefined {
    const lease = this.#leases.get(id);
    return lease === undefined ? undefined : BigInt(lease.wideId ?? id);
  }

  /**
   * Returns the IDs for a new lease. Only a grant that names a wide ID can get an alternative store ID.
   * @throws Refusal if a lease has the same etcd ID.
   */
  idsForGrant(id: number, wideId: WideLeaseId | undefined): Pick<Lease, 'id' | 'wideId'> {
    const etcdId = BigInt(wideId ?? id);
    const placed = placeLease(etcdId, (lease) => this.etcdIdOf(lease));
    if (placed === undefined || this.#leases.has(placed)) throw new Refusal('lease-exists', id);
    return wideId === undefined ? { id, wideId } : { id: placed, wideId: wideIdFor(etcdId, placed) };
  }

  /**
   * Returns a lease.
   * @throws Refusal if it does not exist, or the actor may not see it.
   */
  require(id: number, actor?: LeaseActor): Lease {
    const lease = this.#leases.get(id);
    if (lease === undefined || !isVisibleTo(lease, actor)) throw new Refusal('lease-missing', id);
    return lease;
  }

  grant(id: number, ttlSeconds: number, holds = 0, owner = '', wideId?: WideLeaseId): Lease {
    if (this.#leases.has(id)) throw new Refusal('lease-exists', id);
    if (this.size >= LIMITS.leases) throw new Refusal('too-many-leases');
    return this.add({ id, wideId, owner, ttlSeconds, holds, keys: 0 });
  }

  /** Adds a lease without any check. Its TTL starts now. */
  add(fields: Pick<Lease, 'id' | 'wideId' | 'owner' | 'ttlSeconds' | 'holds' | 'keys'>): Lease {
    return this.#insert({ ...fields, renewals: ++this.#renewals, votes: [] });
  }

  renew(lease: Lease): void {
    lease.renewals = ++this.#renewals;
    lease.votes = [];
    lease.ageMs = 0;
    lease.renewedAt = this.#startOf(lease);
    this.#earliestEnd = Math.min(this.#earliestEnd, endOf(lease));
  }

  /** Returns the TTL of the renewed lease, or 0 where `require` would refuse. */
  renewIfVisible(id: number, actor: LeaseActor | undefined): number {
    const lease = this.#leases.get(id);
    if (lease === undefined || !isVisibleTo(lease, actor)) return 0;
    this.renew(lease);
    return lease.ttlSeconds;
  }

  /** Returns the time that a lease has left on this node's lease clock, in ms. It is negative once it is overdue. */
  remainingMs(lease: Lease): number {
    return endOf(lease) - this.#now();
  }

  /** Returns up to `limit` wanted terms whose TTL had passed at a time. It returns at once before the earliest end. */
  endedBy(time: number, limit: number, isWanted: (term: LeaseTerm) => boolean): LeaseTerm[] {
    const ended: LeaseTerm[] = [];
    if (time < this.#earliestEnd) return ended;
    let earliest = Number.POSITIVE_INFINITY;
    for (const lease of this.#terms()) {
      const end = endOf(lease);
      earliest = Math.min(earliest, end);
      if (end <= time && isWanted(lease) && ended.push(lease) === limit) return ended;
    }
    this.#earliestEnd = earliest;
    return ended;
  }

  /**
   * Returns this node's report of the leases' ages. Returns null unless some lease exceeds its agreed age by `leadMs`.
   */
  ageReport(leadMs: number): AgeReport | null {
    const now = this.#now();
    if (!this.#terms().some(({ renewedAt, ageMs }) => now - renewedAt - ageMs >= leadMs)) return null;
    const ages = this.#terms().map(({ renewals, renewedAt }) => ({
      renewals,
      ageMs: Math.max(0, Math.floor(now - renewedAt)),
    }));
    return condenseAges(ages);
  }

  /** Applies a member's report. This node's own measurement of a lease's age is corrected only upward. */
  addAgeReport(reporter: NodeId, report: AgeReport, voters: LeaseVoters): void {
    // No member can have seen a later renewal.
    if ((report.at(-1)?.renewals ?? 0) > this.#renewals) return;
    this.#ageReports.add(reporter, report, voters);
    const numbers = report.map(({ renewals }) => renewals);
    const agreed = this.#ageReports.agreedAt(numbers, voters);
    const now = this.#now();
    for (const lease of this.#terms()) this.#raiseAge(lease, reportedAge(agreed, lease.renewals), now);
  }

  /** Keeps the measurements of the table that this one replaces, when the node loads a checkpoint. */
  inheritTimes(replaced: LeaseTable): void {
    const known = [...replaced.#replayed];
    for (const lease of replaced.#terms()) known.push([lease.renewals, lease]);
    for (const [renewals, { id, renewedAt }] of known) {
      if (renewals > this.#renewals) this.#replayed.set(renewals, { id, renewedAt });
      for (const term of [this.find(id), this.claims.find(id)])
        if (term?.renewals === renewals) this.#backdate(term, renewedAt);
    }
  }

  remove(lease: Lease): void {
    this.#leases.delete(lease.id);
    this.#holding.delete(lease);
  }

  /** Records that a lease has gained keys, or with a negative number lost them. The ID may be 0. */
  addKeys(id: number, keys: number): void {
    const lease = this.#leases.get(id);
    if (lease !== undefined) lease.keys += keys;
  }

  write(writer: AbiWriter): void {
    writer.uint(this.#renewals);
    writer.list([...this.#leases.values()], ({ id, ttlSeconds, holds, renewals, keys, votes }) => {
      for (const number of [id, ttlSeconds, holds, renewals, keys]) writer.uint(number);
      writer.list(votes, (member) => writer.text(member));
    });
  }

  static read(reader: AbiReader, now: () => number): LeaseTable {
    const table = new LeaseTable(now);
    table.#renewals = reader.uint();
    reader.list(() =>
      table.#insert({
        id: reader.uint(),
        wideId: undefined,
        owner: '',
        ttlSeconds: reader.uint(),
        holds: reader.uint(),
        renewals: reader.uint(),
        keys: reader.uint(),
        votes: reader.list(() => reader.text()),
      }),
    );
    return table;
  }

  /** Whether `writeAges` has anything to write, which it never has at feature version 2. */
  get hasAges(): boolean {
    return this.#ageReports.size > 0;
  }

  writeAges(writer: AbiWriter): void {
    this.#ageReports.write(writer);
    for (const { ageMs } of this.#leases.values()) writer.uint(ageMs);
  }

  readAges(reader: AbiReader): void {
    this.#ageReports.read(reader);
    const now = this.#now();
    for (const lease of this.#leases.values()) this.#raiseAge(lease, reader.uint(), now);
  }

  /** Whether `writeOwners` has anything to write, which it never has at feature version 2. */
  get hasOwners(): boolean {
    return this.#leases.values().some(({ owner }) => owner !== '');
  }

  writeOwners(writer: AbiWriter): void {
    writer.list([...idsByOwner(this.values())], ([owner, ids]) => {
      writer.text(owner);
      writer.list(ids, (id) => writer.uint(id));
    });
  }

  readOwners(reader: AbiReader): void {
    reader.list(() => {
      const owner = reader.text();
      for (const id of reader.list(() => reader.uint())) this.require(id).owner = owner;
    });
  }

  /** Whether `writeWideIds` has anything to write, which it never has at feature version 2. */
  get hasWideIds(): boolean {
    return this.#leases.values().some(({ wideId }) => wideId !== undefined);
  }

  writeWideIds(writer: AbiWriter): void {
    for (const { wideId = '' } of this.#leases.values()) writer.text(wideId);
  }

  readWideIds(reader: AbiReader): void {
    for (const lease of this.#leases.values()) lease.wideId = reader.text() || undefined;
  }

  readClaims(reader: AbiReader): void {
    this.claims.read(reader, this.#now());
    for (const claim of this.claims.values()) this.#earliestEnd = Math.min(this.#earliestEnd, endOf(claim));
  }

  *#terms(): Generator<LeaseTerm> {
    yield* this.#leases.values();
    yield* this.claims.values();
  }

  #insert(fields: Omit<Lease, 'ageMs' | 'renewedAt'>): Lease {
    const { id, wideId, owner, ttlSeconds, holds, renewals, keys, votes } = fields;
    const renewedAt = this.#startOf(fields);
    const lease = { id, wideId, owner, ttlSeconds, holds, renewals, keys, votes, ageMs: 0, renewedAt };
    this.#leases.set(lease.id, lease);
    if (lease.holds !== 0) this.#holding.add(lease);
    this.#earliestEnd = Math.min(this.#earliestEnd, endOf(lease));
    return lease;
  }

  /** Returns when this node first applied a grant or renewal. That is now, unless it is applying it again. */
  #startOf({ id, renewals }: Pick<Lease, 'id' | 'renewals'>): number {
    const first = this.#replayed.get(renewals);
    if (first !== undefined) this.#replayed.delete(renewals);
    return first?.id === id ? first.renewedAt : this.#now();
  }

  #raiseAge(lease: LeaseTerm, ageMs: number, now: number): void {
    if (ageMs <= lease.ageMs) return;
    lease.ageMs = ageMs;
    this.#backdate(lease, now - ageMs);
  }

  #backdate(lease: LeaseTerm, renewedAt: number): void {
    lease.renewedAt = Math.min(lease.renewedAt, renewedAt);
    this.#earliestEnd = Math.min(this.#earliestEnd, endOf(lease));
  }
}

const endOf = ({ renewedAt, ttlSeconds }: LeaseTerm): number => renewedAt + 1000 * ttlSeconds;
