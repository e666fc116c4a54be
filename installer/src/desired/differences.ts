/** @file Compares what a command asks for with what a host has. */
import { signedLicense } from '@hypersync/entitlement';
import type { TierId } from '@hypersync/manifest';
import type { Wanted } from '../command-line/request.ts';
import type { Context } from '../context.ts';
import { FREE_TIER, installedTier } from '../installed.ts';
import { readToken } from '../maintenance/license.ts';
import { readSignedFacts } from '../maintenance/renewal.ts';
import type { Planned } from '../planning/plan.ts';
import { isSaved, readChoice } from '../releases/choice.ts';
import { findLock, findReleaseName } from '../releases/generation.ts';
import type { Origin } from '../sources/origin.ts';
import { storedCatalog } from '../sources/revocations.ts';
import { followLicense } from '../sources/successors.ts';
import { compareSource } from './source.ts';

/** A part of a host's desired state. `packages` also covers their settings and what they are verified with. */
export type Difference = 'tier' | 'packages' | 'release' | 'channel' | 'license' | 'source';

/** A release, and how a host or a cluster came by it. */
export interface Standing {
  readonly release: number;
  readonly name: string | null;
  readonly channel: string;
  readonly pinned: boolean;
}

/** Lists what applying a plan would change. Metadata that has moved for other customers or tiers is no part of it. */
export function plannedDifferences(context: Context, origin: Origin, planned: Planned): readonly Difference[] {
  const { selection } = origin;
  const { plan, isRenumbering } = planned;
  return listed({
    packages: plan.pending && (!isRenumbering || selection.isNamed),
    [selection.choice.pin === null ? 'channel' : 'release']: !isSaved(context, selection.choice),
    license: hasNewLicense(context, origin),
    source: compareSource(context).isChange,
  });
}

/** Whether the session's license is not the saved one. It is the successor if the given license has been replaced. */
export function hasNewLicense({ store }: Context, { token, savesToken }: Origin): boolean {
  return savesToken && token !== null && token !== store.readLicense();
}

/** The free tier ignores a license, so that an expired one cannot block it. */
export function noteUnusedLicense({ settings, report }: Context, tier: TierId): void {
  if (tier === FREE_TIER && settings.license !== null)
    report.progress({ event: 'note', message: 'note: CORE needs no license, so the given one is not saved' });
}

/** Lists what differs as far as the host can tell without its source. It does not know what a channel has by now. */
export async function localDifferences(context: Context, tier: TierId, wanted: Wanted): Promise<readonly Difference[]> {
  const { settings } = context;
  const lock = findLock(context);
  const { channel, pin } = readChoice(context);
  const name = lock && (await findReleaseName(context, lock));
  const given = settings.license === null || tier === FREE_TIER ? null : await readToken(settings.license);
  return [
    ...listed({ tier: tier !== installedTier(context) }),
    ...choiceDifferences(wanted, { release: lock?.manifest.release ?? 0, name, channel, pinned: pin !== null }),
    ...listed({
      license: given !== null && !(await leadsToSaved(context, given)),
      source: compareSource(context).isChange,
    }),
  ];
}

/** Whether a token is the saved license, or one that the saved license is known to have replaced. */
async function leadsToSaved(context: Context, token: string): Promise<boolean> {
  const saved = context.store.readLicense();
  if (token === saved) return true;
  const catalog = await storedCatalog(context);
  if (catalog === null) return false;
  const known = await readSignedFacts(context, catalog);
  const license = signedLicense(token, known.keys);
  return license !== null && (await followLicense(context, { token, license }, known, saved))[0].token === saved;
}

/** Compares a named release and channel with a standing. A release without a channel asks for a pin. */
export function choiceDifferences({ release, channel }: Wanted, has: Standing): readonly Difference[] {
  const isOther = release !== String(has.release) && release !== has.name;
  return listed({
    release: release !== undefined && (isOther || (channel === undefined && !has.pinned)),
    channel: channel !== undefined && (channel !== has.channel || has.pinned),
  });
}

/** Asks for the installed release, and leaves the host's pin or channel as it is. */
export function installedRelease(context: Context): Wanted {
  const { channel, pin } = readChoice(context);
  const release = findLock(context)?.manifest.release;
  return release === undefined ? {} : { release: String(release), ...(pin === null && { channel }) };
}

function listed(found: Readonly<Partial<Record<Difference, boolean>>>): readonly Difference[] {
  return (Object.keys(found) as Difference[]).filter((name) => found[name] === true);
}
