/** @file Finds the release that the vendor requires a host to run next on its way to another. */
import { codes, HyperSyncError } from '@hypersync/base';
import {
  ancestorsOf,
  releaseLabel,
  requiredSteps,
  yankOf,
  type ReleaseEntry,
  type RequiredStep,
} from '@hypersync/manifest';
import { findContents, unlessAbsent, type TierReleases } from '@hypersync/trust';
import { contentsOf } from './generation.ts';
import { upgradeCommand, type Situation } from './situation.ts';

/** Lists the steps before `target` that the host has not passed, judging by the release lines alone. */
export function openSteps({ releaseLines, start }: Situation, target: number): readonly RequiredStep[] {
  if (start === null) return [];
  const { release } = start.manifest;
  return requiredSteps(releaseLines, release, target).filter(
    ({ install }) => !ancestorsOf(releaseLines, release).has(install),
  );
}

/** Returns the release to install before `target`, or null if the host can go there directly. */
export async function findNextStep(
  situation: Situation,
  releases: TierReleases,
  target: number,
): Promise<ReleaseEntry | null> {
  const { releaseLines, wanted } = situation;
  const shared = releaseLines.steps.find(({ install }) => install === wanted.clusterStep && install !== target);
  if (shared !== undefined && (await isAtStep(situation, releases, shared))) return releases.find(shared.install);

  let next: ReleaseEntry | null = null;
  for (const step of openSteps(situation, target).toReversed()) {
    if (await isAtStep(situation, releases, step)) break;
    next = (await releases.find(step.install)) ?? next;
  }
  next = (await findStepAwaitingRestart(situation, releases, target)) ?? next;
  if (next === null) return null;
  // For this tier, the target may be the step under another number.
  const contents = await findContents(releases, next.number);
  return contents !== null && contents === (await findContents(releases, target)) ? null : next;
}

/** Returns the step that is installed if a node has been running since before that. An updater knows this itself. */
async function findStepAwaitingRestart(
  situation: Situation,
  releases: TierReleases,
  target: number,
): Promise<ReleaseEntry | null> {
  const { context, releaseLines, start, wanted } = situation;
  if (releaseLines.steps.length === 0 || start === null || wanted.isForCluster === true) return null;
  const { environment, store } = context;
  const contents = contentsOf(context, start);
  const first = store.state().generations.find(({ lock }) => contentsOf(context, lock) === contents)?.lock ?? start;
  const age = environment.clock.now() - Date.parse(first.created);
  const uptimes = (await environment.nodeUptimes?.(store.root)) ?? [];
  if (age < 0 || !uptimes.some((uptime) => uptime > age)) return null;

  const ancestors = ancestorsOf(releaseLines, target);
  for (const step of releaseLines.steps) {
    if (ancestors.has(step.release) && (await isAtStep(situation, releases, step))) return releases.find(step.install);
  }
  return null;
}

async function isAtStep(
  { context, start }: Situation,
  releases: TierReleases,
  { release, install }: RequiredStep,
): Promise<boolean> {
  const contents = contentsOf(context, start);
  for (const number of new Set([install, release])) {
    if (number === start?.manifest.release) return true;
    if (contents !== null && contents === (await findContents(releases, number))) return true;
  }
  return false;
}

/** Says which recall keeps a step from changing an installed package. Leaving that out would defeat the step. */
export async function describeRecall(
  { catalog, lock }: Situation,
  releases: TierReleases,
  step: ReleaseEntry,
): Promise<string | null> {
  const manifest = await unlessAbsent(releases.preview?.(step));
  if (manifest === null || lock === null) return null;
  const installed = [lock.runtime, ...Object.values(lock.plugins)];
  const recalled = [manifest.runtime, ...manifest.plugins].find(({ name, version }) => {
    const level = yankOf(catalog.revocations, name, version)?.level;
    const isChanged = installed.some((one) => one.name === name && one.version !== version);
    return isChanged && (level === 'block' || level === 'quarantine');
  });
  return recalled === undefined ? null : `release ${step.number} has the recalled ${recalled.name} ${recalled.version}`;
}

/** Returns the error for a release beyond a step that {@link describeRecall} objects to. */
export function recalledStep(recall: string, step: ReleaseEntry, target: ReleaseEntry): HyperSyncError {
  return new HyperSyncError(
    codes.stepRequired,
    `Release ${releaseLabel(target)} waits until the vendor corrects a required step: ${recall}.`,
    {
      hint: `Stay on the installed release, and ask the vendor for a corrected release ${step.number}.`,
      details: { step: step.number, target: target.number },
    },
  );
}

/** Returns the error for a named release or a bundle that would skip a step. */
export function stepRefusal(situation: Situation, step: ReleaseEntry, target: ReleaseEntry): HyperSyncError {
  const { bundled, tier, wanted } = situation;
  const problem = `The vendor requires this host to run release ${releaseLabel(step)} before release ${releaseLabel(target)}.`;
  const channel = wanted.channel === undefined ? [] : ['--channel', wanted.channel];
  const installing =
    bundled === null || bundled === step.number
      ? `Let the nodes run that release first, and then repeat this command. To install it, run: ${upgradeCommand(situation, '--release', step.number, ...channel)}`
      : `Install a bundle of that release and restart the nodes first. Ask the vendor for it, or on a connected host run: hyper-install bundle --tier ${tier} --release ${step.number}`;
  const isInstalled = situation.start?.manifest.release === step.number;
  const hint = isInstalled ? 'It is installed. Restart the nodes with it, and then repeat this command.' : installing;
  // An updater passes on only the message.
  const message = wanted.isForCluster === true ? `${problem} ${hint}` : problem;
  return new HyperSyncError(codes.stepRequired, message, {
    hint,
    details: { step: step.number, target: target.number },
  });
}
