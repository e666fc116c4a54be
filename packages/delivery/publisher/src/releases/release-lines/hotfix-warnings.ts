/** @file Warns about the channels, rollouts and required steps that a hotfix does not reach. */
import type { HyperSyncError } from '@hypersync/base';
import { releaseLabel, STABLE } from '@hypersync/manifest';
import { shortId, type PackageVersion } from '../../publication/package-names.ts';
import { compareVersions, type CatalogState } from '../../tree/catalog-state.ts';
import { similarChannel } from '../channel-names.ts';
import { findChannel, refusal, releasesOf, requireRelease } from '../history.ts';
import { releaseLinesOf, commonVersionParts, versionIn } from './ancestry.ts';
import { versionFor, type Destination, type Offer, type Target } from './targets.ts';

/**
 * Returns a warning for each target that keeps its old version of a named package, and for each other channel or
 * required step that still has the replaced version.
 * @throws HS-1791 if the channel gets no version of a package.
 */
export function hotfixWarnings(
  before: CatalogState,
  after: CatalogState,
  targets: readonly Target[],
  request: Destination & { readonly offers: readonly Offer[] },
): readonly string[] {
  const { channel = STABLE } = request;
  return request.offers.flatMap((offer) => {
    const { name } = offer;
    const named = offer.versions.toSorted(compareVersions).at(-1) ?? '';
    const id = shortId({ name, version: named });
    const isTaken = targets.some((target) => versionFor(before, target, targets, offer) !== undefined);
    return targets.flatMap((target) => {
      const own = versionIn(target.base, name);
      const version = versionFor(before, target, targets, offer);
      if (own === undefined || version === own) return [];
      if (version !== undefined) {
        // Only a patch version is suggested to other release lines. They are not meant to follow a new feature.
        const isPatch = commonVersionParts(version, own) === 2 && compareVersions(version, own) > 0;
        const fix = { name, version };
        return isPatch
          ? [...stepsLeftBehind(after, channel, fix, own), ...channelsLeftBehind(after, channel, fix, own)]
          : [];
      }
      const kept = shortId({ name, version: own });
      if (isTaken) return [unfixedSide(after, channel, target, { id, kept })];
      if (findChannel(before, channel) === null) throw newChannelRefusal(before, channel, kept);
      const problem = `${channel} has ${kept}, which is higher than ${named}.`;
      const advice = `If it is for an older release line, publish it by name to that channel. To take ${channel} back to the lower version, run:\n  hyper-publish publish ${id} --from ${target.base.number} --channel ${channel} --drop-fixes`;
      throw refusal(problem, advice);
    });
  });
}

function unfixedSide(
  state: CatalogState,
  channel: string,
  { base, pointer }: Target,
  { id, kept }: { readonly id: string; readonly kept: string },
): string {
  const sides = findChannel(state, channel);
  const number = (pointer === 'rollout' ? sides?.rollout?.release : sides?.release) ?? base.number;
  const hosts = `The hosts ${pointer === 'rollout' ? 'in' : 'outside'} the rollout of ${channel}`;
  return `${hosts} keep ${kept} in release ${releaseLabel(requireRelease(state, number))}, and do not get ${id}. If they need the fix, build it for their version, and publish that with --from ${number} --channel ${channel}.`;
}

function newChannelRefusal(state: CatalogState, channel: string, kept: string): HyperSyncError {
  const similar = similarChannel(state, channel);
  return refusal(
    `There is no channel ${channel}. A new one starts from ${STABLE}, which has the higher version ${kept}.`,
    `${similar === null ? '' : `Did you mean ${similar}? `}To start a channel from an older release, name that with --from.`,
  );
}

/**
 * Warns about the required steps that still have the replaced version. No step is changed automatically, because only
 * the vendor knows whether a release corrects a step or depends on it.
 */
function stepsLeftBehind(
  state: CatalogState,
  channel: string,
  fix: PackageVersion,
  replaced: string,
): readonly string[] {
  const pointers = findChannel(state, channel);
  const sides = (pointers === null ? [] : releasesOf(pointers)).map((number) => requireRelease(state, number));
  return releaseLinesOf(state)
    .steps.filter(({ install }) => versionIn(requireRelease(state, install), fix.name) === replaced)
    .map(({ release, install }) => {
      const successor = sides.find(
        (side) => side.parents?.[0] === install && versionIn(side, fix.name) === fix.version,
      );
      const command =
        successor === undefined
          ? `publish ${shortId(fix)} --from ${install}`
          : `release require ${release} --as ${successor.number}`;
      return `Hosts still pass through the required release ${releaseLabel(requireRelease(state, install))}, which has ${shortId({ ...fix, version: replaced })}. If they may take ${fix.version} instead, run:\n  hyper-publish ${command}`;
    });
}

function channelsLeftBehind(
  state: CatalogState,
  channel: string,
  fix: PackageVersion,
  replaced: string,
): readonly string[] {
  return Object.entries(state.channels ?? {})
    .filter(
      ([name, { release }]) => name !== channel && versionIn(requireRelease(state, release), fix.name) === replaced,
    )
    .map(
      ([name]) =>
        `${name} still has ${shortId({ ...fix, version: replaced })}. If it needs ${fix.version} too, run:\n  hyper-publish publish ${shortId(fix)} --channel ${name}`,
    );
}
