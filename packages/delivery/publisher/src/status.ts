import type { Revocation, TierId } from '@hypersync/manifest';
import { listBuilds } from './builds.ts';
import { readState, type CatalogState } from './tree/catalog-state.ts';
import { daysUntil, expiryPhrase, expiryWarnings, roleExpiries, type RoleExpiry } from './expiry.ts';
import { licensesToReissue, listLicenses, type IssuedLicense } from './licenses.ts';
import { readManifests } from './releases/draft.ts';
import { tierContents } from './tree/tier-contents.ts';
import { isInterrupted } from './tree/tree-transaction.ts';
import { listedManifests, readHeads } from './tree/tuf-author.ts';
import { catalogOf } from './workspace-catalog.ts';
import type { Workspace } from './workspace.ts';

/** How long before its expiry a license is reported as due, in days. */
const LICENSE_WARNING_DAYS = 30;

export interface TierStatus {
  readonly tier: TierId;
  readonly title: string;
  readonly published: boolean;
  /** The number of packages in `stable`, or of those that are ready for an unpublished tier, including the runtime. */
  readonly packages: number;
  /** The IDs of the mechanisms, and `runtime`, that have no stable version. */
  readonly missing: readonly string[];
}

/** When a license expires. One in its grace period is `expired`; `superseded` means that a newer one outlasts it. */
export interface LicenseExpiry extends Pick<RoleExpiry, 'expires' | 'daysLeft'> {
  readonly serial: string;
  readonly customer: string;
  readonly tier: string;
  readonly state: RoleExpiry['state'] | 'revoked' | 'superseded';
}

/** What a workspace has published and what needs attention. Versions are written as `name@version`. */
export interface WorkspaceStatus {
  readonly vendor: string;
  readonly registry: string;
  /** The published release number, or 0 before the first publication. */
  readonly release: number;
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
  const licenses = listLicenses(workspace).map((license, _, all) => licenseExpiry(license, all, now));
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
  const unpublished = listBuilds(workspace)
    .filter(({ name, version }) => state.packages[name]?.[version] === undefined)
    .map(({ name, version }) => `${name}@${version}`);
  const warnings = [
    ...(isInterrupted(paths.tree) ? ['A publication is running or was interrupted. The next one completes it.'] : []),
    ...expiryWarnings(expiries),
    ...licensesToReissue(workspace).map(
      ({ terms }) => `The license ${terms.serial} of ${terms.customer} is signed by a revoked key. Issue a new one.`,
    ),
    ...Object.entries(state.channels ?? {}).flatMap(([name, { rollout }]) =>
      rollout?.paused === true ? [`The rollout of release ${rollout.release} to ${name} is paused.`] : [],
    ),
    ...licenses
      .filter((license) => license.state === 'due' || license.state === 'expired')
      .map((license) => `The license ${license.serial} of ${license.customer} ${expiryPhrase(license)}.`),
  ];
  const { release, yanked } = state;
  const candidates = candidatesOf(state);
  return { vendor, registry, release, tiers, unpublished, candidates, yanked, expiries, licenses, warnings };
}

function candidatesOf(state: CatalogState): readonly string[] {
  return Object.values(state.packages)
    .flatMap((versions) => Object.values(versions))
    .filter(({ stage }) => stage === 'candidate')
    .map(({ entry }) => `${entry.name}@${entry.version}`);
}

function licenseExpiry(license: IssuedLicense, all: readonly IssuedLicense[], now: number): LicenseExpiry {
  const { serial, customer, tier, expires, sequence } = license.terms;
  const daysLeft = daysUntil(expires, now);
  const facts = { serial, customer, tier, expires: new Date(expires).toISOString(), daysLeft };
  if (license.revoked) return { ...facts, state: 'revoked' };
  const isRenewed = all.some(
    ({ terms, revoked }) =>
      !revoked && terms.customer === customer && terms.sequence > sequence && terms.expires > expires,
  );
  if (isRenewed) return { ...facts, state: 'superseded' };
  if (expires <= now) return { ...facts, state: 'expired' };
  return { ...facts, state: daysLeft < LICENSE_WARNING_DAYS ? 'due' : 'valid' };
}
