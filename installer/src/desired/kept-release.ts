/** @file A change of tier keeps the installed release, so that hosts which change on different days stay alike. */
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { TierId } from '@hypersync/manifest';
import type { Wanted } from '../command-line/request.ts';
import type { Context } from '../context.ts';
import { licenseAction } from '../installed.ts';
import { readChoice } from '../releases/choice.ts';
import { findLock } from '../releases/generation.ts';
import { openOrigin, type Origin } from '../sources/origin.ts';
import { installedRelease } from './differences.ts';

/** Returns what a command asks for. That is the installed release if it changes the tier and names none. */
export function keepingRelease(context: Context, tier: TierId, wanted: Wanted = {}): Wanted {
  const isOtherTier = (findLock(context)?.tier ?? tier) !== tier;
  const isNamed = (wanted.release ?? wanted.channel ?? wanted.planned) !== undefined;
  return isOtherTier && !isNamed ? { ...wanted, ...installedRelease(context) } : wanted;
}

/** Opens the source of a command that installs or plans a tier. */
export async function openForTier(context: Context, tier: TierId, given: Wanted = {}): Promise<Origin> {
  const wanted = keepingRelease(context, tier, given);
  try {
    return await openOrigin(context, tier, licenseAction(context, tier), { wanted });
  } catch (thrown) {
    const isKept = wanted.release !== given.release;
    if (!isKept || !isHyperSyncError(thrown) || thrown.code !== codes.releaseUnavailable) throw thrown;
    throw new HyperSyncError(thrown.code, thrown.message, {
      hint: `A change of tier keeps the installed release ${wanted.release}. Use a source that has it, or add --channel ${readChoice(context).channel} to take the channel’s release as well.`,
      cause: thrown,
    });
  }
}
