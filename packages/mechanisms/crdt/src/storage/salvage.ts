/**
 * @file Repeats the edits that a readmitted member finds after the damage in its former log. See the kit's `Salvage`.
 */
import { ByteReader } from '@hypersync/consensus-kit';
import type { LaterChanges } from '@hypersync/consensus-kit/salvage';
import type { Address } from '../address.ts';
import { rangeOfDot } from '../delta.ts';
import { compareDots, includesDot, type Dot } from '../dots.ts';
import { removalOf } from '../edit.ts';
import { isImportRecord, isReset, readEntry, type Entry } from '../entry.ts';
import { readStoredReceipt, type StoredReceipt } from '../receipts.ts';
import type { Replica } from '../replica.ts';
import { isWritableShare, planCounter, readShare } from '../types/counter.ts';
import { entryKey, PREFIXES, readOneRun, runKey } from './image.ts';
import { repeatCollection, repeatRuns } from './salvaged-runs.ts';

/** Makes an edit again, unless the replica has it. */
export type SalvagedEdit = (replica: Replica) => void;

/**
 * Returns the edits of this node's former writers. Additions come before removals, so that no key is empty in between.
 */
export function readSalvagedEdits(changes: LaterChanges, former: readonly number[], writers: number): SalvagedEdit[] {
  const isOwn = ({ author }: Pick<Dot, 'author'>): boolean => former.includes(author);
  const entries = recordsOf(changes, PREFIXES.entry, (reader) => readEntry(reader, writers)).sort(compareDots);
  // A reset is repeated like a value, because the share that it removed may have been replaced since.
  const own = entries.filter((entry) => isOwn(entry) && !isImportRecord(entry));
  // Further damage can hide that a share was replaced, so only its last version counts.
  const shares = new Map(own.filter(isWritableShare).map((share) => [slotOf(share), share]));
  const receipts = recordsOf(changes, PREFIXES.receipt, (reader) => readStoredReceipt(reader, writers));
  const increments = Map.groupBy(receipts, ({ author, increment }) => `${author}/${increment?.origin}`);
  const parts = recordsOf(changes, PREFIXES.run, (reader) => readOneRun(reader, writers));

  const edits: SalvagedEdit[] = [];
  for (const entry of own) if (!isWritableShare(entry)) edits.push((replica) => repeatEntry(replica, entry));
  for (const share of shares.values()) {
    const ofShare = increments.get(`${share.author}/${readShare(share).origin}`) ?? [];
    edits.push((replica) => repeatIncrements(replica, share, ofShare));
  }
  for (const group of Map.groupBy(parts, ({ address }) => nameOf(address)).values()) {
    const runs = group.flatMap((part) => part.runs);
    edits.push((replica) => repeatRuns(replica, { address: group[0]!.address, runs }, former));
  }
  const starts = dotsOf(changes, runKey).filter(isOwn).sort(compareDots);
  for (const [i, dot] of starts.entries())
    if (changes.get(runKey(dot)) === null) edits.push((replica) => repeatCollection(replica, dot, starts[i + 1]));
  const unrepeated = Map.groupBy(
    entries.filter((entry) => isValue(entry) && (!isOwn(entry) || isWritableShare(entry))),
    slotOf,
  );
  for (const dot of dotsOf(changes, entryKey))
    if (changes.get(entryKey(dot)) === null) edits.push((replica) => repeatRemoval(replica, dot, unrepeated));
  return edits;
}

/**
 * Writes an entry again unless the state has seen it. The payload keeps its timestamp, so the repetition wins and loses
 * against the same writes as the original.
 */
function repeatEntry(replica: Replica, entry: Entry): void {
  if (!includesDot(replica.state.vector, entry)) replica.commit({ entries: [entry], insertions: [], remove: [] });
}

/** Adds what a former writer's share has gained since the version that the cluster has. */
function repeatIncrements(replica: Replica, share: Entry, receipts: readonly StoredReceipt[]): void {
  const { state } = replica;
  const { author, name, path, type } = share;
  if (includesDot(state.vector, share)) return;
  const entries = state.node(name, path)?.entries(type) ?? [];
  const known = entries.find((entry) => isWritableShare(entry) && slotOf(entry) === slotOf(share));
  const unseen = receipts.filter((receipt) => !includesDot(state.vector, receipt));
  const retriedElsewhere = unseen.filter((receipt) => typeof replica.findWrite(receipt) !== 'string');
  // If the share has been removed since, only the receipts tell which increments the removal cannot have observed.
  const isRemoved = known === undefined && includesDot(state.vector, { author, counter: readShare(share).origin });
  const gained = isRemoved ? sumOf(unseen) : totalOf(share) - (known === undefined ? 0 : totalOf(known));
  const amount = gained - sumOf(retriedElsewhere);
  const plan = amount === 0 ? null : planCounter(entries, amount, replica.author);
  if (plan?.add !== undefined)
    replica.commit({ entries: [{ name, path, type, ...plan.add }], insertions: [], remove: plan.remove });
}

/**
 * Removes an entry again. The records do not say which member removed it. The entry stays only if it was replaced by an
 * entry that is neither in the state nor going to be repeated, because the value would otherwise be lost.
 */
function repeatRemoval(replica: Replica, dot: Dot, unrepeated: ReadonlyMap<string, readonly Entry[]>): void {
  const { state } = replica;
  const entry = state.get(dot);
  if (entry === undefined || !isValue(entry)) return;
  const lacksSuccessor = unrepeated.get(slotOf(entry))?.some((other) => !includesDot(state.vector, other)) === true;
  if (!lacksSuccessor) replica.commit(removalOf([rangeOfDot(entry)]));
}

/** Returns the dots of the changed records of one kind. */
function dotsOf(changes: LaterChanges, keyOf: (dot: Dot) => string): Dot[] {
  return [...changes.keys()].flatMap((key) => {
    const [, author, counter] = key.split('/').map(Number) as [number, number, number];
    return key === keyOf({ author, counter }) ? { author, counter } : [];
  });
}

function recordsOf<T>(changes: LaterChanges, prefix: string, read: (reader: ByteReader) => T): T[] {
  return [...changes].flatMap(([key, record]) => {
    if (record === null || !key.startsWith(prefix)) return [];
    const reader = new ByteReader(record);
    const value = read(reader);
    return reader.done() ? [value] : [];
  });
}

function isValue(entry: Entry): boolean {
  return !isReset(entry) && !isImportRecord(entry);
}

function totalOf(entry: Entry): number {
  const { plus, minus } = readShare(entry);
  return plus - minus;
}

function sumOf(receipts: readonly StoredReceipt[]): number {
  return receipts.reduce((sum, { increment }) => sum + increment!.amount, 0);
}

function nameOf({ type, name, path }: Address): string {
  return JSON.stringify([type, name, path]);
}

/** Entries replace each other only within one slot: a register, an element of a set, or a share of a counter. */
function slotOf(entry: Entry): string {
  return nameOf(entry) + (isWritableShare(entry) ? `${entry.author}/${readShare(entry).origin}` : entry.field);
}
