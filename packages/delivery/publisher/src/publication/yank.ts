import { codes, HyperSyncError } from '@hypersync/base';
import type { YankLevel } from '@hypersync/manifest';
import type { Secret } from '@hypersync/registry-client';
import { withRecall } from '../releases/recall.ts';
import { artifactOf, isQuarantined, type CatalogState } from '../tree/catalog-state.ts';
import type { Workspace } from '../workspace.ts';
import { changeCatalog, type ChangeOptions, type ChangeResult } from './change-catalog.ts';
import { requirePublishedVersion } from './package-names.ts';
import { reSign } from './re-sign.ts';

/** The version that {@link yank} withdraws, and what customers are told. */
export interface YankRequest {
  /** The version to yank, as `name@version`. */
  readonly package: string;
  readonly level: YankLevel | 'none';
  readonly reason: string;
  /** The replacement version to recommend, or null. */
  readonly replacement: string | null;
}

/**
 * Yanks a version, or undoes a yank if the level is `none`. Each channel that this affects gets a new release, in which
 * only this package differs.
 * @throws HS-1711 if the version or its replacement does not exist.
 */
export async function yank(
  workspace: Workspace,
  passphrase: Secret | null,
  request: YankRequest,
  options: ChangeOptions = {},
): Promise<ChangeResult> {
  return changeCatalog(workspace, passphrase, options, async (before, { draft, now, keyring, dryRun }) => {
    const recalled = requirePublishedVersion(before, request.package);
    const { name, version } = recalled.entry;
    const { level, reason, replacement } = request;
    if (replacement !== null) checkReplacement(before, name, version, replacement);
    const known = before.yanked.find((entry) => entry.package === name && entry.version === version);
    if (known?.level === level && known.reason === reason && known.replacement === replacement)
      return { ...withRecall(draft, recalled), isRoutine: true };
    const others = before.yanked.filter((entry) => entry.package !== name || entry.version !== version);
    const at = new Date(now).toISOString();
    const yanked = level === 'none' ? others : [...others, { package: name, version, level, reason, replacement, at }];
    const state = { ...before, yanked };
    // A key may have been revoked while the version was quarantined.
    const isLifted = isQuarantined(before, name, version) && level !== 'quarantine';
    const signed = isLifted && !dryRun ? await reSign(workspace, state, keyring) : { state };
    return { ...withRecall({ ...draft, ...signed }, recalled), isRoutine: !isLifted };
  });
}

/** Refuses to recommend a version that nobody can install. */
function checkReplacement(state: CatalogState, name: string, version: string, replacement: string): void {
  artifactOf(state, name, replacement);
  const level = state.yanked.find((entry) => entry.package === name && entry.version === replacement)?.level;
  if (replacement !== version && level !== 'block' && level !== 'quarantine') return;
  throw new HyperSyncError(
    codes.releaseRefused,
    `${name}@${replacement} is recalled, so it cannot be the replacement.`,
    {
      hint: 'Name another version with --use, or leave the flag out.',
    },
  );
}
