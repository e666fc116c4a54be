/**
 * @file Checks a history of transactions, key watches, leases and locks. No search is needed, because the store's
 * revisions define the order of all writes. The watches report that order, and every other observation must agree with
 * it.
 */

/** A put, or a delete if the value is null. No two puts in a history have the same value. */
export interface RecordedWrite {
  readonly key: string;
  readonly value: string | null;
}

/** A write as a watch reported it. */
export interface RecordedChange extends RecordedWrite {
  readonly revision: number;
  /** The time at which the watch reported the change. */
  readonly at: number;
}

/** A transaction. A read is recorded as a transaction without writes. */
export interface RecordedTransaction {
  readonly call: number;
  /** The mod revision that each of these keys must have for the writes to happen, or 0 if it must not exist. */
  readonly compare: Readonly<Record<string, number>>;
  readonly writes: readonly RecordedWrite[];
  /** The fencing token of a lock that had to be held as well. */
  readonly token?: number;
  /** Absent if the outcome is unknown. */
  readonly outcome?: {
    readonly return: number;
    readonly revision: number;
    readonly succeeded: boolean;
    /** All keys and values, if the transaction read them. */
    readonly read?: Readonly<Record<string, string>>;
  };
}

/** A watch of all keys in the history, from a revision before the first write. */
export interface RecordedWatch {
  readonly changes: readonly RecordedChange[];
  /** The revision up to which the watch claimed to have reported every change. */
  readonly through: number;
}

/** A lease that a client was granted. */
export interface RecordedLease {
  /** The only key that was attached to the lease. */
  readonly key: string;
  /**
   * The earliest time at which the lease may end. That is one TTL after the last confirmed renewal was sent, or the
   * time at which the lease was revoked.
   */
  readonly validUntil: number;
}

/** The time during which a client was entitled to believe that it held the lock. */
export interface RecordedHold {
  readonly token: number;
  readonly from: number;
  readonly to: number;
}

/**
 * Everything that the clients observed, timed by one clock. The history must last until every lease has ended and at
 * least one watch has caught up.
 */
export interface StoreHistory {
  readonly transactions: readonly RecordedTransaction[];
  readonly watches: readonly RecordedWatch[];
  readonly leases: readonly RecordedLease[];
  readonly holds: readonly RecordedHold[];
}

/** Returns the violations in a history, or none if it is strictly serializable and keeps every promise. */
export function checkStoreHistory(history: StoreHistory): string[] {
  const [longest = { changes: [], through: 0 }] = history.watches.toSorted((a, b) => b.through - a.through);
  const order = new WriteOrder(longest.changes);
  return [
    ...history.watches.flatMap((watch) => [...watchViolations(watch, longest)]),
    ...history.transactions.flatMap((transaction) => [...transactionViolations(transaction, order)]),
    ...unexplainedChanges(history, longest.changes),
    ...realTimeViolations(history.transactions),
    ...leaseViolations(history),
    ...lockViolations(history, order),
  ];
}

/** The changes in the order of their revisions. */
class WriteOrder {
  readonly #byKey: ReadonlyMap<string, readonly RecordedChange[]>;
  readonly #byRevision: ReadonlyMap<number, readonly RecordedChange[]>;
  readonly #byValue: ReadonlyMap<string | null, RecordedChange>;

  constructor(changes: readonly RecordedChange[]) {
    this.#byKey = Map.groupBy(changes, ({ key }) => key);
    this.#byRevision = Map.groupBy(changes, ({ revision }) => revision);
    this.#byValue = new Map(changes.filter(({ value }) => value !== null).map((change) => [change.value, change]));
  }

  changesAt(revision: number): readonly RecordedChange[] {
    return this.#byRevision.get(revision) ?? [];
  }

  /** Returns the put that a key showed at a revision, if it existed. */
  entryAt(key: string, revision: number): RecordedChange | undefined {
    const change = this.#byKey.get(key)?.findLast((one) => one.revision <= revision);
    return change?.value === null ? undefined : change;
  }

  entriesAt(revision: number): RecordedChange[] {
    return [...this.#byKey.keys()].flatMap((key) => this.entryAt(key, revision) ?? []);
  }

  /** Returns the revision at which a transaction's puts were seen, if they were. */
  revisionOf({ writes }: RecordedTransaction): number | undefined {
    return writes.map(({ value }) => this.#byValue.get(value)).find((change) => change !== undefined)?.revision;
  }
}

const describe = (writes: readonly RecordedWrite[]): string =>
  JSON.stringify(writes.map(({ key, value }) => `${key}=${value}`).sort());

function* watchViolations({ changes, through }: RecordedWatch, longest: RecordedWatch): Generator<string> {
  const nameOf = ({ key, value, revision }: RecordedChange): string => `${key}=${value} at revision ${revision}`;
  const seen = new Set<string>();
  for (const [i, change] of changes.entries()) {
    if (seen.has(nameOf(change))) yield `A watch reported ${nameOf(change)} twice.`;
    else if (change.revision < (changes[i - 1]?.revision ?? 0))
      yield `A watch reported ${nameOf(change)} out of order.`;
    seen.add(nameOf(change));
  }
  const known = new Set(longest.changes.map(nameOf));
  const missed = [
    ...longest.changes.filter((change) => change.revision <= through && !seen.has(nameOf(change))),
    ...changes.filter((change) => change.revision <= longest.through && !known.has(nameOf(change))),
  ];
  for (const change of missed) yield `A watch missed ${nameOf(change)}, which another one reported.`;
}

function* transactionViolations(transaction: RecordedTransaction, order: WriteOrder): Generator<string> {
  const { compare, writes, token, outcome } = transaction;
  const holdsAt = (revision: number): boolean =>
    Object.entries(compare).every(([key, wanted]) => (order.entryAt(key, revision)?.revision ?? 0) === wanted);
  const name = `The transaction ${describe(writes)}`;
  const appliedAt = order.revisionOf(transaction);
  if (appliedAt !== undefined) {
    if (describe(order.changesAt(appliedAt)) !== describe(writes)) yield `${name} was not atomic.`;
    if (!holdsAt(appliedAt - 1)) yield `${name} took effect although a comparison did not hold.`;
  }
  if (outcome === undefined) return;
  const { revision, succeeded, read } = outcome;
  if (succeeded && writes.length > 0 && appliedAt !== revision)
    yield `${name} was acknowledged at revision ${revision}, but no watch reported it there.`;
  if (!succeeded && appliedAt !== undefined) yield `${name} failed, but took effect.`;
  if (!succeeded && token === undefined && holdsAt(revision)) yield `${name} failed although its comparisons held.`;
  if (read === undefined) return;
  const [got, wanted] = [Object.entries(read).map(([key, value]) => ({ key, value })), order.entriesAt(revision)];
  if (describe(got) !== describe(wanted))
    yield `A read at revision ${revision} returned ${describe(got)} instead of ${describe(wanted)}.`;
}

function* unexplainedChanges(
  { transactions, leases }: StoreHistory,
  changes: readonly RecordedChange[],
): Generator<string> {
  const requested = new Set(transactions.flatMap(({ writes }) => writes.map((write) => describe([write]))));
  const leased = new Set(leases.map(({ key }) => key));
  for (const change of changes) {
    const name = describe([change]);
    const isExplained = change.value === null ? requested.has(name) || leased.has(change.key) : requested.delete(name);
    if (!isExplained)
      yield `The change ${name} at revision ${change.revision} was not requested, or took effect twice.`;
  }
}

function* realTimeViolations(transactions: readonly RecordedTransaction[]): Generator<string> {
  const done = transactions.flatMap(({ call, writes, outcome }) => (outcome ? { call, writes, ...outcome } : []));
  const byReturn = done.toSorted((a, b) => b.return - a.return);
  let known = 0;
  for (const { call, writes, succeeded, revision } of done.sort((a, b) => a.call - b.call)) {
    while ((byReturn.at(-1)?.return ?? call) < call) known = Math.max(known, byReturn.pop()!.revision);
    if (revision < (succeeded && writes.length > 0 ? known + 1 : known))
      yield `A request got revision ${revision}, although it was sent after revision ${known} had been returned.`;
  }
}

function* leaseViolations({ leases, watches }: StoreHistory): Generator<string> {
  const changes = Map.groupBy(
    watches.flatMap((watch) => watch.changes),
    ({ key }) => key,
  );
  for (const { key, validUntil } of leases) {
    const deletes = changes.get(key)?.filter(({ value }) => value === null);
    if (deletes?.length === 0) yield `The key ${key} outlived its lease.`;
    if (deletes?.some(({ at }) => at < validUntil) === true) yield `The lease of ${key} ended early.`;
  }
}

function* lockViolations({ holds, transactions }: StoreHistory, order: WriteOrder): Generator<string> {
  const sorted = holds.toSorted((a, b) => a.from - b.from);
  for (const [i, next] of sorted.slice(1).entries()) {
    const { token, to } = sorted[i]!;
    if (next.from < to) yield `The lock was held with tokens ${token} and ${next.token} at once.`;
    if (next.token <= token) yield `The fencing token went from ${token} to ${next.token}.`;
  }
  const fenced = transactions.flatMap((transaction) => {
    const [{ token }, revision] = [transaction, order.revisionOf(transaction)];
    return token === undefined || revision === undefined ? [] : { token, revision };
  });
  fenced.sort((a, b) => a.revision - b.revision);
  for (const [i, { token }] of fenced.slice(1).entries())
    if (token < fenced[i]!.token) yield `A write with token ${token} took effect after one with ${fenced[i]!.token}.`;
}
