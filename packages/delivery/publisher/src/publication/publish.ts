import { codes, HyperSyncError } from '@hypersync/base';
import { inChannel } from '../releases/advance-channel.ts';
import { STABLE, type Catalog, type TierId } from '@hypersync/manifest';
import type { Secret } from '@hypersync/registry-client';
import { evidencePolicy, unconfiguredEvidence } from '../additional-evidence/policy.ts';
import { listBuilds, settledBuilds, withTarball, type BuildFacts } from '../builds.ts';
import { readRecords } from '../licenses/records.ts';
import { checkChannel } from '../releases/channel-names.ts';
import { tiersOf, type Draft } from '../releases/draft.ts';
import { findChannel, refusal, requireRelease, stableRelease } from '../releases/history.ts';
import { withStep } from '../releases/release-lines/steps.ts';
import { withNextRelease } from '../releases/next-release.ts';
import { readSigstore } from '../sigstore/settings.ts';
import {
  artifactOf,
  artifactsIn,
  compareVersions,
  isInChannel,
  isPreRelease,
  withArtifact,
  type CatalogState,
  type PublishedArtifact,
  type Stage,
} from '../tree/catalog-state.ts';
import { tierContents } from '../tree/tier-contents.ts';
import { requirePublished } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { catalogEntries } from './catalog-entries.ts';
import { changeCatalog, type ChangeOptions, type ChangeResult } from './change-catalog.ts';
import { namedVersions } from './named-versions.ts';
import { selectBuilds, requirePublishedVersion, shortId } from './package-names.ts';
import { checkBuilds, withCheckedUpgrades } from './publish-checks.ts';
import { withNamedRelease } from './publish-named.ts';
import { checkFileNames, signVersion, unsignedVersion } from './sign-build.ts';
import { publishTestPackage } from './test-package.ts';

/** The most candidates that a message names. */
const MAX_PASSED_OVER = 20;

/** The options of {@link publish}. */
export interface PublishOptions extends ChangeOptions {
  /**
   * The packages to publish, each as `name`, `name@version` or a mechanism ID. The new release differs from its base
   * only by these packages. Without this option, the release takes everything that is new in the workspace.
   */
  readonly only?: readonly string[];
  /**
   * The name or number of the base for `only`. By default, the channel's release and its rollout's release are both
   * bases.
   */
  readonly from?: string;
  /** Gives the packages in `only` the workspace's tiers and settings. Without `only`, it changes only the limits. */
  readonly withSettings?: boolean;
  /** See `ChannelRequest.dropFixes`. */
  readonly dropFixes?: boolean;
  /** Makes hosts install the release before any release that descends from it. */
  readonly required?: boolean;
  /**
   * The stage of the new versions. A `candidate` is served, but makes no release. By default, only pre-release versions
   * are candidates.
   */
  readonly stage?: Stage;
  /**
   * The channel that gets the release. Naming one also releases the candidates in `only`.
   * @default 'stable'
   */
  readonly channel?: string;
  /** The name of the release. */
  readonly name?: string;
  /** The text that hosts show in their plans. */
  readonly notes?: string;
}

/**
 * Signs and publishes the workspace's builds as a release, and renews expiring metadata. It is idempotent.
 * @throws HS-1703 if a published version would change, HS-1712 if no tier would be complete, HS-1791 if the channel
 * cannot take the release, HS-1792 if a plugin rejects its settings, or HS-2099 if it fails a check.
 */
export async function publish(
  workspace: Workspace,
  passphrase: Secret | null,
  options: PublishOptions = {},
): Promise<ChangeResult> {
  const { only = [], channel = STABLE, name, notes } = options;
  checkOptions(options);
  const note = (detail: string): void => workspace.onProgress({ step: 'note', detail });
  return changeReleases(workspace, passphrase, options, async (before, { draft: start, keyring, now, dryRun }) => {
    checkChannel(before, channel);
    const stored = listBuilds(workspace, settledBuilds(before, only));
    const hasBase =
      (only.length > 0 || options.withSettings === true) &&
      options.stage !== 'candidate' &&
      (options.from ?? stableRelease(before)) !== null;
    const versions = hasBase ? namedVersions(before, stored, only, options) : null;
    const builds =
      versions === null
        ? selectBuilds(stored, only)
        : stored.filter((build) => versions.some((one) => one.name === build.name && one.version === build.version));
    const entries = catalogEntries(workspace, builds, options.catalog);
    const { catalog } = entries;
    const fresh = builds
      .filter((build) => isNew(build, builds, before, note))
      .map((build) => withTarball(workspace, build));
    await checkBuilds(fresh, (build) => entries.ofBuild(build));
    const ids = fresh.map((build) => `${build.name}@${build.version}`);
    if (!dryRun && ids.length > 0)
      workspace.onProgress({ step: 'sign', detail: ids.length > 3 ? `${ids.length} packages` : ids.join(', ') });
    let draft = start;
    for (const build of fresh) {
      checkFileNames(build.name, build.version);
      const placement = entries.ofBuild(build);
      if (build.mechanism !== null && placement === null)
        note(`${build.name} is in no tier, because manifests/tier-mapping.json does not list ${build.mechanism}`);
      const unsigned = unsignedVersion(build, placement, now);
      const { artifact, files } = dryRun ? unsigned : await signVersion(unsigned, build, workspace, keyring);
      draft = { ...draft, state: withArtifact(draft.state, artifact), artifacts: [...draft.artifacts, ...files] };
    }
    if (versions !== null) {
      draft = withNamedRelease(draft, { ...options, versions, entries, before, note });
    } else if (options.stage !== 'candidate') {
      const released = options.channel !== undefined && only.length > 0 ? builds : fresh;
      const state = withReleased(draft.state, released, options, note);
      draft = withNextRelease(
        { ...draft, state },
        { channel, name, notes, catalog, entries, dropFixes: options.dropFixes },
      );
    }
    const stable = stableRelease(draft.state);
    // A dry run shows what the tiers lack instead, unless nothing is built at all.
    if (stable === null && (!dryRun || builds.length === 0)) throw noCompleteTier(draft, catalog);
    draft = await withCheckedUpgrades(draft, before);
    if (options.required === true && stable !== null) draft = withRequiredRelease(draft, before, options);
    const policy = evidencePolicy(keyring.records, readSigstore(workspace.directory)?.settings ?? null);
    for (const detail of unconfiguredEvidence(policy, soldTiers(workspace, draft.state))) note(detail);
    return { ...draft, catalog, isRoutine: true };
  });
}

/** Makes a change that may release a runtime, and then publishes the test package, which carries the signed release. */
const changeReleases: typeof changeCatalog = async (workspace, passphrase, options, change) => {
  const result = await changeCatalog(workspace, passphrase, options, change);
  const added = await publishTestPackage(workspace, passphrase, options);
  return added === null ? result : { ...result, written: true, files: result.files + added.files };
};

function checkOptions({ only = [], stage, channel, name, notes, from, required, withSettings }: PublishOptions): void {
  if (stage === 'candidate' && ((channel ?? name ?? notes ?? from) !== undefined || required === true))
    throw new HyperSyncError(
      codes.invalidUsage,
      'A candidate is in no release, so it takes no channel, base, name or notes, and cannot be required.',
    );
  if (only.length === 0 && from !== undefined && withSettings !== true)
    throw new HyperSyncError(codes.invalidUsage, '--from needs the names of the packages to change.', {
      hint: 'Name each package, as in raft@1.1.1. To change only the limits of the tiers, add --with-settings.',
    });
}

/** Marks the release that the publication has made, or that an earlier run of the same command has made. */
function withRequiredRelease(draft: Draft, before: CatalogState, options: PublishOptions): Draft {
  const { state } = draft;
  const channel = findChannel(state, options.channel ?? STABLE);
  const isForChannel = options.from === undefined || options.channel !== undefined;
  if (isForChannel && channel?.rollout === null) return withStep(draft, requireRelease(state, channel.release));
  if (state.release === before.release + 1) return withStep(draft, requireRelease(state, state.release));
  throw refusal(
    'This publication does not make exactly one release, so --required is ambiguous.',
    'Publish without it, and then mark a release with the command release require.',
  );
}

/** Adds the builds' versions to the channel. A pre-release version enters `stable` only if that was asked for. */
function withReleased(
  state: CatalogState,
  builds: readonly BuildFacts[],
  options: PublishOptions,
  note: (detail: string) => void,
): CatalogState {
  const { channel = STABLE } = options;
  let next = state;
  for (const { name, version } of builds) {
    const artifact = artifactOf(state, name, version);
    if (isInChannel(artifact, channel)) continue;
    if (channel === STABLE && isPreRelease(version) && (options.channel ?? options.stage) === undefined) {
      note(`${name}@${version} is a pre-release, so it stays a candidate; name it with --channel to release it`);
    } else next = withArtifact(next, inChannel(artifact, channel));
  }
  return next;
}

function noCompleteTier({ state }: Draft, catalog: Catalog): HyperSyncError {
  const [smallest] = tierContents(state, catalog);
  return new HyperSyncError(
    codes.noCompleteTier,
    `No tier is complete: ${smallest?.tier.title} lacks ${smallest?.missing.join(', ')}.`,
  );
}

/**
 * Renews expiring metadata without publishing anything new. It is intended for scheduled jobs.
 * @throws HS-1711 before the first publication.
 */
export async function renew(
  workspace: Workspace,
  passphrase: Secret | null,
  options: ChangeOptions = {},
): Promise<ChangeResult> {
  return changeCatalog(workspace, passphrase, options, async (before, { heads }) => {
    requirePublished(heads);
    return { state: before, artifacts: [], isMetadataRenewal: true };
  });
}

/**
 * Releases the given versions to `stable`, each with its own catalog entry. If none is given, it takes all candidates
 * that are not pre-releases and have never been in a channel.
 * @throws HS-1711 if a version does not exist or there is no candidate.
 */
export async function promote(
  workspace: Workspace,
  passphrase: Secret | null,
  what: { readonly packages: readonly string[]; readonly dropFixes?: boolean | undefined },
  options: ChangeOptions = {},
): Promise<ChangeResult> {
  return changeReleases(workspace, passphrase, options, async (before, { draft }) => {
    const wanted =
      what.packages.length === 0
        ? artifactsIn(before).filter(isStaged)
        : what.packages.map((id) => requirePublishedVersion(before, id));
    if (wanted.length === 0) throw nothingToPromote(before);
    if (what.packages.length === 0 && findChannel(before, STABLE)?.rollout != null)
      throw refusal(
        `A release is being rolled out to ${STABLE}, so it takes only named packages.`,
        'Name the versions, or complete or abort the rollout first.',
      );
    const entries = catalogEntries(workspace, [], options.catalog);
    const versions = wanted.map(({ entry }) => entry);
    const note = (detail: string): void => workspace.onProgress({ step: 'note', detail });
    const request = { stage: 'stable', dropFixes: what.dropFixes, versions, entries, before, note } as const;
    const promoted = await withCheckedUpgrades(withNamedRelease(draft, request), before);
    return { ...promoted, catalog: entries.catalog, isRoutine: true };
  });
}

function isStaged({ stage, channels, entry }: PublishedArtifact): boolean {
  return stage === 'candidate' && channels === undefined && !isPreRelease(entry.version);
}

/** Creates HS-1711, which says why `promote` passes over each candidate that `status` lists. */
function nothingToPromote(state: CatalogState): HyperSyncError {
  const candidates = artifactsIn(state).filter(({ stage }) => stage === 'candidate');
  if (candidates.length === 0) {
    return new HyperSyncError(codes.packageNotFound, 'There is no candidate to promote.', {
      hint: 'Stage a version with hyper-publish publish --stage candidate.',
    });
  }
  const rollouts = Object.entries(state.channels ?? {}).flatMap(([channel, { rollout }]) =>
    rollout === null ? [] : [{ channel, packages: requireRelease(state, rollout.release).packages }],
  );
  const reasonOf = ({ entry: { name, version }, channels }: PublishedArtifact): string => {
    const rollout = rollouts.find(({ packages }) => packages[name]?.[0] === version);
    if (rollout !== undefined) return `is being rolled out to ${rollout.channel}`;
    if (channels === undefined) return 'is a pre-release';
    return channels.length > 0 ? `was released to ${channels.join(' and ')}` : `was released, and is not in ${STABLE}`;
  };
  const reasons = candidates.slice(-MAX_PASSED_OVER).map((one) => `${shortId(one.entry)} ${reasonOf(one)}`);
  if (candidates.length > reasons.length) reasons.push(`status lists ${candidates.length - reasons.length} more`);
  return new HyperSyncError(codes.packageNotFound, `Every candidate must be promoted by name: ${reasons.join('; ')}.`, {
    hint: 'Name a version as name@version. Promote the release of a channel, or complete a rollout, with hyper-publish channel set.',
  });
}

/** Lists the tiers of `stable` that the vendor has issued a license for. */
function soldTiers(workspace: Workspace, state: CatalogState): readonly TierId[] {
  const revoked = new Set(state.revokedSerials);
  const licenses = readRecords(workspace).filter(({ terms }) => !revoked.has(terms.serial));
  const sold = new Set(licenses.map(({ terms }) => terms.tier));
  return tiersOf(stableRelease(state) ?? { manifests: {} }).filter((tier) => sold.has(tier));
}

/**
 * Checks whether a build still needs publishing. A rebuild of a published version with different content is skipped if
 * a later version was also built, and is HS-1703 otherwise.
 */
function isNew(
  build: BuildFacts,
  builds: readonly BuildFacts[],
  state: CatalogState,
  note: (detail: string) => void,
): boolean {
  const held = state.packages[build.name]?.[build.version];
  if (held === undefined) return true;
  if (held.entry.tarball.sha512 === build.sha512) return false;
  const id = `${build.name}@${build.version}`;
  const later = builds.find(({ name, version }) => name === build.name && compareVersions(version, build.version) > 0);
  if (later === undefined)
    throw new HyperSyncError(
      codes.versionImmutable,
      `${id} is already published, and this build has different content.`,
      {
        details: { package: id, published: held.entry.tarball.sha512, built: build.sha512 },
      },
    );
  note(`skipping the rebuilt ${id}, which is already published; ${later.version} supersedes it`);
  return false;
}
