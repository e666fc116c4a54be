import { codes, HyperSyncError, isHyperSyncError, type ErrorCode, shellWord } from '@hypersync/base';
import type { Context } from '../context.ts';
import { FREE_TIER, installedTier } from '../installed.ts';
import { expectedLauncher } from '../launchers.ts';
import { readHistory } from '../releases/history.ts';
import { printableAddress } from '../suggest.ts';

const DAMAGE: ReadonlySet<ErrorCode> = new Set([codes.installedFileModified, codes.generationRecordModified]);
const NO_LICENSE: ReadonlySet<ErrorCode> = new Set([codes.notEntitled, codes.invalidLicense]);
const SUSPECT = 'Treat the host as compromised until you know the cause.';

/** Returns the complete command that repairs this installation. */
export function repairCommand(context: Context, needsLicense = hasLostLicense(context)): string {
  const { environment, store } = context;
  const kept = `${store.root}/bin/hyper-install`;
  const isKeptUsable =
    environment.fs.stat(kept) !== null && store.outdatedFiles(expectedLauncher(context)).length === 0;
  const tier = installedTier(context) ?? 'TIER';
  const words = [
    isKeptUsable ? kept : 'hyper-install',
    // Naming the tier would ask for a release that this host has declined.
    ...(readHistory(context).declined.length > 0 ? ['upgrade'] : ['--tier', tier]),
    '--root',
    store.root,
    ...sourceOptions(context),
  ];
  return [...words, ...(needsLicense ? ['--license', 'FILE'] : [])].map(shellWord).join(' ');
}

/**
 * Replaces the general hint of an error that reports damage with the command that repairs this installation. Anything
 * else is returned unchanged.
 * @param generation The generation that the command was about, if the user chose one.
 */
export function withRepairHint(context: Context, thrown: unknown, generation: number | null = null): unknown {
  if (!isHyperSyncError(thrown)) return thrown;
  const { code, message, details, cause } = thrown;
  try {
    const hint = repairHint(context, thrown, generation);
    return hint === null ? thrown : new HyperSyncError(code, message, { hint, details, cause });
  } catch {
    // The installation cannot be read, so the general hint is the best that there is.
    return thrown;
  }
}

function repairHint(context: Context, { code, details }: HyperSyncError, generation: number | null): string | null {
  const { settings, store } = context;
  if (NO_LICENSE.has(code)) {
    // An error with a license state or a successor means that the license is intact, but is for another tier.
    if ((details['state'] ?? 'none') !== 'none' || 'successor' in details) return null;
    const tier = installedTier(context);
    const isSavedOne =
      settings.license === null && tier !== null && tier !== FREE_TIER && (details['tier'] ?? tier) === tier;
    return isSavedOne ? `To replace the saved license, run: ${repairCommand(context, true)}` : null;
  }
  const hasLostCurrent = code === codes.notInstalled && installedTier(context) !== null;
  if (!DAMAGE.has(code) && !hasLostCurrent) return null;
  if (generation !== null && generation !== store.state().current) {
    return `${SUSPECT} Generation ${generation} is not active, so choose another one. To remove all inactive generations, run: hyper-install prune --keep 0 --root ${shellWord(store.root)}`;
  }
  const offline = settings.offline === null ? ' (with --offline BUNDLE if there is no network)' : '';
  return `${SUSPECT} To repair the installation${offline}, run: ${repairCommand(context)}`;
}

function hasLostLicense(context: Context): boolean {
  const saved = `${context.store.root}/license/license.jwt`;
  try {
    return installedTier(context) !== FREE_TIER && context.environment.fs.stat(saved)?.kind !== 'file';
  } catch {
    // Only the owner can look into the license directory. A license that cannot be checked is not known to be lost.
    return false;
  }
}

/** Returns the options that select the source of this command or of the installation, unless it is the default. */
export function sourceOptions({ environment, settings, store }: Context): readonly string[] {
  if (settings.offline !== null) return ['--offline', settings.offline];
  const used = store.state().generations.findLast(({ lock }) => lock !== null)?.lock?.registry;
  const registry = printableAddress(settings.registry ?? used);
  return registry === null || registry === printableAddress(environment.anchor?.registry)
    ? []
    : ['--registry', registry];
}
