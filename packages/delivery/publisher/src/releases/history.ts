/** @file Looks up releases and channels in the publisher's state. */
import { codes, HyperSyncError } from '@hypersync/base';
import { releaseNumberIn, STABLE } from '@hypersync/manifest';
import { readState, type CatalogState } from '../tree/catalog-state.ts';
import { RUNTIME } from '../tree/tier-contents.ts';
import type { Workspace } from '../workspace.ts';
import type { ChannelRecord, ReleaseRecord, RolloutRecord } from './records.ts';

/** The releases and channels of a workspace. */
export interface ReleaseHistory {
  readonly releases: readonly (Pick<
    ReleaseRecord,
    'number' | 'name' | 'issued' | 'copyOf' | 'retired' | 'step' | 'publishedBy'
  > & {
    /** The version of each package, by name. */
    readonly packages: Readonly<Record<string, string>>;
  })[];
  readonly channels: Readonly<Record<string, ChannelStatus>>;
}

/** A release as people know it. */
export interface NamedRelease {
  readonly release: number;
  readonly name?: string;
  /** For a release without a name, the name of the nearest base that has one. */
  readonly basedOn?: string;
}

/** What a channel points to. */
export interface ChannelStatus extends NamedRelease {
  readonly rollout: (Omit<RolloutRecord, 'salt' | 'dropped'> & NamedRelease) | null;
}

/** Reads the releases and channels. It needs no passphrase, takes no lock and writes nothing. */
export function readHistory({ paths, vendor }: Pick<Workspace, 'paths' | 'vendor'>): ReleaseHistory {
  const state = readState(paths.tree, vendor);
  const releases = (state.releases ?? []).map(
    ({ number, name, issued, copyOf, retired, step, publishedBy, packages }) => {
      const versions = Object.entries(packages).map(([id, [version]]) => [id, version] as const);
      return {
        number,
        name,
        issued,
        copyOf,
        retired,
        ...(step !== undefined && { step }),
        ...(publishedBy !== undefined && { publishedBy }),
        packages: Object.fromEntries(versions),
      };
    },
  );
  const channels = Object.entries(state.channels ?? {}).map(
    ([name, channel]) => [name, channelStatus(state, channel)] as const,
  );
  const unrecorded = state.release === 0 ? {} : { [STABLE]: { release: state.release, rollout: null } };
  return { releases, channels: { ...unrecorded, ...Object.fromEntries(channels) } };
}

/** Describes a channel with the names of its releases, and without its rollout's internal fields. */
export function channelStatus(state: CatalogState, { release, rollout }: ChannelRecord): ChannelStatus {
  if (rollout === null) return { ...namedRelease(state, release), rollout };
  const { salt: _salt, dropped: _dropped, ...shown } = rollout;
  return { ...namedRelease(state, release), rollout: { ...shown, ...namedRelease(state, rollout.release) } };
}

/** Returns a release with its own name, or else with the name of its nearest named base. */
export function namedRelease(state: CatalogState, release: number): NamedRelease {
  let record = requireRelease(state, release);
  if (record.name !== null) return { release, name: record.name };
  const baseOf = ({ copyOf, parents }: ReleaseRecord): number | undefined => copyOf ?? parents?.[0];
  for (let base = baseOf(record); record.name === null && base !== undefined; base = baseOf(record))
    record = requireRelease(state, base);
  return record.name === null ? { release } : { release, basedOn: record.name };
}

/** Returns a channel, or null if it does not exist. */
export function findChannel({ channels = {} }: CatalogState, name: string): ChannelRecord | null {
  return (Object.hasOwn(channels, name) ? channels[name] : undefined) ?? null;
}

/** Lists the releases that the hosts of a removed channel still have. It is empty while the channel exists. */
export function formerReleases(state: CatalogState, name: string): readonly ReleaseRecord[] {
  const { removedChannels = {} } = state;
  if (findChannel(state, name) !== null || !Object.hasOwn(removedChannels, name)) return [];
  return (removedChannels[name] ?? []).map((number) => requireRelease(state, number));
}

/**
 * Returns the number of the release that all of `stable` has. A license or trust anchor must not demand a higher
 * number, because released installers see only this release.
 */
export function stableNumber(state: CatalogState): number {
  return findChannel(state, STABLE)?.release ?? state.release;
}

/** Returns the release that all of `stable` has, or null before the first publication. */
export function stableRelease(state: CatalogState): ReleaseRecord | null {
  const channel = findChannel(state, STABLE);
  return channel === null ? null : requireRelease(state, channel.release);
}

/**
 * Looks up a release by its number or name. A name stands for the newest release that has it.
 * @throws HS-1790 if there is none.
 */
export function requireRelease({ releases = [] }: CatalogState, release: number | string): ReleaseRecord {
  const number = typeof release === 'number' ? release : releaseNumberIn(release);
  const found = releases.findLast((record) => (number === null ? record.name === release : record.number === number));
  if (found !== undefined) return found;
  throw new HyperSyncError(codes.releaseNotFound, `There is no release ${JSON.stringify(release).slice(0, 80)}.`);
}

/** Like {@link requireRelease}, but a name follows the hotfixes that its release has had during a rollout. */
export function requireCorrected(state: CatalogState, release: string): ReleaseRecord {
  let found = requireRelease(state, release);
  if (releaseNumberIn(release) !== null) return found;
  for (const record of state.releases ?? []) {
    if (!record.retired && record.corrects?.includes(found.number) === true) found = record;
  }
  return found;
}

/** Lists the releases that a channel points to. */
export function releasesOf({ release, rollout }: ChannelRecord): readonly number[] {
  return rollout === null ? [release] : [release, rollout.release];
}

/** Checks whether a release's runtime can load only the manifest in the tier's TUF role. */
export function isStableOnly(state: CatalogState, { packages }: ReleaseRecord): boolean {
  return state.packages[RUNTIME]?.[packages[RUNTIME]?.[0] ?? '']?.stableOnly === true;
}

/** Creates HS-1791, for a change that a release or channel cannot take. */
export function refusal(message: string, hint: string): HyperSyncError {
  return new HyperSyncError(codes.releaseRefused, message, { hint });
}
