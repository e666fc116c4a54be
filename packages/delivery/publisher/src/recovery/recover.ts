/** @file Makes a workspace that was restored from a backup continue where the served tree left off. */
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { Secret } from '@hypersync/registry-client';
import { readBucketLocation, type BucketLocation } from '../bucket/location.ts';
import { openBucket } from '../bucket/working-copy.ts';
import { INSTALLER_ARCHIVE } from '../installer/sequence.ts';
import { isPresent, keyListDigest, openKeyring, readKeys, writeKeys, type KeyRecord } from '../keyring.ts';
import type { ChangeOptions } from '../publication/change-catalog.ts';
import { readState } from '../tree/catalog-state.ts';
import { lockTree } from '../tree/tree-lock.ts';
import { commitFiles, recoverTree, type TreeFile } from '../tree/tree-transaction.ts';
import { readHeads, requirePublished, type TufHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { adoptTree, type AdoptedTree } from './adopt-tree.ts';
import { recordLostVersions } from './continuity.ts';
import { findLosses, NO_LOSSES, type Losses } from './lost-releases.ts';
import { checkNeededKeys } from './needed-keys.ts';
import { rolesAhead, withPublishedKeys } from './published-keys.ts';
import type { RecoveryPlan } from './recovery-plan.ts';
import { isHeldElsewhere, lostKeys } from './replace-keys.ts';
import { readSeenMetadata, recoveryRefused, type SeenMetadata } from './seen-metadata.ts';
import { signRecovery } from './sign-recovery.ts';
import { restoreSuccessors } from './successors.ts';

const DEFAULT_SKIP = 1000;
const MAX_SKIP = 1_000_000;

/** The surviving tree, or the folders with what is left of a lost one. */
export type RecoverySource =
  | { readonly tree: string | BucketLocation }
  | { readonly seen: readonly string[]; readonly skip?: number | undefined };

/** What {@link recoverWorkspace} recovers from, and how it replaces lost keys. */
export interface RecoveryRequest {
  readonly source: RecoverySource;
  /** The IDs of TUF keys to replace in addition to the lost online keys. */
  readonly revoke?: readonly string[] | undefined;
  /** The URI of the PKCS#11 token for new keys of roles that the backup keeps in files. */
  readonly token?: string | undefined;
  readonly allowWeakerEvidence?: boolean | undefined;
}

/** The result of a recovery. */
export interface Recovery {
  /** The number of files that were copied into the workspace's tree. */
  readonly imported: number;
  /** Whether new metadata was signed, or would be in a dry run. */
  readonly signed: boolean;
  /** The highest release number afterwards. In a dry run, the highest that is known. */
  readonly release: number;
  /** The IDs of the keys that were replaced. */
  readonly replacedKeys: readonly string[];
  /** The IDs of the offline keys that were created after the backup, and that the workspace has no file for. */
  readonly absentKeys: readonly string[];
  /** The versions that hosts may have and the tree lacks, as `name@version`. */
  readonly lostVersions: readonly string[];
  readonly lostReleases: Losses['releases'];
  readonly lostChannels: Losses['channels'];
  /** Whether hosts have been offered an installer that the tree lacks. */
  readonly lostInstaller: boolean;
}

/**
 * Recovers a restored workspace. It opens the keys before it changes anything, and can be run again after a failure.
 * @throws HS-1746 if the source does not continue the workspace's tree, or hosts would refuse the result.
 */
export async function recoverWorkspace(
  workspace: Workspace,
  passphrase: Secret | null,
  request: RecoveryRequest,
  options: ChangeOptions = {},
): Promise<Recovery> {
  try {
    return await recover(workspace, passphrase, request, options);
  } catch (cause) {
    if (!isHyperSyncError(cause) || cause.code !== codes.keyFileUnreadable) throw cause;
    const hint =
      'Check the passphrase, mount the key, or run this command in a ceremony with hyper-publish keys ceremony start. ' +
      'If a targets key or one root key is lost, pass its ID to --revoke.';
    throw new HyperSyncError(cause.code, cause.message, { hint, cause });
  }
}

async function recover(
  workspace: Workspace,
  passphrase: Secret | null,
  { source, token, revoke = [], allowWeakerEvidence = false }: RecoveryRequest,
  options: ChangeOptions,
): Promise<Recovery> {
  const dryRun = options.dryRun ?? false;
  const planFor = ({ seen, records, skip, resetKeys }: Findings): RecoveryPlan => {
    const lost = lostKeys(readKeys(workspace), records, [...revoke, ...resetKeys]);
    return { seen, records, lost, skip, token, allowWeakerEvidence };
  };
  const isSigned = ({ skip, lost }: RecoveryPlan): boolean => skip !== null || lost.length > 0;
  const check = (findings: Findings): void => {
    const planned = planFor(findings);
    if (!dryRun && isSigned(planned)) checkNeededKeys(workspace, passphrase, planned);
  };
  const found =
    'tree' in source
      ? await fromTree(workspace, source.tree, dryRun, check)
      : await fromSeen(workspace, source, dryRun, check);
  const plan = planFor(found);
  const { seen, records, lost, skip } = plan;
  const stored = readKeys(workspace);
  const signed = isSigned(plan);
  if (!dryRun) await restoreSuccessors(workspace, openKeyring(workspace, passphrase, records), seen);
  // A dry run imports nothing, so it can show a plan only if the change builds on the workspace's own tree.
  if (dryRun ? skip !== null : signed) {
    await signRecovery(workspace, passphrase, plan, options);
  } else if (!dryRun && keyListDigest(records) !== keyListDigest(stored)) {
    writeKeys(workspace, records);
  }
  const absent = records.filter(
    (key) =>
      key.state === 'active' &&
      isHeldElsewhere(key.role) &&
      !stored.some(({ id }) => id === key.id) &&
      !lost.includes(key) &&
      !isPresent(workspace, key),
  );
  return {
    imported: found.imported,
    signed,
    release: Math.max(readState(workspace.paths.tree, workspace.vendor).release, ...seen.map((one) => one.release)),
    replacedKeys: lost.map(({ id }) => id),
    absentKeys: absent.map(({ id }) => id),
    lostVersions: Object.keys(found.losses.versions).sort(),
    lostReleases: found.losses.releases,
    lostChannels: found.losses.channels,
    lostInstaller: found.lostInstaller,
  };
}

interface Findings {
  readonly seen: readonly SeenMetadata[];
  readonly records: readonly KeyRecord[];
  readonly imported: number;
  readonly skip: RecoveryPlan['skip'];
  readonly losses: Losses;
  readonly lostInstaller: boolean;
  /** The IDs of keys that are replaced so that hosts forget the snapshot that they have accepted. */
  readonly resetKeys: readonly string[];
}

/** Runs before anything is written, and throws to prevent that. */
type Check = (findings: Findings) => void;

async function fromTree(
  workspace: Workspace,
  tree: string | BucketLocation,
  dryRun: boolean,
  check: Check,
): Promise<Findings> {
  const findingsIn = ({ seen, records, files }: AdoptedTree): Findings => ({
    seen: [seen],
    records,
    imported: files,
    skip: null,
    losses: NO_LOSSES,
    lostInstaller: false,
    resetKeys: [],
  });
  const adopted = await adoptTree(workspace, tree, dryRun, (verified) => {
    checkNotAhead(verified.records, verified.seen);
    check(findingsIn(verified));
  });
  return findingsIn(adopted);
}

async function fromSeen(
  workspace: Workspace,
  source: Extract<RecoverySource, { seen: unknown }>,
  dryRun: boolean,
  check: Check,
): Promise<Findings> {
  const { skip = DEFAULT_SKIP } = source;
  if (!Number.isInteger(skip) || skip < 1 || skip > MAX_SKIP)
    throw new HyperSyncError(codes.invalidUsage, `--skip must be from 1 to ${MAX_SKIP}, but it is ${skip}.`);
  const heads = readHeads(workspace.paths.tree);
  requirePublished(heads);
  const seen = await Promise.all(source.seen.map((folder) => readSeenMetadata(workspace, folder)));
  const ordered = seen.toSorted((a, b) => a.root.version - b.root.version || a.targets.version - b.targets.version);
  const newest = ordered.at(-1);
  if (newest === undefined) throw new HyperSyncError(codes.invalidUsage, '--lost needs --seen.');
  const now = workspace.clock.now();
  const records = ordered.reduce((list, { keys }) => withPublishedKeys(list, keys, now), readKeys(workspace));
  if (newest.root.version >= (heads.root?.document.signed.version ?? 0)) checkNotAhead(records, newest);
  const losses = await findLosses(workspace, source.seen, seen);
  // Hosts refuse a snapshot that drops a role, unless its key has changed.
  const dropsTier = newest.catalog.tiers.some((tier) => !heads.tiers.has(tier));
  const resetKeys = records
    .filter(({ role, state }) => dropsTier && role === 'snapshot' && state === 'active')
    .map(({ id }) => id);
  const lostInstaller = hasLaterInstaller(newest, heads);
  const findings = { seen, records, imported: newest.newRoots.length, skip, losses, lostInstaller, resetKeys };
  check(findings);
  if (!dryRun) {
    await importRoots(workspace, newest.newRoots);
    if (Object.keys(losses.versions).length > 0) recordLostVersions(workspace, losses.versions);
  }
  return findings;
}

function hasLaterInstaller({ targets }: SeenMetadata, { targets: own }: TufHeads): boolean {
  const digest = targets.targets[INSTALLER_ARCHIVE]?.hashes['sha512'];
  if (digest === undefined || digest === own?.targets[INSTALLER_ARCHIVE]?.hashes['sha512']) return false;
  return own?.targets[INSTALLER_ARCHIVE] === undefined || targets.version > own.version;
}

/**
 * Throws HS-1746 if the workspace has a key that the newest known root does not list. Such a key shows that a later
 * root exists, whose version must not be reused.
 */
function checkNotAhead(records: readonly KeyRecord[], { keys, root }: SeenMetadata): void {
  const roles = rolesAhead(records, keys).filter((role) => role in root.roles);
  if (roles.length === 0) return;
  throw recoveryRefused(
    `The key list has later ${roles.join(' and ')} keys than root ${root.version}, so a later root has been published.`,
    'Pass --lost, and name a folder that has that root with --seen, such as the installation of a host that has upgraded since.',
  );
}

async function importRoots(workspace: Workspace, roots: readonly TreeFile[]): Promise<void> {
  if (roots.length === 0) return;
  const unlock = await lockTree(workspace.paths.tree);
  try {
    recoverTree(workspace.paths.tree);
    const location = readBucketLocation(workspace.directory);
    if (location === null) commitFiles(workspace.paths.tree, roots);
    else await (await openBucket(workspace, location, undefined)).commit(roots);
  } finally {
    unlock();
  }
}
