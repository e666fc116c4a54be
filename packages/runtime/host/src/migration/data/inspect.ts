/** @file Reads a member's state for a migration. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { KeyedValues, ScanRequest, StateEntry, StateResult } from '@hypersync/interface';
import { hasFeature, type KeyEntry } from '@hypersync/kv-model';
import { bytesOfKey, SnapshotWriter, Store, type SnapshotHead } from '@hypersync/state';
import { outcomeOf } from '../../driver/outcome-listener.ts';
import type { Epoch } from '../../epoch/epoch.ts';
import type { EpochMember } from '../../epoch/epoch-member.ts';
import { savedValuesOf } from '../../mechanism-state/backup.ts';
import { exportsState, isKeyed } from '../../plugins/requests.ts';
import { countLosses, hasEvents, isAffected, MAX_EXAMPLES, mayLoseData, type DataLoss, type Move } from './losses.ts';

const PAGE = { limit: 4096, maxBytes: 4 * 1024 * 1024 } as const;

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
  throw new HyperSyncError(codes.nodeNotRunning, `Node "${self}" cannot read its state for the migration now.`, {
    hint: 'Wait until hypersync status shows the node as ready.',
  });
}

/** Returns what the move would do to the state that this member has now. */
export async function inspectData(
  member: EpochMember,
  move: Move,
  mayShow?: (key: string) => boolean,
): Promise<readonly DataLoss[]> {
  if (!mayLoseData(move)) return [];
  const { machine } = member.state;
  if (!(machine instanceof Store)) return countLosses(await readEntries(member), move, mayShow);

  // The store can lose only all of its keys, and may be too large to read.
  const first = entriesIn(machine).take(MAX_EXAMPLES);
  const sample = first.map(({ key, value }) => ({ key: Buffer.from(key).toString(), values: [{ value }] })).toArray();
  return countLosses(sample, move, mayShow).map((loss) => ({ ...loss, count: machine.state.keyspace.usage.keys }));
}

/** Returns the lines of a backup of what the move drops or changes at a sealed member; null if that is nothing. */
export async function backupOfLosses(
  member: EpochMember,
  move: Move,
  header: Pick<SnapshotHead, 'position' | 'security'>,
): Promise<Iterable<string> | null> {
  if (!mayLoseData(move)) return null;
  const { machine } = member.state;
  const writer = new SnapshotWriter();
  const head = { mechanism: move.from.id, ...header, at: new Date().toISOString() };
  function* framed(header: string, lines: Iterable<string>): Generator<string> {
    yield header;
    yield* lines;
    yield writer.trailer();
  }

  if (machine instanceof Store) {
    const lines = entriesIn(machine).map((entry) => writer.storeEntry(entry));
    return machine.state.keyspace.usage.keys === 0 ? null : framed(writer.header(head), lines);
  }
  const affected = (await readEntries(member, 'saved')).filter((entry) => isAffected(entry, move));
  const lines = affected.values().map((entry) => writer.entry(savedValuesOf(entry)));
  const typed = exportsState(member.deps.plugin) || undefined;
  return affected.length === 0 ? null : framed(writer.header({ ...head, typed, partial: true }), lines);
}

/** Yields the keys without their revisions and leases, which end with total order. */
function* entriesIn({ state: { keyspace } }: Store): Generator<KeyEntry> {
  for (const [key, { locator }] of keyspace.scan({ from: '', to: null }, keyspace.state.revision)) {
    const value = new Uint8Array(keyspace.recordAt(locator)!.value);
    yield { key: bytesOfKey(key), value, createRevision: 0, modRevision: 0, version: 0, lease: 0 };
  }
}
