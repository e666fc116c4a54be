import { gte } from 'semver';
import { SEED } from '../seed.ts';
import { IS_LONG } from '../strict.ts';

export interface Release {
  readonly version: string;
  readonly commit: string;
  /** The newest cluster feature version that the release supports. */
  readonly featureVersion: number;
}

/** Every released commit, oldest first. Each has fixtures in `fixtures/<version>`. */
export const RELEASES: readonly Release[] = [
  { version: '0.1.0', commit: 'ed3201405f03', featureVersion: 1 },
  { version: '0.2.0', commit: 'af9a812178dd', featureVersion: 2 },
  { version: '0.3.0', commit: '4ba95012bafd', featureVersion: 3 },
  { version: '0.4.0', commit: '48e880eb5fe7', featureVersion: 4 },
  { version: '0.5.0', commit: '2f966221c59e', featureVersion: 5 },
];

/** The release whose documented programs must keep working. */
export const NEWEST = RELEASES.at(-1)!;

/**
 * Whether an expensive check runs for a release. The long run checks every release. Other runs check the oldest, or two
 * later ones: the newest, and another that the seed chooses.
 */
export function isSampled(release: Release, chosen: 'oldest' | 'later'): boolean {
  const between = RELEASES.slice(1, -1);
  const sample = chosen === 'oldest' ? [RELEASES[0]] : [RELEASES.at(-1), between[SEED % between.length]];
  return IS_LONG || sample.includes(release);
}

/** Whether a release has what 0.2.0 added, such as the state on disk, the forge, buckets and ceremonies. */
export function isSince020({ version }: Release): boolean {
  return gte(version, '0.2.0');
}

/** Whether a release has what 0.3.0 added, such as channels, the updater, key backups and container records. */
export function isSince030({ version }: Release): boolean {
  return gte(version, '0.3.0');
}

/** Whether a release has what 0.4.0 added, such as cluster IDs, the issuer, scheduled backups and release lines. */
export function isSince040({ version }: Release): boolean {
  return gte(version, '0.4.0');
}

/** Whether a release has what 0.5.0 added, such as chosen settings, key records and backups of the issuer. */
export function isSince050({ version }: Release): boolean {
  return gte(version, '0.5.0');
}
