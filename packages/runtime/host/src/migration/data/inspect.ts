/** @file Reads a member's state for a migration. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { KeyedValues, ScanRequest, StateEntry, StateResult, TypedValue } from '@hypersync/interface';
import { hasFeature, type KeyEntry } from '@hypersync/kv-model';
import { bytesOfKey, DEFAULT_KEY, SnapshotWriter, Store, type SnapshotHead } from '@hypersync/state';
import { outcomeOf } from '../../driver/outcome-listener.ts';
import type { Epoch } from '../../epoch/epoch.ts';
import type { EpochMember } from '../../epoch/epoch-member.ts';
import { isContinuable } from '../../epoch/lineage.ts';
import { savedValuesOf } from '../../mechanism-state/backup.ts';
import { exportsState, isKeyed } from '../../plugins/requests.ts';
import {
  countLosses,
  hasEvents,
  isAffected,
  lossOfDefaultKey,
  lossOfOldEvents,
  MAX_EXAMPLES,
  mayLoseData,
  takesKeyForEvents,
  type DataLoss,
  type Move,
} from './losses.ts';

const PAGE = { limit: 4096, maxBytes: 4 * 1024 * 1024 } as const;
const ALL_KEYS = { from: '', to: null } as const;
const ONLY_DEFAULT_KEY = { from: DEFAULT_KEY, to: `${DEFAULT_KEY}\0` } as const;

/** Whether the next mechanism gets the values as an application reads them, not as the sealed state exports them. */
export function transfersReadableValues(member: EpochMember, next: Epoch): boolean {
  return isKeyed(member.deps.plugin) && hasFeature(next.featureVersion, 'checkedLosses');
}

/** Whether a mechanism that stays drops its events because its lineage ends, or its state for a changed setting. */
export function resetsData(
  { descriptor, genesis: { epoch } }: EpochMember,
  next: Epoch,
  endsLineage: boolean,
): boolean {
  if (next.mechanism !== epoch.mechanism) return false;
  if (endsLineage && hasEvents(descriptor)) return true;
  return descriptor.resettingSettings?.some((name) => next.config[name] !== epoch.config[name]) === true;
}

export function withoutTypes(entries: readonly StateEntry[]): readonly KeyedValues[] {
  return entries.map(({ key, values }) => ({ key, values: values.map(({ value }) => value) }));
}

export function asPlainEntries(entries: readonly KeyedValues[]): readonly StateEntry[] {
  return entries.map(({ key, values }) => ({ key, values: values.map((value) => ({ value })) }));
}

/**
 * Returns this member's copy of a state that is not in the built-in store. Writes go on between its pages.
 *
 * @throws HS-2020 if the mechanism is not running, or is still fetching the state.
 */
export async function readEntries(
  member: EpochMember,
  form: ScanRequest['form'] = 'values',
): Promise<readonly StateEntry[]> {
  const { descriptor, deps, state } = member;
  if (descriptor.guarantee === 'total-order') return asPlainEntries(state.machine.entries?.() ?? []);
  if (descriptor.guarantee === 'approximate' && !exportsState(deps.plugin)) return asPlainEntries(member.lastOutput);
  if (!exportsState(deps.plugin)) return asPlainEntries((await deps.exportState(member)).entries);

  const entries: StateEntry[] = [];
  for await (const page of readPages(member, form, descriptor.reads[0]!)) entries.push(...page);
  return entries;
}

/** Yields the state of a plugin that exports it, in the order of its keys. */
export async function* readPages(
  member: EpochMember,
  form: ScanRequest['form'],
  level: ScanRequest['level'],
): AsyncGenerator<readonly StateEntry[]> {
  for (let from = ''; ;) {
    const { entries, more } = await readPage(member, { type: 'scan', from, to: null, ...PAGE, form, level });
    yield entries;
    if (!more || entries.length === 0) return;
    from = `${entries.at(-1)!.key}\0`;
  }
}

async function readPage({ driver, self }: EpochMember, request: ScanRequest): Promise<StateResult<'scan'>> {
  const outcome = await outcomeOf((listener) => driver.request(listener, { request, session: 0, sequence: 0 }));
  if (outcome.kind === 'result' && outcome.result.type === 'scan') return outcome.result;
  throw cannotRead(self);
}

function cannotRead(self: string): HyperSyncError {
  return new HyperSyncError(codes.nodeNotRunning, `Node "${self}" cannot read its state for the migration now.`, {
    hint: 'Wait until hypersync status shows the node as ready.',
  });
}

/** Returns the values of the default key, which are the retained events of a mechanism that has events. */
async function readDefaultKey(member: EpochMember): Promise<readonly TypedValue[]> {
  const { descriptor, deps, state } = member;
  if (state.machine instanceof Store) return state.machine.read(DEFAULT_KEY).map((value) => ({ value }));
  const scan = { type: 'scan', ...ONLY_DEFAULT_KEY, ...PAGE, form: 'values', level: descriptor.reads[0]! } as const;
  const canScan = descriptor.guarantee !== 'total-order' && exportsState(deps.plugin);
  const entries = canScan ? (await readPage(member, scan)).entries : await readEntries(member);
  return entries.find(({ key }) => key === DEFAULT_KEY)?.values ?? [];
}

/** Returns how many retained events a sealed state would lack. It has those that a read returns. */
async function countOldEvents(member: EpochMember): Promise<number> {
  const { driver, descriptor, self } = member;
  // In this order, an event that arrives in between does not count as lost.
  const retained = await readDefaultKey(member);
  const recent = await outcomeOf((listener) => driver.read(listener, descriptor.reads[0]!, DEFAULT_KEY));
  if (recent.kind !== 'values') throw cannotRead(self);
  return Math.max(0, retained.length - recent.values.length);
}

/**
 * Returns what the move loses under the default key, beyond what `countLosses` finds; null if that is nothing. Older
 * releases do not know these losses, so they need consent and are saved, but never undo a migration.
 */
async function lossUnderDefaultKey(member: EpochMember, move: Move, isShown = false): Promise<DataLoss | null> {
  if (takesKeyForEvents(move)) {
    const values = await readDefaultKey(member);
    return values.length === 0 ? null : lossOfDefaultKey(values, isShown);
  }
  const sealsEvents = move.from.id === move.to.id && hasEvents(move.from) && !isContinuable(member);
  const count = sealsEvents && exportsState(member.deps.plugin) ? await countOldEvents(member) : 0;
  return count === 0 ? null : lossOfOldEvents(count);
}

/** Returns what the move would do to the state that this member has now. */
export async function inspectData(
  member: EpochMember,
  move: Move,
  mayShow?: (key: string) => boolean,
): Promise<readonly DataLoss[]> {
  const counted = mayLoseData(move) ? await countLossesAt(member, move, mayShow) : [];
  const further = await lossUnderDefaultKey(member, move, mayShow?.(DEFAULT_KEY));
  return further === null ? counted : [...counted, further];
}

async function countLossesAt(
  member: EpochMember,
  move: Move,
  mayShow?: (key: string) => boolean,
): Promise<readonly DataLoss[]> {
  const { machine } = member.state;
  if (!(machine instanceof Store)) return countLosses(await readEntries(member), move, mayShow);

  // The store can lose only all of its keys, and may be too large to read.
  const first = entriesIn(machine, ALL_KEYS).take(MAX_EXAMPLES);
  const sample = first.map(({ key, value }) => ({ key: Buffer.from(key).toString(), values: [{ value }] })).toArray();
  return countLosses(sample, move, mayShow).map((loss) => ({ ...loss, count: machine.state.keyspace.usage.keys }));
}

/** Returns the lines of a backup of what the move drops or changes at a sealed member; null if that is nothing. */
export async function backupOfLosses(
  member: EpochMember,
  move: Move,
  header: Pick<SnapshotHead, 'position' | 'security'>,
): Promise<Iterable<string> | null> {
  const losesDefaultKey = (await lossUnderDefaultKey(member, move)) !== null;
  if (!mayLoseData(move) && !losesDefaultKey) return null;
  const { machine } = member.state;
  const writer = new SnapshotWriter();
  const head = { mechanism: move.from.id, ...header, at: new Date().toISOString() };
  function* framed(header: string, lines: Iterable<string>): Generator<string> {
    yield header;
    yield* lines;
    yield writer.trailer();
  }

  if (machine instanceof Store) {
    if (machine.state.keyspace.usage.keys === 0) return null;
    const lines = entriesIn(machine, losesDefaultKey ? ONLY_DEFAULT_KEY : ALL_KEYS).map((one) =>
      writer.storeEntry(one),
    );
    return framed(writer.header(losesDefaultKey ? { ...head, partial: true } : head), lines);
  }
  const isLost = (entry: StateEntry): boolean =>
    (losesDefaultKey && entry.key === DEFAULT_KEY) || (mayLoseData(move) && isAffected(entry, move));
  const affected = (await readEntries(member, 'saved')).filter(isLost);
  const lines = affected.values().map((entry) => writer.entry(savedValuesOf(entry)));
  const typed = exportsState(member.deps.plugin) || undefined;
  return affected.length === 0 ? null : framed(writer.header({ ...head, typed, partial: true }), lines);
}

/** Yields the keys without their revisions and leases, which end with total order. */
function* entriesIn({ state: { keyspace } }: Store, range: Pick<ScanRequest, 'from' | 'to'>): Generator<KeyEntry> {
  for (const [key, { locator }] of keyspace.scan(range, keyspace.state.revision)) {
    const value = new Uint8Array(keyspace.recordAt(locator)!.value);
    yield { key: bytesOfKey(key), value, createRevision: 0, modRevision: 0, version: 0, lease: 0 };
  }
}
