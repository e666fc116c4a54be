import { join } from 'node:path';
import { canonicalJsonBytes, codes, HyperSyncError, parseJson, type JsonValue } from '@hypersync/base';
import { readBounded } from '../durable-files.ts';
import { isCatalogState, type CatalogState, type PublishedArtifact } from './state-shape.ts';

export type { CatalogState, PackageFacts, PublishedArtifact, Stage } from './state-shape.ts';

/** The path of the publisher's state, relative to the tree. */
export const STATE_PATH = '.publish/catalog.json';
const MAX_STATE_BYTES = 64 * 1024 * 1024;

/**
 * Reads the publisher's state, which is empty before the first publication.
 * @throws HS-1710 if the state is damaged, or belongs to another vendor.
 */
export function readState(tree: string, vendor: string): CatalogState {
  const path = join(tree, STATE_PATH);
  const bytes = readBounded(path, MAX_STATE_BYTES);
  if (bytes === null) {
    return {
      schemaVersion: 1,
      kind: 'publisher-state',
      vendor,
      release: 0,
      packages: {},
      yanked: [],
      revokedSerials: [],
      keys: null,
    };
  }
  const value: unknown = parseJson(bytes, { maxBytes: MAX_STATE_BYTES, maxDepth: 16, source: path });
  if (!isCatalogState(value)) {
    throw new HyperSyncError(codes.treeInconsistent, `${path} is damaged: a field is missing or malformed.`, {
      hint: 'Restore the file from Git, from the bucket or from a backup.',
    });
  }
  if (value.vendor !== vendor) {
    throw new HyperSyncError(
      codes.treeInconsistent,
      `${path} belongs to ${JSON.stringify(value.vendor)}, not to ${JSON.stringify(vendor)}.`,
    );
  }
  return value;
}

/** Serializes the state as canonical JSON. */
export function stateBytes(state: CatalogState): Uint8Array {
  return canonicalJsonBytes(state as unknown as JsonValue);
}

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
  const ranked = Object.values(state.packages[name] ?? {})
    .filter(isEligible)
    .sort(
      (a, b) =>
        yankSeverity(state, name, a.entry.version) - yankSeverity(state, name, b.entry.version) ||
        compareVersions(b.entry.version, a.entry.version),
    );
  return ranked[0] ?? null;
}

/** Checks whether the next release of a channel may contain a version. */
export function isInChannel({ stage, channels = [] }: PublishedArtifact, channel: string): boolean {
  return stage === 'stable' || channels.includes(channel);
}

/** Whether a version has a pre-release label, as `1.2.0-rc.1` has. */
export function isPreRelease(version: string): boolean {
  return version.includes('-');
}

/** Lists a package's versions in their stored order, so that derived files stay the same after the state is saved. */
export function versionsOf(state: CatalogState, name: string): readonly PublishedArtifact[] {
  return Object.values(state.packages[name] ?? {}).sort((a, b) => (a.entry.version < b.entry.version ? -1 : 1));
}

/** Lists every published version. */
export function artifactsIn(state: CatalogState): readonly PublishedArtifact[] {
  return Object.values(state.packages).flatMap((versions) => Object.values(versions));
}

/** Compares versions by semver 2.0 precedence, without build metadata. The result is negative if `a` is lower. */
export function compareVersions(a: string, b: string): number {
  const [left, right] = [split(a), split(b)];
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
