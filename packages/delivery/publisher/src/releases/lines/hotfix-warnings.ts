/** @file Says where the named versions have not arrived. */
import { releaseLabel, STABLE } from '@hypersync/manifest';
import { shortId } from '../../publication/package-names.ts';
import { compareVersions, type CatalogState } from '../../tree/catalog-state.ts';
import { findChannel, refusal, requireRelease } from '../history.ts';
import { sharedNumbers, versionIn } from './ancestry.ts';
import { versionFor, type Destination, type Offer, type Target } from './targets.ts';

/**
 * Lists the targets that keep their version of a named package, and the other channels that have a replaced one.
 * @throws HS-1791 if the channel was named and gets no version of a package.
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
      if (version !== undefined) return channelsLeftBehind(after, channel, { name, version }, own);
      const kept = shortId({ name, version: own });
      if (isTaken) return [unfixedSide(after, channel, target, { id, kept })];
      const problem = `${channel} has ${kept}, which is higher than ${named}.`;
      const advice = `Name the older line with --channel. To take ${channel} back to the lower version, run:\n  hyper-publish publish ${id} --from ${target.base.number} --channel ${channel}`;
      if (request.channel !== undefined) throw refusal(problem, advice);
      return [`${problem} It keeps that version. ${advice}`];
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

/** Only a patch version is suggested to other channels. They are not meant to follow a new feature. */
function channelsLeftBehind(
  state: CatalogState,
  channel: string,
  fix: { readonly name: string; readonly version: string },
  replaced: string,
): readonly string[] {
  if (sharedNumbers(fix.version, replaced) < 2 || compareVersions(fix.version, replaced) < 0) return [];
  return Object.entries(state.channels ?? {})
    .filter(
      ([name, { release }]) => name !== channel && versionIn(requireRelease(state, release), fix.name) === replaced,
    )
    .map(
      ([name]) =>
        `${name} still has ${shortId({ ...fix, version: replaced })}. If it needs ${fix.version} too, run:\n  hyper-publish publish ${shortId(fix)} --channel ${name}`,
    );
}
