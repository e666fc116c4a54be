import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { codes, HyperSyncError, isHyperSyncError, LIMITS, sha512Hex } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import { loadCatalog, RELEASE_PATHS, TIERS, type Catalog } from '@hypersync/manifest';
import type { Secret } from '@hypersync/registry-client';
import { checkAddress } from '../address/signed-address.ts';
import { readBucketLocation } from '../bucket/location.ts';
import type { Bucket } from '../bucket/working-copy.ts';
import { withEvidence } from '../additional-evidence/update.ts';
import { readState, type CatalogState, type PublishedArtifact } from '../tree/catalog-state.ts';
import { deferralOf } from '../ceremony/deferral.ts';
import { isTracked } from '../clone/git.ts';
import { checkTreeIntact } from '../clone/intact-tree.ts';
import { checkNotBehindRegistry } from '../clone/served-tree.ts';
import { readBounded } from '../durable-files.ts';
import { roleExpiries, type RoleExpiry } from '../expiry.ts';
import { adoptKeys, keyListDigest, openKeyring, stageKeys, type Keyring, type KeyRole } from '../keyring.ts';
import { npmMetadataFiles, packagePath } from '../tree/npm-metadata.ts';
import { readMirrors } from '../mirrors/registered.ts';
import { ownCheckout } from '../own-checkout.ts';
import { checkKeysMatchTree, checkLostVersions } from '../recovery/continuity.ts';
import { withPublishedRelease } from '../releases/adopt.ts';
import { digestOf, type Draft } from '../releases/draft.ts';
import { stableRelease } from '../releases/history.ts';
import { withReplacedSignatures } from '../releases/re-signed.ts';
import { planPublication } from './compare-trees.ts';
import { describeChannels, type PublicationPlan } from './publication-plan.ts';
import { isRenewed, signMetadata } from './release.ts';
import { verifyAsClient } from './self-check.ts';
import type { Signer } from '../signer.ts';
import { availableSuccessors, type SuccessorFiles } from '../successors/successor-files.ts';
import { withoutSuperseded } from '../successors/superseded.ts';
import { logFile, publisherOf, type LoggedChange } from '../tree/change-log.ts';
import { isStatePath, stateFiles } from '../tree/state-files.ts';
import { supersededInstallers, supersededMetadata } from '../tree/superseded-files.ts';
import { lockTree } from '../tree/tree-lock.ts';
import { commitFiles, isInterrupted, recoverTree, type TreeFile } from '../tree/tree-transaction.ts';
import {
  isoSeconds,
  listedManifests,
  readHeads,
  rootDocument,
  signDocument,
  type TufHeads,
} from '../tree/tuf-author.ts';
import { catalogOf } from '../workspace-catalog.ts';
import type { Workspace } from '../workspace.ts';

/** A requested change to the catalog: the next state and the files that it needs. */
export interface CatalogChange {
  readonly state: CatalogState;
  /** New tarballs, bundles, manifests and notes, by path. */
  readonly artifacts: readonly TreeFile[];
  /** See `Draft.warnings`. */
  readonly warnings?: readonly string[];
  /** The catalog, if the change has read it. The plan then says what each tier lacks of it. */
  readonly catalog?: Catalog;
  /** See `ReleaseRequest.resign`. */
  readonly resign?: ReadonlyMap<KeyRole, readonly Signer[]>;
  /** The version of a new root to sign with the new keys. It is written after all other files. */
  readonly rootVersion?: number;
  /** The keys after the change. Defaults to the current keys. */
  readonly keyring?: Keyring;
  /** See `ReleaseRequest.isMetadataRenewal`. */
  readonly isMetadataRenewal?: boolean;
  /** The successors of licenses, if the change has derived them itself. */
  readonly successors?: SuccessorFiles;
  /** Marks the revocation of a license, which deletes superseded successors even if it is repeated. */
  readonly isRevocation?: boolean;
  /** Marks a change that cannot invalidate the additional bundles of earlier versions, unless their policy changes. */
  readonly isRoutine?: boolean;
  /** The only package whose packument the change affects. By default, all are derived, which repairs damaged ones. */
  readonly onlyPackument?: string;
  /** Leaves the evidence policy and the additional bundles alone, so that no offline key or service is needed. */
  readonly keepsEvidence?: boolean;
  /** The served files of a change that a ceremony has signed. They are verified and written as they are. */
  readonly signed?: readonly TreeFile[];
}

/** The inputs of a change, all read under the tree lock. */
export interface ChangeContext {
  readonly heads: TufHeads;
  /** The unchanged state, for the functions that add releases and channels. */
  readonly draft: Draft;
  readonly keyring: Keyring;
  readonly now: number;
  /** If true, nothing will be written, so nothing needs to be signed. */
  readonly dryRun: boolean;
}

/** The options common to all commands that change the registry tree. */
export interface ChangeOptions {
  /**
   * Computes the plan without writing anything.
   * @default false
   */
  readonly dryRun?: boolean;
  /**
   * How long to wait for another publisher's lock, in ms.
   * @default 60000
   */
  readonly waitMs?: number;
  /** The tiers and mechanisms for `publish` to apply. Defaults to the workspace's catalog. */
  readonly catalog?: Catalog;
  /** Called with the plan before anything is written. */
  readonly onPlan?: (plan: PublicationPlan) => void;
  /** Called before each change to the tree. Tests use it to inject crashes. */
  readonly onStep?: (step: string) => void;
}

/** The outcome of a change to the registry tree. */
export interface ChangeResult {
  readonly plan: PublicationPlan;
  /** False for a dry run, or if there was nothing to write. */
  readonly written: boolean;
  /** The number of files written to the tree. */
  readonly files: number;
  /** Whether an interrupted publication was completed first. */
  readonly recovered: boolean;
  /** When each role in the tree expires, after the change. */
  readonly expiries: readonly RoleExpiry[];
}

/**
 * Applies a change to the registry tree. Every publisher command goes through these steps: lock the tree, complete any
 * interrupted publication, compute the change, report the plan, verify the result as a client would, and write it.
 * If the tree has been moved to a bucket, the commit there comes first.
 * @throws HS-1709 if the tree is locked, HS-1718 if clients would reject the result, HS-1824 if another writer changed
 * the bucket, or HS-1706 if signing needs a passphrase. A dry run needs none, and does not contact the bucket.
 */
export async function changeCatalog(
  workspace: Workspace,
  passphrase: Secret | null,
  options: ChangeOptions,
  change: (state: CatalogState, context: ChangeContext) => Promise<CatalogChange>,
): Promise<ChangeResult> {
  const { tree } = workspace.paths;
  const dryRun = options.dryRun ?? false;
  const unlock = await lockTree(tree, options.waitMs);
  try {
    const wasJournaled = !dryRun && recoverTree(tree, options.onStep);
    checkTreeIntact(workspace);
    const bucket = dryRun ? null : await bucketOf(workspace, options);
    const recovered = wasJournaled || bucket?.recovered === true;
    if (dryRun && isInterrupted(tree)) {
      workspace.onProgress({ step: 'note', detail: 'an interrupted publication will be completed first' });
    }
    const stored = readState(tree, workspace.vendor);
    if (!dryRun) adoptKeys(workspace, stored.keys);
    const keyring = openKeyring(workspace, passphrase);
    const now = workspace.clock.now();
    const heads = readHeads(tree);
    const catalog = (): Catalog => options.catalog ?? usableCatalog(workspace);
    const draft = withPublishedRelease({ tree, now, state: stored, artifacts: [] }, listedManifests(heads), catalog);
    const context = { heads, draft, keyring, now, dryRun };
    const asked = await change(draft.state, context);
    checkContinuity(workspace, asked, context);
    if (!dryRun && asked.signed === undefined) await checkNotBehind(workspace, heads);
    const changed = asked.keepsEvidence === true ? asked : await withEvidence(workspace, passphrase, asked, context);
    const { state, artifacts } =
      changed.signed === undefined ? withReplacedSignatures({ ...draft, ...changed }, draft.state) : asked;
    const complete = { ...changed, state, artifacts };
    const outlook = { ...outlookOf(draft, complete, catalog), warnings: asked.warnings ?? [] };
    const plan = planPublication(draft, outlook, changed.catalog ?? catalog);
    options.onPlan?.(plan);
    // A metadata renewal does not start the history of an older tree, because it signs no index.
    const isRenewal = changed.isMetadataRenewal === true && state === draft.state;
    const wanted = withRootRenewal(workspace, isRenewal ? { ...complete, state: stored } : complete, context);
    const files = dryRun ? 0 : await writeChange(workspace, wanted, context, { ...options, bucket, plan });
    if (!dryRun && deferralOf(workspace) === undefined) workspace.onPublished?.();
    const result = { plan, written: files > 0, files };
    return { ...result, recovered, expiries: roleExpiries(readHeads(tree), now) };
  } finally {
    unlock();
  }
}

/** Throws HS-1745 if the registry or a mirror has a publication that this copy of the workspace lacks. */
async function checkNotBehind(workspace: Workspace, heads: TufHeads): Promise<void> {
  await checkNotBehindRegistry(workspace, heads);
  if (readMirrors(workspace).length > 0)
    await (await import('../mirrors/sync.ts')).checkNotBehindMirrors(workspace, heads);
}

/** Throws HS-1745 if the keys and the tree are from different times, or HS-1703 if a lost version would change. */
function checkContinuity(workspace: Workspace, change: CatalogChange, context: ChangeContext): void {
  if (change.signed !== undefined) return;
  if (!context.dryRun)
    checkKeysMatchTree(workspace, context.keyring.records, { ...context, state: context.draft.state });
  if (change.isMetadataRenewal === true) return;
  checkLostVersions(workspace, change.state);
  checkAddress(workspace, change.state);
}

/**
 * Returns the workspace's catalog, or the standard catalog if the workspace's is invalid. An unfinished edit must not
 * block a recall.
 */
function usableCatalog(workspace: Workspace): Catalog {
  try {
    return catalogOf(workspace);
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    return loadCatalog(join(ownCheckout(), 'manifests'));
  }
}

/** Returns the tree as it will be. A ceremony that release 0.2.0 started has manifests, but no record of them. */
function outlookOf(before: Draft, { state, artifacts, signed }: CatalogChange, catalog: () => Catalog): Draft {
  const after = { ...before, state, artifacts: signed ?? artifacts };
  if (signed === undefined || state.releases !== undefined) return after;
  const manifests = { ...stableRelease(before.state)?.manifests };
  for (const { path, bytes } of signed) {
    const tier = TIERS.find((slug) => path === `tuf/${RELEASE_PATHS.manifest(slug, sha512Hex(bytes))}`);
    if (tier !== undefined) manifests[tier] = digestOf(bytes);
  }
  return withPublishedRelease(after, manifests, catalog);
}

async function bucketOf(workspace: Workspace, { onStep }: ChangeOptions): Promise<Bucket | null> {
  const location = readBucketLocation(workspace.directory);
  return location && (await import('../bucket/working-copy.ts')).openBucket(workspace, location, onStep);
}

/** Signs, verifies and writes a change. Returns the number of files written. */
async function writeChange(
  workspace: Workspace,
  wanted: CatalogChange,
  context: ChangeContext,
  { bucket, plan, ...options }: ChangeOptions & { readonly bucket: Bucket | null; readonly plan: PublicationPlan },
): Promise<number> {
  const { tree } = workspace.paths;
  const { heads, keyring, now } = context;
  const ring = wanted.keyring ?? keyring;
  const resign = wanted.resign ?? new Map<KeyRole, readonly Signer[]>();
  const publishedBy = publisherOf(workspace);
  const state = { ...withPublisher(wanted.state, plan.release.from, publishedBy), keys: keyListDigest(ring.records) };
  const isMetadataRenewal = wanted.isMetadataRenewal ?? false;
  const request = {
    workspace,
    keyring: ring,
    heads,
    state,
    artifacts: wanted.artifacts,
    now,
    resign,
    isMetadataRenewal,
    successors: await successorsAfter(workspace, wanted, context),
  };
  const { rootVersion } = wanted;
  const last = rootVersion === undefined ? [] : [await signedRoot(rootVersion, ring, resign.get('root') ?? [], now)];
  // A rotation before the first publication changes only the keys and the root.
  const isKeysOnly = heads.timestamp === null && wanted.keyring !== undefined && wanted.artifacts.length === 0;
  const made = { state, files: isKeysOnly || wanted.signed !== undefined ? [] : await signMetadata(request) };
  const served =
    wanted.signed ??
    servedFiles(workspace, ring, { ...wanted, isMetadataRenewal: isMetadataRenewal || isKeysOnly }, made, last);
  const changed = withState(served, state).filter(
    (file) => bucket?.has(file.path) === false || !hasContent(tree, file),
  );
  const deferral = deferralOf(workspace);
  deferral?.stage(changed, ring.records);
  // An interrupted commit to a bucket may have been a revocation, whose files are still to be deleted.
  const mustDelete = wanted.isRevocation === true || bucket?.recovered === true;
  if (deferral !== undefined || (changed.length === 0 && !mustDelete)) return 0;
  // A ceremony or a recovery may revoke a license or a key too.
  const mayRevoke = mustDelete || wanted.keyring !== undefined || wanted.signed !== undefined;
  const { files, remove: successors } = await withoutSuperseded(tree, heads, changed, { keepsPrevious: !mayRevoke });
  const remove = [...successors, ...supersededInstallers(tree, state, served), ...supersededMetadata(workspace, files)];
  if (!isKeysOnly && files.length > 0) {
    workspace.onProgress({ step: 'check', detail: 'verifying the release as an installer would' });
    await verifyAsClient(tree, workspace, files, { records: ring.records, now });
  }
  if (files.length > 0) workspace.onProgress({ step: 'write', detail: `${files.length} files` });
  if (wanted.keyring !== undefined) stageKeys(workspace, ring.records);
  if (files.length + remove.length > 0) {
    const logged = [logFile(tree, loggedChange(workspace, state, plan, { now, publishedBy })), ...files];
    if (bucket === null) commitFiles(tree, logged, options.onStep, remove);
    else await bucket.commit(logged, remove);
  }
  adoptKeys(workspace, made.state.keys);
  if (mayRevoke) await bucket?.deleteGarbage();
  if (wanted.keyring !== undefined && isTracked(workspace))
    workspace.onProgress({
      step: 'warning:',
      detail: 'keys/ has changed, and Git ignores it; save it to your secrets',
    });
  return files.length;
}

/**
 * Derives the successors of licenses again if a change can affect them, and with each metadata renewal, which thereby
 * makes up for a failed publication and drops old entries. Other changes do not read the license ledger.
 */
async function successorsAfter(
  workspace: Workspace,
  { successors, signed, state, keyring, isMetadataRenewal }: CatalogChange,
  context: ChangeContext,
): Promise<SuccessorFiles | undefined> {
  if (successors !== undefined || signed !== undefined) return successors;
  const revokes = !isDeepStrictEqual(state.revokedSerials, context.draft.state.revokedSerials);
  const isAffected = revokes || keyring !== undefined || isMetadataRenewal === true || context.heads.snapshot === null;
  if (!isAffected) return undefined;
  return availableSuccessors({ ...context, workspace, state, keyring: keyring ?? context.keyring });
}

/** Adds a new root version to the change if the current root is due for renewal. */
function withRootRenewal(workspace: Workspace, change: CatalogChange, context: ChangeContext): CatalogChange {
  const root = context.heads.root?.document.signed;
  if (change.signed !== undefined) return change;
  if (context.dryRun || change.rootVersion !== undefined || root === undefined) return change;
  return isRenewed('root', root, { workspace, ...context }) ? { ...change, rootVersion: root.version + 1 } : change;
}

/** Signs a root with the active root keys, and any outgoing keys that the previous root's threshold needs. */
async function signedRoot(
  version: number,
  keyring: Keyring,
  outgoing: readonly Signer[],
  now: number,
): Promise<TreeFile> {
  const signers = [...keyring.signersOf('root'), ...outgoing];
  const bytes = await signDocument(rootDocument(version, keyring.records, now), signers);
  return { path: `tuf/metadata/${version}.root.json`, bytes };
}

/** Records who makes the releases that follow the release `last`. A ceremony's keep the one who started it. */
function withPublisher(state: CatalogState, last: number, publishedBy: string): CatalogState {
  const releases = state.releases?.map((record) => (record.number > last ? { publishedBy, ...record } : record));
  return releases === undefined ? state : { ...state, releases };
}

function loggedChange(
  { command }: Workspace,
  { releases = [] }: CatalogState,
  plan: PublicationPlan,
  { now, publishedBy }: { readonly now: number; readonly publishedBy: string },
): LoggedChange {
  const channels = plan.channels ?? [];
  const details = [
    ...describeChannels(Object.fromEntries(channels.flatMap(({ channel, to }) => (to ? [[channel, to]] : [])))),
    ...channels.filter(({ to }) => to === null).map(({ channel }) => `Channel ${channel} is removed.`),
    ...(plan.details ?? []),
  ];
  const made = releases.map(({ number }) => number).filter((number) => number > plan.release.from);
  return { time: isoSeconds(now), publishedBy, command: command ?? null, releases: made, details };
}

/** Adds the files of the state, before the timestamp and the root, which make a change visible. */
function withState(files: readonly TreeFile[], state: CatalogState): readonly TreeFile[] {
  const served = files.filter(({ path }) => !isStatePath(path));
  const last = served.findIndex(({ path }) => /^tuf\/metadata\/(timestamp|\d+\.root)\.json$/.test(path));
  return [
    ...served.slice(0, last < 0 ? served.length : last),
    ...stateFiles(state),
    ...(last < 0 ? [] : served.slice(last)),
  ];
}

/** Lists the served files of a change in the order in which they must become visible. */
function servedFiles(
  workspace: Workspace,
  keyring: Keyring,
  { artifacts, isMetadataRenewal = false, onlyPackument }: CatalogChange,
  made: { readonly state: CatalogState; readonly files: readonly TreeFile[] },
  last: readonly TreeFile[],
): readonly TreeFile[] {
  const { tree } = workspace.paths;
  const fresh = new Map(artifacts.map((file) => [file.path, file.bytes]));
  const tarballOf = ({ entry }: PublishedArtifact): Uint8Array => {
    const path = packagePath(entry.name, entry.version, 'tgz');
    const bytes = fresh.get(path) ?? readBounded(join(tree, path), LIMITS.tarballBytes);
    if (bytes === null) throw new HyperSyncError(codes.treeInconsistent, `${join(tree, path)} is missing.`);
    return bytes;
  };
  const npmFiles = isMetadataRenewal
    ? []
    : npmMetadataFiles(made.state, workspace, keyring.records, tarballOf, onlyPackument);
  const metadata = made.files.filter((file) => file.path !== 'tuf/metadata/timestamp.json');
  const timestamp = made.files.filter((file) => file.path === 'tuf/metadata/timestamp.json');
  // Releases can share a file, such as their notes.
  const distinct = [...fresh].map(([path, bytes]) => ({ path, bytes }));
  return [...distinct, ...npmFiles, ...metadata, ...timestamp, ...last];
}

function hasContent(tree: string, file: TreeFile): boolean {
  const path = join(tree, file.path);
  if (!pathExists(path)) return false;
  const present = readBounded(path, Number.MAX_SAFE_INTEGER);
  return present !== null && Buffer.compare(present, file.bytes) === 0;
}
