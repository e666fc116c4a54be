/**
 * @file How a build declares what it can do: with one file for each capability, below `capabilities/` in its package.
 * A tier manifest lists every file, so the declaration is signed, and an installer knows it before the download. A new
 * field would not do, because released installers refuse unknown fields.
 */
import type { FormatRange } from '@hypersync/interface';
import type { ArtifactEntry } from '../tier-manifest.ts';

/** A package as a tier manifest lists it. */
export type Build = Pick<ArtifactEntry, 'version' | 'files'>;

/** The features of a runtime build that installers and publishers must know about. */
export interface RuntimeCapabilities {
  /** The newest cluster feature version that the runtime supports. */
  readonly featureVersion: number;
  /** Whether the runtime reads the release index, and so can run a release other than the release of `stable`. */
  readonly releaseIndex: boolean;
  /** Whether the runtime's nodes talk to an updater. */
  readonly updater: boolean;
}

const FOLDER = 'capabilities/';
const SERVES_FROM = /^capabilities\/serves-from-(\d+)$/;
const FORMATS = /^capabilities\/formats-(\d+)-(\d+)$/;

/** Returns the path of the file that declares a capability. Its content has no meaning. */
export function capabilityPath(name: string): string {
  return FOLDER + name;
}

/** Returns what a runtime declares, or null if it declares nothing. Unknown capabilities are ignored. */
export function declaredCapabilities({ files }: Build): RuntimeCapabilities | null {
  const names = files.filter(({ path }) => path.startsWith(FOLDER)).map(({ path }) => path.slice(FOLDER.length));
  if (names.length === 0) return null;
  const featureVersions = names.flatMap((name) => /^feature-version-(\d+)$/.exec(name)?.[1] ?? []);
  return {
    featureVersion: Math.max(1, ...featureVersions.map(Number)),
    releaseIndex: names.includes('release-index'),
    updater: names.includes('updater'),
  };
}

/** Whether a runtime declares the defaults that can affect the configuration of a node that has run without them. */
export function hasSafeDefaults({ files }: Build): boolean {
  return files.some(({ path }) => path === capabilityPath('safe-defaults'));
}

/** Whether a runtime's commands `init` and `join` have a dry run. */
export function hasSetupDryRun({ files }: Build): boolean {
  return files.some(({ path }) => path === capabilityPath('setup-dry-run'));
}

/** Returns the oldest feature version at which a runtime serves applications. It raises the earlier ones. */
export function oldestServedVersion({ files }: Build): number {
  return Math.max(1, ...files.flatMap(({ path }) => SERVES_FROM.exec(path)?.[1] ?? []).map(Number));
}

/**
 * Explains the refusal of a runtime for a running node at an earlier feature version. The text includes the remedy and
 * stays below 300 characters, because released installers show only that much of a runtime's error.
 */
export function downtimeOf(runtime: Build, featureVersion: number): string {
  return `A node of this host runs at feature version ${featureVersion}, which runtime ${runtime.version} does not serve. First upgrade the cluster to 0.5.0 and run "hypersync feature-version raise". Or accept downtime: on every host, get a current installer and run "hyper-install upgrade --allow-downtime".`;
}

/** Returns the paths with which a plugin's package repeats the formats of its descriptor. Format 1 alone needs none. */
export function formatFiles({ min, max }: FormatRange): readonly string[] {
  return max === 1 ? [] : [capabilityPath(`formats-${min}-${max}`)];
}

/** Returns the range of formats that a plugin's package declares. A package without a declaration has only format 1. */
export function declaredFormats({ files }: Build): FormatRange {
  const [, min = 1, max = 1] = files.map(({ path }) => FORMATS.exec(path)).find((match) => match !== null) ?? [];
  return { min: Number(min), max: Number(max) };
}
