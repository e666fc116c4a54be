/** @file Decides which release a command installs, from the signed index and the operator's choice. */
import { codes, HyperSyncError, isHyperSyncError, type ErrorCode } from '@hypersync/base';
import {
  ancestorsOf,
  changeBetween,
  contentDigest,
  MIRRORED_RELEASES,
  releaseLabel,
  releaseNumberIn,
  SINGLE_RELEASE_LINE,
  STABLE,
  tierName,
  type LockFile,
  type ReleaseEntry,
  type TierId,
  type TierManifest,
} from '@hypersync/manifest';
import { storedManifest, unlessAbsent, type TierReleases, type VerifiedTierManifest } from '@hypersync/trust';
import type { Context } from '../context.ts';
import { describeLag } from './behind-stable.ts';
import { DEFAULT_CHOICE, intactChoice, readChoice, type Choice } from './choice.ts';
import { isBehind } from './direction.ts';
import { explainDecline, followChannel, heedsDeclines, noChannel, type Course } from './follow-channel.ts';
import {
  contentsOf,
  findLock,
  findManifest,
  findRelease,
  findReleaseName,
  openGenerationCatalog,
  wasStable,
} from './generation.ts';
import { describeUndoneSteps } from './going-back.ts';
import { readHistory, withoutContents, type Decline } from './history.ts';
import type { SelectionRequest, Situation } from './situation.ts';
import { describeRecall, findNextStep, openSteps, recalledStep, stepRefusal } from './steps.ts';

/** The release that a command installs, and what the operator must be told about it. */
export interface Selection {
  readonly manifest: VerifiedTierManifest;
  /** The choice to save with the release. */
  readonly choice: Choice;
  readonly name: string | null;
  /** Whether the command has named the release. */
  readonly isNamed: boolean;
  /** Fetches the notes of the release. */
  notes(): Promise<string | null>;
  /** Whether the current metadata does not offer this release, so that its generation can be kept but not rewritten. */
  readonly isFrozen: boolean;
  /** Whether the source has another release for this host, which the operator would have to ask for. */
  readonly isHeld?: boolean;
  /** Set if this release is a required step. It is the release that the host is on its way to. */
  readonly target?: ReleaseEntry;
  readonly warnings: readonly string[];
  /** The tier's releases, or null if the source has no index. */
  readonly releases: TierReleases | null;
  /** Tells whether this release would take the host back. */
  isBehind(): Promise<boolean>;
}

type Selected = Omit<Selection, 'choice' | 'isNamed' | 'releases' | 'isBehind'>;

/** The errors of a source that has no index: an older registry server, or a bundle that an older installer made. */
const INDEX_ABSENT: readonly ErrorCode[] = [
  codes.metadataMissing,
  codes.registryNotFound,
  codes.registryUnauthorized,
  codes.invalidOfflineBundle,
];

/** The errors of a mirror or a bundle that answers with the manifest of another release. */
const OTHER_MANIFEST: readonly ErrorCode[] = [codes.metadataMismatch, codes.metadataTooLarge, codes.metadataRollback];

/** Bounds the manifests that an upgrade fetches to learn what earlier rollbacks have undone. */
const MAX_COMPLETED_DECLINES = 3;

/** Selects and verifies the release. @throws HS-1621 to HS-1624, or HS-12xx. */
export async function selectRelease(context: Context, request: SelectionRequest): Promise<Selection> {
  const { catalog, tier, metadata, wanted } = request;
  const choice = choiceOf(context, request);
  const { releases, warnings } = await loadIndex(request);
  const isForThisHost = metadata !== null;
  const situation: Situation = {
    ...request,
    context,
    choice,
    declined: isForThisHost ? await declinedReleases(context, releases, tier) : [],
    releaseLines: releases?.lineage ?? (await catalog.lineage?.(tier)) ?? SINGLE_RELEASE_LINE,
    lock: isForThisHost ? findLock(context) : null,
    start: isForThisHost ? (findLock(context, wanted.running) ?? lastIntactLock(context)) : null,
  };
  const selected = await (releases === null ? withoutIndex(situation, warnings) : withIndex(situation, releases));
  const { manifest } = selected.manifest;
  const { releaseLines, start } = situation;
  const follows = isForThisHost && releases !== null && !isPinned(situation);
  return {
    ...selected,
    warnings: [
      ...selected.warnings,
      ...(start === null ? [] : await describeUndoneSteps(context, { releaseLines, releases }, start, manifest)),
      ...(follows ? await describeLag(context, releases, choice.channel) : []),
    ],
    releases,
    isNamed: wanted.release !== undefined,
    choice: choiceToSave(situation, manifest),
    isBehind: () => isBehind(situation, releases, manifest),
  };
}

async function loadIndex({
  catalog,
  tier,
  license,
  bundled,
}: SelectionRequest): Promise<Pick<Selection, 'releases' | 'warnings'>> {
  try {
    return { releases: (await catalog.releases?.(tier, { floor: license?.floor ?? 0 })) ?? null, warnings: [] };
  } catch (thrown) {
    // A host that is ahead of its bundle has the newer role, but may never have fetched the index.
    const isAbsent =
      isHyperSyncError(thrown) &&
      (INDEX_ABSENT.includes(thrown.code) || (bundled !== null && thrown.code === codes.metadataRollback));
    if (!isAbsent) throw thrown;
    const warning =
      'the registry does not serve the signed list of releases, so rollouts do not reach this host; its server may need an upgrade';
    return { releases: null, warnings: bundled === null ? [warning] : [] };
  }
}

/** Completes the declines that the host knows only by number, and the latest ones whose change it does not know. */
async function declinedReleases(
  context: Context,
  releases: TierReleases | null,
  tier: TierId,
): Promise<readonly Decline[]> {
  const known = readHistory(context).declined;
  const active = known.length === 0 ? null : findManifest(context, findLock(context));
  const latest = known.slice(-MAX_COMPLETED_DECLINES);
  const declined: Decline[] = [];
  for (const decline of known) {
    const lacksChange = decline.reason === 'rolled-back' && decline.change === undefined && latest.includes(decline);
    const manifest =
      decline.contents === null || lacksChange ? await findRelease(context, releases, tier, decline.release) : null;
    const found = manifest && contentDigest(manifest);
    const contents = decline.contents ?? found;
    const isUndone =
      lacksChange &&
      manifest !== null &&
      found === contents &&
      active?.tier === tier &&
      found !== contentDigest(active);
    declined.push({ ...decline, contents, ...(isUndone && { change: changeBetween(active, manifest) }) });
  }
  return declined;
}

/**
 * Returns the lock file of the newest healthy generation up to the active one. A damaged host starts from that
 * generation, because treating its repair as a first installation would skip required steps.
 */
function lastIntactLock({ store }: Context): LockFile | null {
  const { current, generations } = store.state();
  return (
    generations.findLast(({ id, healthy, lock }) => id <= (current ?? Infinity) && healthy && lock !== null)?.lock ??
    null
  );
}

function choiceOf(context: Context, { wanted, metadata }: SelectionRequest): Choice {
  const saved = (): Choice => (metadata === null ? DEFAULT_CHOICE : (intactChoice(context) ?? DEFAULT_CHOICE));
  if (wanted.channel !== undefined) return { ...saved(), channel: wanted.channel, pin: null };
  return wanted.release !== undefined || metadata === null ? saved() : readChoice(context);
}

async function withIndex(situation: Situation, releases: TierReleases): Promise<Selected> {
  const { wanted, choice, tier, lock, bundled } = situation;
  const pinned = wanted.release ?? choice.pin;
  const { channels } = releases.index;
  if (wanted.channel !== undefined && !Object.hasOwn(channels, wanted.channel))
    throw noChannel(wanted.channel, Object.keys(channels));
  const course: Course =
    pinned === null ? await followChannel(situation, releases) : { kind: 'move', target: pinned, warnings: [] };
  if (course.kind === 'stay')
    return { ...(await stay(situation, releases, course.lock, [course.reason])), isHeld: true };

  const { target, warnings } = course;
  const entry = await releases.find(target);
  if (entry === null || !isInstallable(releases, entry)) {
    const number = entry?.number ?? (typeof target === 'number' ? target : releaseNumberIn(target));
    const problem = problemWith(entry, target, tier);
    if (lock?.tier !== tier || lock.manifest.release !== number)
      throw new HyperSyncError(codes.releaseUnavailable, `${problem}.`);
    const kept = entry?.state === 'stable-only' ? [] : [`${problem}; this host keeps it, but cannot install it again`];
    return selectStoredRelease(situation, lock, [...warnings, ...kept]);
  }

  const step = await findNextStep(situation, releases, entry.number);
  if (step !== null) {
    if (!isInstallable(releases, step))
      throw unavailableStep(problemWith(step, step.number, tier), step.number, entry.number);
    const recall = await describeRecall(situation, releases, step);
    if (recall !== null) throw recalledStep(recall, step, entry);
    if (pinned !== null || bundled !== null) throw stepRefusal(situation, step, entry);
    return { ...listed(releases, step, await manifestOf(situation, releases, step), warnings), target: entry };
  }
  const unused =
    bundled !== null && bundled !== entry.number
      ? [`the bundle holds release ${bundled}, which is not installed; to install it, pass --release ${bundled}`]
      : [];
  const isInstalled = lock?.tier === tier && lock.manifest.release === entry.number;
  // A host that names its installed release only to change its channel needs nothing from the bundle.
  if (isInstalled && unused.length > 0 && wanted.release !== undefined && wanted.channel !== undefined)
    return stay(situation, releases, lock, warnings);
  const manifest = await manifestOf(situation, releases, entry);
  return { ...listed(releases, entry, manifest, [...warnings, ...unused]), isHeld: course.isHeld === true };
}

function isInstallable({ index }: TierReleases, { state, number }: ReleaseEntry): boolean {
  return state === 'available' || number === index.channels[STABLE]?.release;
}

function listed(
  releases: TierReleases,
  entry: ReleaseEntry,
  manifest: VerifiedTierManifest,
  warnings: readonly string[],
): Selected {
  return { manifest, name: entry.name, notes: () => releases.notes(entry), isFrozen: false, warnings };
}

/** Selects the installed release, with its current signatures if the source has them. */
async function stay(
  situation: Situation,
  releases: TierReleases,
  lock: LockFile,
  warnings: readonly string[],
): Promise<Selected> {
  const entry = await unlessAbsent(releases.find(lock.manifest.release));
  const lacksSignatures = situation.bundled !== null && entry?.manifest.sha512 !== lock.manifest.sha512;
  if (entry === null || !isInstallable(releases, entry) || lacksSignatures)
    return selectStoredRelease(situation, lock, warnings);
  const manifest = await unlessAbsent(releases.manifest(entry));
  return manifest === null
    ? selectStoredRelease(situation, lock, warnings)
    : listed(releases, entry, manifest, warnings);
}

function unavailableStep(problem: string, step: number, target: number): HyperSyncError {
  return new HyperSyncError(
    codes.stepRequired,
    `The vendor requires this host to run release ${step} before release ${target}. ${problem}.`,
    {
      hint: `Use a registry or a bundle that offers release ${step}, or ask the vendor for one.`,
      details: { step, target },
    },
  );
}

function problemWith(entry: ReleaseEntry | null, target: number | string, tier: TierId): string {
  if (entry === null) return `${tierName(tier)} has no release ${JSON.stringify(target).slice(0, 80)}`;
  if (entry.state === 'retired') return `The vendor has retired release ${releaseLabel(entry)}`;
  return `The runtime of release ${releaseLabel(entry)} can be installed only while that is the release of ${STABLE}`;
}

/** Selects the release that the tier's role lists, which is all that a vendor without an index offers. */
async function withoutIndex(situation: Situation, warnings: readonly string[]): Promise<Selected> {
  const { context, catalog, tier, license, wanted, choice, lock, releaseLines } = situation;
  const manifest = await catalog.tierManifest(tier, { floor: license?.floor ?? 0 });
  const { release } = manifest.manifest;
  const contents = contentDigest(manifest.manifest);
  const pinned = wanted.release === undefined ? choice.pin : (releaseNumberIn(wanted.release) ?? wanted.release);
  if (!isPinned(situation) && choice.channel !== STABLE) throw noChannel(choice.channel, [STABLE]);
  if (lock?.tier === tier && lock.manifest.release !== release) {
    const installed = lock.manifest.release;
    // Withholding the index must not take a host back from a release that a rollout gave it.
    const isAhead = !wasStable(context, lock) && !ancestorsOf(releaseLines, release).has(installed);
    const stays = pinned === null ? isAhead && wanted.channel === undefined : pinned === installed;
    if (stays) return selectStoredRelease(situation, lock, warnings);
    const decline =
      pinned === null && heedsDeclines(situation, release)
        ? explainDecline(situation, [release], manifest.manifest)
        : null;
    if (decline !== null) return selectStoredRelease(situation, lock, [...warnings, decline]);
  }
  if (pinned !== null && pinned !== release)
    throw new HyperSyncError(
      codes.releaseUnavailable,
      `Only release ${release} is offered, not ${JSON.stringify(pinned).slice(0, 80)}.`,
    );
  const [step] = openSteps(situation, release);
  if (step !== undefined && contents !== contentsOf(context, situation.start))
    throw unavailableStep('This source lacks the signed list of releases', step.install, release);
  return { manifest, name: null, notes: async () => null, isFrozen: false, warnings };
}

/** Whether the host is to stay on its release. With a channel, a named release is only where the host starts from. */
function isPinned({ wanted, choice }: Situation): boolean {
  return wanted.channel === undefined && (wanted.release ?? choice.pin) !== null;
}

function choiceToSave(situation: Situation, manifest: TierManifest): Choice {
  const { choice, declined } = situation;
  const { release } = manifest;
  return {
    ...choice,
    pin: isPinned(situation) ? release : null,
    declined: withoutContents(choice.declined, declined, contentDigest(manifest)).filter(
      (number) => number !== release,
    ),
  };
}

/** Fetches a manifest, and says so if the source is one that does not have every release. */
async function manifestOf(
  { context, bundled, wanted, isBundleOutdated }: Situation,
  releases: TierReleases,
  entry: ReleaseEntry,
): Promise<VerifiedTierManifest> {
  try {
    return await releases.manifest(entry);
  } catch (cause) {
    if (!isHyperSyncError(cause) || !OTHER_MANIFEST.includes(cause.code)) throw cause;
    if (bundled !== null && bundled !== entry.number && !isBundleOutdated) {
      const hint = `Use a bundle of release ${entry.number}${wanted.release === undefined ? `, or pass --release ${bundled} to install this one` : ''}.`;
      throw new HyperSyncError(
        codes.releaseUnavailable,
        `${context.settings.offline} holds release ${bundled}, but this host needs release ${releaseLabel(entry)}.`,
        { hint, cause },
      );
    }
    if (bundled !== null || releases.index.current.includes(entry)) throw cause;
    const hint = `An npm mirror carries only the releases of the channels, the required steps and the ${MIRRORED_RELEASES} newest. Use the vendor’s registry or a bundle for older ones.`;
    throw new HyperSyncError(cause.code, cause.message, { hint, details: cause.details, cause });
  }
}

/** Selects the installed release, as its generation stores it. */
async function selectStoredRelease(
  { context }: Situation,
  lock: LockFile,
  warnings: readonly string[],
): Promise<Selected> {
  const { catalog, files } = await openGenerationCatalog(context, lock);
  const manifest = await storedManifest(catalog, files, { tier: lock.tier, release: lock.manifest.release });
  return { manifest, name: await findReleaseName(context, lock), notes: async () => null, isFrozen: true, warnings };
}
