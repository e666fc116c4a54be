/** @file Reads a member's state for a migration. */
import type { ScanRequest, StateEntry, TypedValue } from '@hypersync/interface';
import type { KeyEntry } from '@hypersync/kv-model';
import { bytesOfKey, DEFAULT_KEY, SnapshotWriter, Store, type SnapshotHead } from '@hypersync/state';
import { outcomeOf } from '../../driver/outcome-listener.ts';
import type { Epoch } from '../../epoch/epoch.ts';
import type { EpochMember } from '../../member/epoch-member.ts';
import { isContinuable } from '../../epoch/lineage.ts';
import { cannotRead, readPage, resetsState } from '../../epoch-kinds/entries.ts';
import { savedValuesOf } from '../../mechanism-state/backup.ts';
import { exportsState } from '../../plugins/requests.ts';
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
  type MechanismChange,
} from './losses.ts';

const ALL_KEYS = { from: '', to: null } as const;
const ONLY_DEFAULT_KEY = { from: DEFAULT_KEY, to: `${DEFAULT_KEY}\0` } as const;

/** Whether a mechanism that stays drops its events because its lineage ends, or its state for a changed setting. */
export function resetsData(member: EpochMember, next: Epoch, endsLineage: boolean): boolean {
  const stays = next.mechanism === member.genesis.epoch.mechanism;
  return (stays && endsLineage && hasEvents(member.descriptor)) || resetsState(member, next);
}

/** Returns the values of the default key, which are the retained events of a mechanism that has events. */
async function readDefaultKey(member: EpochMember): Promise<readonly TypedValue[]> {
  const { descriptor, kind, deps, state } = member;
  if (state.machine instanceof Store) return state.machine.read(DEFAULT_KEY).map((value) => ({ value }));
  const scan = { ...ONLY_DEFAULT_KEY, form: 'values', level: descriptor.reads[0]! } as const;
  const entries = exportsState(deps.plugin) ? (await readPage(member, scan)).entries : await kind.entries(member);
  return entries.find(({ key }) => key === DEFAULT_KEY)?.values ?? [];
}

/**
 * Returns how many retained events a sealed state would lack. A sealed state has only the events that a read returns.
 */
async function countOldEvents(member: EpochMember): Promise<number> {
  const { driver, descriptor, self } = member;
  // In this order, an event that arrives in between does not count as lost.
  const retained = await readDefaultKey(member);
  const recent = await outcomeOf((listener) => driver.read(listener, descriptor.reads[0]!, DEFAULT_KEY));
  if (recent.kind !== 'values') throw cannotRead(self);
  return Math.max(0, retained.length - recent.values.length);
}

/**
 * Returns what the migration loses under the default key, beyond what `countLosses` finds; null if that is nothing.
 * Older releases do not know these losses, so they need consent and are saved, but never undo a migration.
 */
async function lossUnderDefaultKey(
  member: EpochMember,
  change: MechanismChange,
  isShown = false,
): Promise<DataLoss | null> {
  if (takesKeyForEvents(change)) {
    const values = await readDefaultKey(member);
    return values.length === 0 ? null : lossOfDefaultKey(values, isShown);
  }
  if (change.keepsLogs === true) return null;
  const sealsEvents = change.from.id === change.to.id && hasEvents(change.from) && !isContinuable(member);
  const count = sealsEvents && exportsState(member.deps.plugin) ? await countOldEvents(member) : 0;
  return count === 0 ? null : lossOfOldEvents(count);
}

/** Returns what the migration would do to the state that this member has now. */
export async function inspectData(
  member: EpochMember,
  change: MechanismChange,
  mayShow?: (key: string) => boolean,
): Promise<readonly DataLoss[]> {
  const counted = mayLoseData(change) ? await countLossesAt(member, change, mayShow) : [];
  const further = await lossUnderDefaultKey(member, change, mayShow?.(DEFAULT_KEY));
  return further === null ? counted : [...counted, further];
}

async function countLossesAt(
  member: EpochMember,
  change: MechanismChange,
  mayShow?: (key: string) => boolean,
): Promise<readonly DataLoss[]> {
  const { machine } = member.state;
  if (!(machine instanceof Store)) return countLosses(await member.kind.entries(member), change, mayShow);

  // The built-in store loses either all its keys or none. It may be too large to read, so only a sample is inspected.
  const first = entriesIn(machine, ALL_KEYS).take(MAX_EXAMPLES);
  const sample = first.map(({ key, value }) => ({ key: Buffer.from(key).toString(), values: [{ value }] })).toArray();
  return countLosses(sample, change, mayShow).map((loss) => ({ ...loss, count: machine.state.keyspace.usage.keys }));
}

/** Returns the lines of a backup of what the migration drops or changes at a sealed member; null if that is nothing. */
export async function backupOfLosses(
  member: EpochMember,
  change: MechanismChange,
  header: Pick<SnapshotHead, 'position' | 'security'>,
): Promise<Iterable<string> | null> {
  const losesDefaultKey = (await lossUnderDefaultKey(member, change)) !== null;
  if (!mayLoseData(change) && !losesDefaultKey) return null;
  const { machine } = member.state;
  const writer = new SnapshotWriter();
  const head = { mechanism: change.from.id, ...header, at: new Date().toISOString() };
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
    (losesDefaultKey && entry.key === DEFAULT_KEY) || (mayLoseData(change) && isAffected(entry, change));
  const affected = (await member.kind.entries(member, 'saved')).filter(isLost);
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
