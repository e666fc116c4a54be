/** @file A host that has what a command asks for does not need its source. */
import { codes, errorFrom, type ErrorCode } from '@hypersync/base';
import { tierName, type TierId } from '@hypersync/manifest';
import type { Wanted } from '../command-line/request.ts';
import { verifyGeneration } from '../commands/verify.ts';
import type { Context } from '../context.ts';
import { warnIfUnlicensed } from '../diagnosis/saved-license.ts';
import { isUnusableGeneration } from '../error-kinds.ts';
import { FREE_TIER } from '../installed.ts';
import { intactChoice, readChoice } from '../releases/choice.ts';
import { findLock } from '../releases/generation.ts';
import { localDifferences } from './differences.ts';

/** The errors of a registry that is down. A refusal or a failed verification is an answer, and is not among them. */
const OUTAGE: readonly ErrorCode[] = [
  codes.registryUnreachable,
  codes.registryTimeout,
  codes.registryServerError,
  codes.brokenResponse,
  codes.proxyRejected,
];

/** Whether a command whose source has failed with `thrown` asks for nothing but the intact release of this host. */
export async function isSatisfiedDespite(
  context: Context,
  tier: TierId,
  wanted: Wanted = {},
  thrown: unknown,
): Promise<boolean> {
  if (!OUTAGE.includes(errorFrom(thrown).code)) return false;
  const { generations, pending } = context.store.state();
  const active = generations.find(({ current }) => current);
  const choice = intactChoice(context);
  if (active?.lock == null || active.health !== 'healthy' || pending !== null || choice === null) return false;
  const isPinned = wanted.channel === undefined && choice.pin === active.lock.manifest.release;
  if (!isPinned && wanted.release === undefined) return false;
  if (tier !== FREE_TIER && context.store.readLicense() === null) return false;
  if ((await localDifferences(context, tier, wanted)).length > 0) return false;
  try {
    await verifyGeneration(context, null);
  } catch (damage) {
    // The repair needs the registry, so the outage is the error to report.
    if (isUnusableGeneration(damage)) return false;
    throw damage;
  }
  await warnIfUnlicensed(context, tier);
  return true;
}

/** Prints the result of an installation that leaves the active generation as it is. Its lock file must be intact. */
export function reportUnchanged(context: Context): number {
  const { tier, generation, manifest } = findLock(context)!;
  const { channel, pin } = readChoice(context);
  const { release } = manifest;
  const unchanged = { changed: false, generation, previous: generation, changes: [], selfTest: null };
  context.report.result(
    { schemaVersion: 1, kind: 'apply', tier, release, ...unchanged, channel, pinned: pin !== null },
    `Nothing to do: ${tierName(tier)} release ${release} is installed as generation ${generation}.`,
  );
  return 0;
}
