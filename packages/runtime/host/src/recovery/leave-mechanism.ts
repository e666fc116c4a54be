/** @file Salvages a member's state for another mechanism, because the plugin of its epoch cannot end that epoch. */
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import type { Descriptor } from '@hypersync/interface';
import { rebuiltRevision } from '@hypersync/kv-model';
import { CheckpointLog } from '@hypersync/state';
import { MemoryDisk } from '@hypersync/storage';
import type { NodeStorage } from '../datadir/node-storage.ts';
import { createKeyRing } from '../driver/key-ring.ts';
import type { Epoch, EpochEntry, Genesis, TransferredState } from '../epoch/epoch.ts';
import { logEpochOf } from '../epoch/lineage.ts';
import { buildOf } from '../epoch/settings.ts';
import { valueProblem, withoutTypes } from '../epoch-kinds/entries.ts';
import { kindOf, successorOf } from '../epoch-kinds/kind-of.ts';
import { governEpoch } from '../governance/ledger.ts';
import { countLosses, describeLoss } from '../migration/data/losses.ts';
import { requestEpoch } from '../migration/plan.ts';
import { isPluginFault } from '../plugins/faults.ts';
import { systemTime } from '../primitives/time.ts';
import { Preloader } from '../runner/preload.ts';
import { scanStored } from '../runner/state-export.ts';
import { commitWholeLog, salvageEntry, type SalvageDeps } from './salvage.ts';
import { atOldVersion, featureVersionOf, isOldEpoch } from '../epoch/old-rules.ts';

/** The request to recover a cluster with another mechanism. */
export interface Departure {
  /** The mechanism of the recovered cluster. */
  readonly to: string;
  /** Accepts a state without the writes that only the plugin could read. */
  readonly allowWeaker: boolean;
}

/** The state of a surviving member, and the epoch that the recovered cluster starts with it. */
export interface Salvaged {
  /** The last epoch, with the state that the next one starts from. */
  readonly last: Genesis;
  /** The record of the next epoch, with the members of the last. */
  readonly next: Epoch;
  /** What the state lacks and why, in full sentences; null if it has every write of this member. */
  readonly gap: string | null;
}

type Reading = Pick<Salvaged, 'gap'> & { readonly transferred: TransferredState };

/**
 * Returns the function that reads the survivor's state. The recovery keeps the mechanism unless there is a
 * departure.
 */
export function salvageFor(
  departure: Departure | undefined,
): (...survivor: Parameters<typeof salvageEntry>) => Promise<Salvaged> {
  return async (...survivor) => {
    if (departure !== undefined) return leave(departure, ...survivor);
    const last = await salvageEntry(...survivor);
    return { last, next: last.epoch, gap: null };
  };
}

/**
 * Reads a member's state through its plugin. If that fails, it falls back on what the host has stored itself. The
 * stored data is left as it is.
 *
 * @throws HS-2053 if the other mechanism cannot start from one member, or cannot import the state.
 * @throws HS-2055 if the state would lack writes, and that is not accepted.
 */
async function leave(
  { to, allowWeaker }: Departure,
  entry: EpochEntry,
  storage: NodeStorage,
  deps: SalvageDeps,
): Promise<Salvaged> {
  const { host } = deps;
  const { descriptor, defaults } = buildOf(host.plugin(to));
  requireRecoverable(descriptor);
  const mechanisms = { descriptorOf: () => descriptor, defaultsOf: () => defaults };
  const { epoch: last } = entry.genesis;
  const raised = requestEpoch(entry.genesis, { mechanism: to }, mechanisms);
  // Only the end of an epoch converts the state, so the recovered node raises an old version itself.
  const requested = isOldEpoch(last) ? atOldVersion(raised, featureVersionOf(last)) : raised;
  const ended = { ...entry.genesis, convicted: [], uptimeReports: new Map() };
  const { epoch: next, ledger } = governEpoch(requested, descriptor, ended);

  const { transferred, gap } = await readState(entry, storage, deps, { epoch: next, ledger });
  if (gap !== null && !allowWeaker)
    throw new HyperSyncError(codes.migrationNeedsConsent, `${gap} Nothing has changed.`, {
      hint: 'A fixed version of the plugin keeps all data, and so do backups that hypersync snapshot save FILE --local has taken from the running members. To continue, repeat this command with --allow-weaker.',
    });
  if (!kindOf(descriptor).hasLog) await requireImport(transferred, next, deps);
  // The members may have issued revisions, and so fencing tokens, that the state lacks. A salvaged checkpoint has
  // already skipped those revisions.
  const revision = transferred.kind === 'checkpoint' ? 0 : rebuiltRevision(entry.genesis.revision ?? 0, Date.now());
  return { last: { ...entry.genesis, ledger, transferred, revision }, next, gap };
}

/**
 * Checks that a mechanism can start from one member's state. The other members start empty and take the state from the
 * survivor, which Byzantine members would not trust.
 */
function requireRecoverable(descriptor: Descriptor): void {
  const { id, faults, capabilities } = descriptor;
  if (faults.model === 'crash' && (kindOf(descriptor).hasLog || capabilities.keyed !== undefined)) return;
  throw new HyperSyncError(codes.migrationNotPossible, `A cluster of "${id}" cannot start from one member's state.`, {
    hint: `Recover to a mechanism for crash faults that holds keys, such as raft or crdt. Then migrate to ${id}.`,
  });
}

/**
 * Reads the state through the plugin. If the plugin fails or is unavailable, it takes the epoch's latest checkpoint, or
 * else the state with which the epoch began, and describes the missing writes in `gap`.
 */
async function readState(
  entry: EpochEntry,
  storage: NodeStorage,
  deps: SalvageDeps,
  next: Pick<Genesis, 'epoch' | 'ledger'>,
): Promise<Reading> {
  const { genesis } = entry;
  const { mechanism, number } = genesis.epoch;
  let cause: HyperSyncError;
  try {
    if (!kindOf(deps.host.plugin(mechanism).descriptor).hasLog)
      return await convertOwnState(genesis, storage, deps, next.epoch);
    return { transferred: (await salvageEntry(entry, storage, deps)).transferred, gap: null };
  } catch (thrown) {
    cause = errorFrom(thrown);
    if (!isPluginFault(cause) && !WITHOUT_PLUGIN.has(cause.code)) throw cause;
  }

  const why = `Mechanism "${mechanism}" cannot read this member's writes (${cause.code}: ${cause.message})`;
  const { latest } = await CheckpointLog.open(storage.blobs);
  const isOfThisEpoch = latest?.epoch === number;
  const stored: TransferredState = isOfThisEpoch ? { kind: 'checkpoint', checkpoint: latest } : genesis.transferred;
  if (stored.kind !== 'checkpoint' && stored.kind !== 'application' && stored.kind !== 'keyed')
    return { transferred: { kind: 'nothing' }, gap: `${why}, so the recovered state is empty.` };
  const since = isOfThisEpoch ? "this member's last checkpoint" : `epoch ${number} began`;
  const gap = `${why}, so the recovered state lacks those since ${since}.`;
  if (stored.kind !== 'checkpoint' || !kindOf(deps.host.plugin(next.epoch.mechanism).descriptor).hasLog)
    return { transferred: stored, gap };
  // Running the next mechanism on the checkpoint verifies it, and skips the revisions of the lost writes.
  const start = { genesis: { ...genesis, ...next, transferred: stored }, offer: null };
  return { transferred: await commitWholeLog(start, new Map(), storage, deps), gap };
}

/** The errors that mean that the plugin is gone, may not be started, or cannot give up its state on one member. */
const WITHOUT_PLUGIN: ReadonlySet<string> = new Set([
  codes.mechanismNotInstalled,
  codes.versionQuarantined,
  codes.migrationNotPossible,
  codes.unsupportedOperation,
  codes.nodeNotRunning,
  codes.requestTimeout,
]);

/** Converts the state of a mechanism that holds its own, as a migration would. */
async function convertOwnState(
  genesis: Genesis,
  storage: NodeStorage,
  { host, self, plan, realms }: SalvageDeps,
  next: Epoch,
): Promise<Reading> {
  const disk = await storage.openDisk(logEpochOf(genesis, self));
  const image = disk.image();
  await disk.close();
  const plugin = host.plugin(genesis.epoch.mechanism);
  const deps = { plugin, keys: createKeyRing([self]), plan, time: systemTime, seed: () => 1, openRealm: realms.open };
  const { entries } = await scanStored({ self, genesis, image, deps }, 'values');

  const to = host.plugin(next.mechanism).descriptor;
  const problem = valueProblem(entries, successorOf(next, to));
  if (problem !== null)
    throw new HyperSyncError(codes.limitExceeded, problem, { hint: 'Recover to another mechanism.' });
  const losses = countLosses(entries, { from: plugin.descriptor, to }).map(describeLoss);
  const gap = losses.length === 0 ? null : `Under "${to.id}", the recovered state loses: ${losses.join('; ')}.`;
  return { transferred: { kind: 'keyed', entries: withoutTypes(entries) }, gap };
}

async function requireImport(state: TransferredState, next: Epoch, { host, realms }: SalvageDeps): Promise<void> {
  if (state.kind === 'nothing') return;
  if (state.kind !== 'keyed')
    throw new HyperSyncError(
      codes.migrationNotPossible,
      `The state has revisions and leases, which a recovery cannot convert for "${next.mechanism}".`,
      { hint: `Recover to a total-order mechanism, such as raft. Then migrate to ${next.mechanism}.` },
    );
  const preloader = new Preloader({ openRealm: realms.open, openDisk: async () => new MemoryDisk() });
  try {
    await preloader.requireImport(host.plugin(next.mechanism), next, state.entries);
  } finally {
    await preloader.drop();
  }
}
