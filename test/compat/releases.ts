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
];

/** The releases whose programs the tests run: the oldest and the newest. */
export const LIVE_RELEASES: readonly Release[] = [RELEASES[0]!, RELEASES.at(-1)!];

/** Whether an expensive check runs for a release. The long run checks every release, and other runs the chosen one. */
export function isSampled(release: Release, chosen: 'oldest' | 'newest'): boolean {
  return IS_LONG || release === RELEASES.at(chosen === 'oldest' ? 0 : -1);
}

/** Whether a release has what 0.2.0 added, such as the state on disk, the forge, buckets and ceremonies. */
export function isSince020({ featureVersion }: Release): boolean {
  return featureVersion >= 2;
}
