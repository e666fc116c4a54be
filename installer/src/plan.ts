import { codes, HyperSyncError } from '@hypersync/base';
import {
  planChanges,
  tierName,
  yankOf,
  type ArtifactEntry,
  type LockFile,
  type PlanChange,
  type Revocation,
  type TierId,
  type TierManifest,
} from '@hypersync/manifest';
import type { Context } from './context.ts';
import type { Origin } from './origin.ts';
import { preflight, throwFirstFailure } from './preflight.ts';
import { refuseQuarantined } from './quarantine.ts';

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
  readonly manifestSha512: string;
  readonly changes: readonly Change[];
  /** Signed metadata files (revocations, license keys, signer policy, manifest) that differ from the installed ones. */
  readonly records: readonly string[];
  readonly downloadBytes: number;
  readonly warnings: readonly string[];
  /** False if there is nothing to do. */
  readonly pending: boolean;
}

/** A plan together with the lock file of the current generation, if any. */
export interface Planned {
  readonly plan: Plan;
  readonly lock: LockFile | null;
}

/** Compares the installation with the signed release. Throws if the release cannot be installed on this machine. */
export function makePlan(context: Context, origin: Origin): Planned {
  const { manifest } = origin.manifest;
  const state = context.store.state();
  const current = state.generations.find((generation) => generation.current) ?? null;
  const lock = current?.lock ?? null;
  const changes = planChanges(lock, manifest).map((change) => repairIfDamaged(context, manifest, change));
  rejectChangedVersions(lock, changes);
  const yanks = checkYanks(changes, manifest, origin.catalog.revocations.yanked);
  const checks = preflight(context, manifest, {
    neededBytes: neededBytes(changes, manifest),
    latestSignedTime: origin.catalog.latestSignedTime,
  });
  throwFirstFailure(checks);
  const records = lock === null ? [] : changedRecords(context, lock.generation, origin);
  const pending = lock === null || records.length > 0 || changes.some((change) => change.action !== 'keep');
  const untested = !pending && current?.health !== 'healthy';
  return {
    lock,
    plan: {
      schemaVersion: 1,
      kind: 'plan',
      tier: manifest.tier,
      registry: origin.registry,
      base: lock === null ? null : { generation: lock.generation, release: lock.manifest.release },
      release: manifest.release,
      manifestSha512: origin.manifest.sha512,
      changes,
      records,
      downloadBytes: changes.reduce((sum, change) => sum + change.bytes, 0),
      warnings: [
        ...yanks,
        ...checks.filter((check) => check.status === 'warn').map((check) => check.message),
        ...(untested ? ['the installed generation has not passed its self-test yet'] : []),
        ...(origin.decision.state === 'grace' ? [origin.decision.reason] : []),
      ],
      pending,
    },
  };
}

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

/**
 * Checks the plan against yanked versions and returns warnings. A blocked version cannot be newly installed. An
 * installed version can be kept or repaired unless it is quarantined.
 */
function checkYanks(
  changes: readonly Change[],
  manifest: TierManifest,
  yanked: readonly Revocation[],
): readonly string[] {
  const entries = entriesOf(manifest);
  const list = { schemaVersion: 1, kind: 'revocations', yanked } as const;
  const warnings: string[] = [];
  for (const { id, action } of changes) {
    const entry = entries.get(id);
    const yank = entry === undefined ? null : yankOf(list, entry.name, entry.version);
    if (entry === undefined || yank === null) continue;
    refuseQuarantined(entry, list);
    const instead = yank.replacement === null ? '' : ` Use ${yank.replacement} instead.`;
    const message = `${entry.name} ${entry.version} was yanked (${yank.level}): ${yank.reason}${instead}`;
    const isNew = action !== 'keep' && action !== 'repair';
    if (isNew && yank.level === 'block') {
      throw new HyperSyncError(codes.versionBlocked, message, {
        details: { package: entry.name, version: entry.version, level: yank.level, replacement: yank.replacement },
      });
    }
    if (isNew || yank.level !== 'hidden') warnings.push(message);
  }
  return warnings;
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

/** Metadata files that change with every renewal and do not warrant a new generation. */
const FRESHNESS = new Set(['timestamp.json', 'snapshot.json']);

/**
 * Lists the signed metadata files that differ from the generation's. Any difference causes a new generation even if no
 * package changed, which is how yanks and license revocations reach the disk.
 */
function changedRecords({ environment, store }: Context, generation: number, origin: Origin): readonly string[] {
  const folder = `${store.root}/generations/${generation}/metadata`;
  const changed: string[] = [];
  for (const [name, bytes] of origin.catalog.files()) {
    if (FRESHNESS.has(name)) continue;
    let kept: Uint8Array | null = null;
    try {
      kept = environment.fs.readFile(`${folder}/${name}`, bytes.length);
    } catch {
      // A missing, longer or unreadable file counts as changed.
    }
    if (kept === null || Buffer.compare(kept, bytes) !== 0) changed.push(name);
  }
  return changed.sort();
}

/** Formats a plan as a count per action, followed by one line per change. */
export function planText(plan: Plan, verbs: 'would' | 'will'): string {
  const counted = new Map<string, number>();
  for (const { action } of plan.changes) counted.set(action, (counted.get(action) ?? 0) + 1);
  const order = ['add', 'upgrade', 'downgrade', 'replace', 'repair', 'remove', 'keep'];
  const counts = order.flatMap((action) => {
    const count = counted.get(action);
    return count === undefined ? [] : [`${count} to ${action}`];
  });
  const lines = [`Tier ${tierName(plan.tier)}, release ${plan.release}: ${counts.join(', ')}.`];
  for (const { action, name, from, to } of plan.changes) {
    if (action === 'keep') continue;
    const versions = from === null ? to : to === null || from === to ? from : `${from} -> ${to}`;
    lines.push(`  ${MARKS[action]} ${name} ${versions ?? ''}`.trimEnd());
  }
  if (plan.records.length > 0) lines.push(`  ~ signed metadata: ${plan.records.join(', ')}`);
  if (!plan.pending) lines.push('Nothing to do: this release is already installed.');
  else if (verbs === 'would')
    lines.push('Nothing was changed. To make these changes, run hyper-install apply with the same --tier.');
  return lines.join('\n');
}

const MARKS = { add: '+', upgrade: '~', downgrade: '~', replace: '~', repair: '!', remove: '-', keep: '=' } as const;
