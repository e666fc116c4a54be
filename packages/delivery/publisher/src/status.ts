import type { Revocation, TierId } from '@hypersync/manifest';
import { listBuilds, settledBuilds } from './builds.ts';
import { readState, type CatalogState } from './tree/catalog-state.ts';
import { expiryWarnings, roleExpiries, type RoleExpiry } from './expiry.ts';
import { installScriptStatus, type InstallScriptStatus } from './installer/script-status.ts';
import { licenseExpiries, licenseWarnings, type LicenseExpiry } from './licenses/status.ts';
import { readManifests } from './releases/draft.ts';
import { readHistory, type ReleaseHistory } from './releases/history.ts';
import { channelsBehind, type ChannelsBehind } from './releases/release-lines/behind-stable.ts';
import { tierContents } from './tree/tier-contents.ts';
import { isInterrupted } from './tree/tree-transaction.ts';
import { listedManifests, readHeads } from './tree/tuf-author.ts';
import { catalogOf } from './workspace-catalog.ts';
import type { Workspace } from './workspace.ts';

export type { LicenseExpiry };

/** Whether a tier is published, and which packages it has or lacks. */
export interface TierStatus {
  readonly tier: TierId;
  readonly title: string;
  readonly published: boolean;
  /**
   * The tier's number of packages in `stable`, including the runtime. For an unpublished tier, the number that are
   * ready.
   */
  readonly packages: number;
  /** The IDs of the mechanisms, and `runtime`, that have no stable version. */
  readonly missing: readonly string[];
}

/** What a workspace has published and what needs attention. Versions are written as `name@version`. */
export interface WorkspaceStatus {
  readonly vendor: string;
  readonly registry: string;
  /** The highest release number, or 0 before the first publication. */
  readonly release: number;
  readonly channels?: ReleaseHistory['channels'];
  readonly behind?: ChannelsBehind;
  readonly installScript?: InstallScriptStatus;
  readonly tiers: readonly TierStatus[];
  readonly unpublished: readonly string[];
  readonly candidates: readonly string[];
  readonly yanked: readonly Revocation[];
  readonly expiries: readonly RoleExpiry[];
  readonly licenses: readonly LicenseExpiry[];
  readonly warnings: readonly string[];
}

/** Reads a workspace's status. It needs no passphrase, takes no lock and writes nothing. */
export function workspaceStatus(workspace: Workspace): WorkspaceStatus {
  const { vendor, registry, paths } = workspace;
  const now = workspace.clock.now();
  const state = readState(paths.tree, vendor);
  const heads = readHeads(paths.tree);
  const expiries = roleExpiries(heads, now);
  const licenses = licenseExpiries(workspace);
  const released = new Map(
    readManifests({ tree: paths.tree, artifacts: [] }, { manifests: listedManifests(heads) }).map((manifest) => [
      manifest.tier,
      manifest,
    ]),
  );
  const tiers = tierContents(state, catalogOf(workspace)).map(({ tier, runtime, plugins, missing }) => {
    const manifest = released.get(tier.id);
    const packages = manifest === undefined ? plugins.size + (runtime === null ? 0 : 1) : manifest.plugins.length + 1;
    return { tier: tier.id, title: tier.title, published: manifest !== undefined, packages, missing };
  });
  const unpublished = listBuilds(workspace, settledBuilds(state))
    .filter(({ name, version }) => state.packages[name]?.[version] === undefined)
    .map(({ name, version }) => `${name}@${version}`);
  const installScript = installScriptStatus(workspace, state, expiries);
  const warnings = [
    ...(isInterrupted(paths.tree) ? ['A publication is running or was interrupted. The next one completes it.'] : []),
    ...expiryWarnings(expiries),
    // A vendor may choose to offer no script, so there is a warning only if a published script would fail.
    ...(installScript.problem !== null && installScript.platforms.length > 0 ? [installScript.problem] : []),
    ...Object.entries(state.channels ?? {}).flatMap(([name, { rollout }]) =>
      rollout?.paused === true ? [`The rollout of release ${rollout.release} to ${name} is paused.`] : [],
    ),
    ...licenseWarnings(workspace, licenses),
  ];
  const { release, yanked } = state;
  const candidates = candidatesOf(state);
  const { channels } = readHistory(workspace);
  const behind = channelsBehind({ tree: paths.tree, artifacts: [], state });
  return {
    vendor,
    registry,
    release,
    channels,
    behind,
    installScript,
    tiers,
    unpublished,
    candidates,
    yanked,
    expiries,
    licenses,
    warnings,
  };
}

function candidatesOf(state: CatalogState): readonly string[] {
  return Object.values(state.packages)
    .flatMap((versions) => Object.values(versions))
    .filter(({ stage }) => stage === 'candidate')
    .map(({ entry }) => `${entry.name}@${entry.version}`);
}
