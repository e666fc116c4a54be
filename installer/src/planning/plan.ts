import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import {
  contentDigest,
  planChanges,
  type ArtifactEntry,
  type LockFile,
  type PlanChange,
  type TierId,
  type TierManifest,
} from '@hypersync/manifest';
import { loadGeneration } from '@hypersync/store';
import { loadSkippedNotes, type SkippedNotes } from '@hypersync/trust';
import { anchorOf, type Context } from '../context.ts';
import { describeRevokedSigners } from '../diagnosis/revoked-signers.ts';
import { activeManifest } from '../installed.ts';
import type { Target } from '../nodes/stranding.ts';
import type { Origin } from '../sources/origin.ts';
import { preflight, throwFirstFailure } from './preflight.ts';
import { changedRecords, manifestRecord } from './records.ts';
import { featureVersionWarning } from './runtime-downgrade.ts';
import { changedSettings, describeTierChanges, type SettingChange } from './tier-changes.ts';
import { describeWithdrawal, findWithdrawals, withoutLeftOut, type Withdrawal } from './withdrawals.ts';

/**
 * The planned action for one artifact. `repair` downloads the installed version again because its files are damaged.
 */
export type Change = Omit<PlanChange, 'action'> & { readonly action: PlanChange['action'] | 'repair' };

/** The changes that an installation would make, as plain data that can be printed, saved, compared and applied. */
export interface Plan {
  readonly schemaVersion: 1;
  readonly kind: 'plan';
  readonly tier: TierId;
  readonly registry: string;
  /** The installed generation that the plan starts from, or null on a new host. */
  readonly base: { readonly generation: number; readonly release: number } | null;
  readonly release: number;
  /** The name of the release. */
  readonly name: string | null;
  /** The vendor's notes, unless the release is already installed. */
  readonly notes: string | null;
  /** The notes of the releases between the installed one and this one, if there are any. */
  readonly skipped?: SkippedNotes;
  /** Set if this release is a required step. It is the release that the host is on its way to. */
  readonly target?: { readonly release: number; readonly name: string | null };
  /** The channel that the host follows while it is not pinned. */
  readonly channel: string;
  /** Whether the host stays on this release. */
  readonly pinned: boolean;
  readonly manifestSha512: string;
  readonly changes: readonly Change[];
  /** The settings and limits that change, if there are any. */
  readonly settings?: readonly SettingChange[];
  readonly withdrawn: readonly Withdrawal[];
  /** The signed metadata files that differ from the installed ones in a way that concerns this host. */
  readonly records: readonly string[];
  /** Set if the active generation is written again only because it does not verify. It says what is wrong. */
  readonly damage?: string;
  readonly downloadBytes: number;
  readonly warnings: readonly string[];
  /** False if there is nothing to do. */
  readonly pending: boolean;
}

/** A plan together with the lock file of the current generation, if any. */
export interface Planned {
  readonly plan: Plan;
  readonly lock: LockFile | null;
  /** Whether the new generation would only record a new number or signature of what the tier already has. */
  readonly isRenumbering: boolean;
}

/** Compares the installation with the signed release. Throws if the release cannot be installed on this machine. */
export async function makePlan(context: Context, origin: Origin): Promise<Planned> {
  const state = context.store.state();
  const current = state.generations.find((generation) => generation.current) ?? null;
  const lock = current?.lock ?? null;
  const { selection } = origin;
  const withdrawn = findWithdrawals(lock, origin.manifest.manifest, origin.catalog.revocations);
  const manifest = withoutLeftOut(origin.manifest.manifest, withdrawn);
  const changes = planChanges(lock, manifest).map((change) => repairIfDamaged(context, manifest, change));
  // A modified lock file says nothing about what was installed, and must not block its own repair.
  const conflicts = changes.some(({ action }) => action === 'replace');
  const isLockSuspect = conflicts && (await damageOf(context))?.code === codes.generationRecordModified;
  if (!isLockSuspect) rejectChangedVersions(lock, changes);
  const checks = preflight(context, manifest, {
    neededBytes: neededBytes(changes, manifest),
    latestSignedTime: origin.catalog.latestSignedTime,
  });
  throwFirstFailure(checks);
  const records = lock === null || selection.isFrozen ? [] : changedRecords(context, lock, origin);
  const differs = lock === null || records.length > 0 || changes.some((change) => change.action !== 'keep');
  const damage = differs ? null : await damageOf(context);
  const pending = differs || damage !== null;
  if (pending && selection.isFrozen) throw cannotRewrite(manifest.release, damage);
  const signers = lock !== null && selection.isFrozen ? describeRevokedSigners(lock, origin.catalog.policy) : null;
  const untested = !pending && current?.health !== 'healthy';
  const active = lock && activeManifest(context);
  const downgrade = featureVersionWarning(active?.runtime, manifest.runtime);
  const settings = changedSettings(active, manifest);
  const skipped = await skippedNotes(origin, lock);
  const { target } = selection;
  return {
    lock,
    isRenumbering: isRenumbering(active, origin, records, changes),
    plan: {
      schemaVersion: 1,
      kind: 'plan',
      tier: manifest.tier,
      registry: origin.registry,
      base: lock === null ? null : { generation: lock.generation, release: lock.manifest.release },
      release: manifest.release,
      name: selection.name,
      notes: lock?.manifest.release === manifest.release ? null : await selection.notes(),
      ...(skipped !== null && { skipped }),
      ...(target !== undefined && { target: { release: target.number, name: target.name } }),
      channel: selection.choice.channel,
      pinned: selection.choice.pin !== null,
      manifestSha512: origin.manifest.sha512,
      changes,
      ...(settings.length > 0 && { settings }),
      withdrawn,
      records,
      ...(damage === null ? {} : { damage: damage.message }),
      downloadBytes: changes.reduce((sum, change) => sum + change.bytes, 0),
      warnings: [
        ...selection.warnings,
        ...(signers === null ? [] : [signers]),
        ...describeTierChanges(active, manifest),
        ...withdrawn.filter((one) => isNoteworthy(one, changes)).map(describeWithdrawal),
        ...checks.filter((check) => check.status === 'warn').map((check) => check.message),
        ...(downgrade === null ? [] : [downgrade]),
        ...(untested ? ['the installed generation has not passed its self-test yet'] : []),
        ...(['grace', 'expired'].includes(origin.decision.state) ? [origin.decision.reason] : []),
      ],
      pending,
    },
  };
}

function isRenumbering(
  active: TierManifest | null,
  { manifest: { manifest } }: Origin,
  records: readonly string[],
  changes: readonly Change[],
): boolean {
  if (active === null || contentDigest(active) !== contentDigest(manifest)) return false;
  return records.join() === manifestRecord(manifest.tier) && changes.every(({ action }) => action === 'keep');
}

/** Returns the notes of the releases between the installed one and the planned one, or null if there are none. */
async function skippedNotes(
  { selection: { releases }, manifest: { manifest } }: Origin,
  lock: LockFile | null,
): Promise<SkippedNotes | null> {
  if (releases === null || lock === null || lock.manifest.release === manifest.release) return null;
  const entry = await releases.find(manifest.release);
  if (entry === null) return null;
  const skipped = await loadSkippedNotes(releases, lock.manifest.release, entry);
  return skipped.notes.length + skipped.unavailable.length + skipped.omitted.length > 0 ? skipped : null;
}

/** Lists the changes that need the operator's consent. */
export function lossesIn({ changes, withdrawn }: Plan): readonly Change[] {
  // The runtime already refuses a quarantined plugin, so removing it loses nothing.
  const unusable = new Set(
    withdrawn.filter(({ installed, level }) => installed && level === 'quarantine').map(({ id }) => id),
  );
  return changes.filter(({ id, action }) => action === 'downgrade' || (action === 'remove' && !unusable.has(id)));
}

/** Describes what the nodes would start with once the plan is applied. */
export function targetOf({ manifest, license, catalog }: Origin, { changes }: Plan): Target {
  const mechanisms = changes.filter(({ id, action }) => id !== 'runtime' && action !== 'remove').map(({ id }) => id);
  return { manifest: manifest.manifest, mechanisms, license, revocations: catalog.revocations };
}

function cannotRewrite(release: number, damage: HyperSyncError | null): HyperSyncError {
  const why = damage?.message ?? 'One of its packages is recalled or damaged.';
  return new HyperSyncError(
    codes.releaseUnavailable,
    `Release ${release} is no longer offered by this source, so its generation cannot be written again. ${why}`,
    { hint: `Use a bundle of release ${release}, or move to another release with --channel or --release.` },
  );
}

/** Verifies the active generation as the runtime does, so that an installation repairs whatever the runtime rejects. */
async function damageOf(context: Context): Promise<HyperSyncError | null> {
  try {
    await loadGeneration({ root: context.store.root, anchor: anchorOf(context), fs: context.environment.fs });
    return null;
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || thrown.code === codes.diskError) throw thrown;
    return thrown;
  }
}

/** Keeping a hidden version needs no warning. Installing or replacing one does. */
function isNoteworthy({ id, level }: Withdrawal, changes: readonly Change[]): boolean {
  return level !== 'hidden' || changes.some((change) => change.id === id && change.action !== 'keep');
}

/** Returns the artifacts of a manifest by mechanism ID. The runtime has the ID `runtime`. */
export function entriesOf(manifest: TierManifest): ReadonlyMap<string, ArtifactEntry> {
  return new Map<string, ArtifactEntry>([
    ['runtime', manifest.runtime],
    ...manifest.plugins.map((plugin): [string, ArtifactEntry] => [plugin.mechanism.id, plugin]),
  ]);
}

function repairIfDamaged({ store }: Context, manifest: TierManifest, change: PlanChange): Change {
  const entry = entriesOf(manifest).get(change.id);
  if (change.action !== 'keep' || entry === undefined || store.isIntact(entry)) return change;
  return { ...change, action: 'repair', bytes: entry.tarball.size };
}

/** Rejects a release that changes the content of an installed version, even if it is validly signed (attack N19). */
function rejectChangedVersions(lock: LockFile | null, changes: readonly Change[]): void {
  for (const { action, id, name, to } of changes) {
    const held = id === 'runtime' ? lock?.runtime : lock?.plugins[id];
    if (action !== 'replace' || held?.name !== name) continue;
    throw new HyperSyncError(
      codes.installedVersionChanged,
      `${name} ${to} is installed, but the release lists a different digest for the same version.`,
      {
        details: { package: name, version: to, installed: held.sha512 },
      },
    );
  }
}

/** Sums the unpacked files and the tarball of each download. A partial download keeps the tarball on disk too. */
function neededBytes(changes: readonly Change[], manifest: TierManifest): number {
  const entries = entriesOf(manifest);
  let sum = 0;
  for (const { id, bytes } of changes) {
    const files = bytes === 0 ? [] : (entries.get(id)?.files ?? []);
    sum += bytes + files.reduce((total, file) => total + file.size, 0);
  }
  return sum;
}
