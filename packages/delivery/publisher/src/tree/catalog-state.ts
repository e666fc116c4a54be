import { codes, HyperSyncError } from '@hypersync/base';
import type { CatalogState, PublishedArtifact } from './state-shape.ts';

export { readState, STATE_PATH } from './state-files.ts';
export type { CatalogState, PackageFacts, PublishedArtifact, Stage } from './state-shape.ts';

/**
 * Looks up a published version.
 * @throws HS-1711 if it does not exist.
 */
export function artifactOf(state: CatalogState, name: string, version: string): PublishedArtifact {
  const versions = state.packages[name];
  const artifact = versions !== undefined && Object.hasOwn(versions, version) ? versions[version] : undefined;
  if (artifact !== undefined) return artifact;
  const known = versions === undefined ? Object.keys(state.packages) : Object.keys(versions);
  throw new HyperSyncError(codes.packageNotFound, `${name}@${version} was never published.`, {
    hint: `${versions === undefined ? 'Published packages' : 'Published versions'}: ${known.sort().join(', ') || 'none'}.`,
  });
}

/** Returns the state with a published version added or replaced. */
export function withArtifact(state: CatalogState, artifact: PublishedArtifact): CatalogState {
  const { name, version } = artifact.entry;
  return { ...state, packages: { ...state.packages, [name]: { ...state.packages[name], [version]: artifact } } };
}

/** Yank levels in increasing order of severity. */
const LEVELS: readonly string[] = ['none', 'hidden', 'warn', 'block', 'quarantine'];

/** Returns the index of a version's yank level in `LEVELS`. */
function yankSeverity(state: CatalogState, name: string, version: string): number {
  const yank = state.yanked.find((entry) => entry.package === name && entry.version === version);
  return LEVELS.indexOf(yank?.level ?? 'none');
}

/** Checks whether a version is yanked at any level. */
export function isYanked(state: CatalogState, name: string, version: string): boolean {
  return yankSeverity(state, name, version) > LEVELS.indexOf('none');
}

/** Checks whether hosts refuse to install a version. */
export function isBlocked(state: CatalogState, name: string, version: string): boolean {
  return yankSeverity(state, name, version) >= LEVELS.indexOf('block');
}

/** Checks whether a version is neither served nor loaded. */
export function isQuarantined(state: CatalogState, name: string, version: string): boolean {
  return LEVELS[yankSeverity(state, name, version)] === 'quarantine';
}

/**
 * Selects the version for tier manifests: the highest stable version that is not yanked. If all are yanked, it selects
 * the least severely yanked one, because a TUF role cannot be removed; installers then apply the revocation.
 */
export function selectedVersion(state: CatalogState, name: string): PublishedArtifact | null {
  return bestVersion(state, name, ({ stage }) => stage === 'stable');
}

/** Selects the highest of the least severely yanked versions that are eligible. */
export function bestVersion(
  state: CatalogState,
  name: string,
  isEligible: (artifact: PublishedArtifact) => boolean,
): PublishedArtifact | null {
  const recalls = state.yanked.filter((yank) => yank.package === name);
  const severities = new Map(recalls.map(({ version, level }) => [version, LEVELS.indexOf(level)]));
  const order = (a: string, b: string): number =>
    (severities.get(a) ?? 0) - (severities.get(b) ?? 0) || compareVersions(b, a);
  const versions = state.packages[name] ?? {};
  let best: string | undefined;
  // The highest versions tend to come last, so that few others need to be tested.
  for (const version of Object.keys(versions).reverse()) {
    if ((best === undefined || order(version, best) < 0) && isEligible(versions[version]!)) best = version;
  }
  return best === undefined ? null : versions[best]!;
}

/** Checks whether the next release of a channel may contain a version. */
export function isInChannel({ stage, channels = [] }: PublishedArtifact, channel: string): boolean {
  return stage === 'stable' || channels.includes(channel);
}

/** Whether a version has a pre-release label, as `1.2.0-rc.1` has. */
export function isPreRelease(version: string): boolean {
  return version.includes('-');
}

/** How many of a package's highest versions each publication checks against their builds and bundles. */
const RECENT_VERSIONS = 20;

/** Lists a package's highest versions. */
export function recentVersions({ packages }: CatalogState, name: string): readonly PublishedArtifact[] {
  const versions = packages[name] ?? {};
  const highest = Object.keys(versions).sort(compareVersions).slice(-RECENT_VERSIONS);
  return highest.flatMap((version) => versions[version] ?? []);
}

/** Lists every published version. */
export function artifactsIn(state: CatalogState): readonly PublishedArtifact[] {
  return Object.values(state.packages).flatMap((versions) => Object.values(versions));
}

/** Lists the versions that a change has added or replaced, each with its earlier record. */
export function changedArtifacts(
  before: CatalogState,
  after: CatalogState,
): readonly { readonly artifact: PublishedArtifact; readonly old: PublishedArtifact | undefined }[] {
  return Object.entries(after.packages).flatMap(([name, versions]) => {
    const earlier = before.packages[name] ?? {};
    const changed = earlier === versions ? [] : Object.keys(versions).filter((one) => versions[one] !== earlier[one]);
    return changed.map((version) => ({ artifact: versions[version]!, old: earlier[version] }));
  });
}

/** The versions that have been compared. A command compares each version of a long history many times. */
const PARSED = new Map<string, ReturnType<typeof split>>();

/** Compares versions by semver 2.0 precedence, without build metadata. The result is negative if `a` is lower. */
export function compareVersions(a: string, b: string): number {
  if (a === b) return 0;
  const left = PARSED.getOrInsertComputed(a, split);
  const right = PARSED.getOrInsertComputed(b, split);
  for (let i = 0; i < 3; i++) {
    const difference = (left.numbers[i] ?? 0) - (right.numbers[i] ?? 0);
    if (difference !== 0) return difference;
  }
  if (left.labels.length === 0 || right.labels.length === 0) return right.labels.length - left.labels.length;
  for (let i = 0; i < Math.max(left.labels.length, right.labels.length); i++) {
    const [x, y] = [left.labels[i], right.labels[i]];
    if (x === undefined || y === undefined) return x === undefined ? -1 : 1;
    if (x !== y) return compareLabels(x, y);
  }
  return 0;
}

function compareLabels(x: string, y: string): number {
  const [p, q] = [/^\d+$/.test(x), /^\d+$/.test(y)];
  if (p && q) return Number(x) - Number(y);
  if (p !== q) return p ? -1 : 1;
  return x < y ? -1 : 1;
}

function split(version: string): { numbers: readonly number[]; labels: readonly string[] } {
  const cut = version.indexOf('-');
  const core = cut < 0 ? version : version.slice(0, cut);
  return { numbers: core.split('.').map(Number), labels: cut < 0 ? [] : version.slice(cut + 1).split('.') };
}
