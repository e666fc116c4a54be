/** @file Warns about what a change does to the hosts of each channel, whichever command has made the change. */
import { releaseLabel, STABLE, undoneSteps } from '@hypersync/manifest';
import { shortId } from '../../publication/package-names.ts';
import { isPreRelease, type CatalogState } from '../../tree/catalog-state.ts';
import type { Draft } from '../draft.ts';
import { findChannel, releasesOf, requireRelease } from '../history.ts';
import type { ChannelRecord } from '../records.ts';
import { descendsFrom, releaseLinesOf, versionIn } from './ancestry.ts';
import { channelsBehind, describeBehind } from './behind-stable.ts';

/** Lists the channels that go back, that fall behind `stable`, or that bring a pre-release to `stable`. */
export function channelWarnings(before: Draft, after: Draft): readonly string[] {
  if (before.state.channels === after.state.channels) return [];
  const { state } = after;
  const ofMoves = Object.entries(state.channels ?? {}).flatMap(([name, channel]) => {
    const old = findChannel(before.state, name);
    if (old === null) return [];
    const moves: (readonly [number, number])[] = [[old.release, channel.release]];
    if (old.rollout !== null) moves.push([old.rollout.release, channel.rollout?.release ?? channel.release]);
    return [
      ...moves.flatMap(([from, to]) => goingBack(state, name, from, to)),
      ...(name === STABLE ? preReleases(state, old, channel) : []),
    ];
  });
  const known = channelsBehind(before);
  const fallen = Object.entries(channelsBehind(after)).filter(([name]) => !Object.hasOwn(known, name));
  return [...new Set(ofMoves), ...describeBehind(Object.fromEntries(fallen))];
}

/** Names the recalled versions that hosts go back to, and the required releases that they go back across. */
function goingBack(state: CatalogState, channel: string, from: number, to: number): readonly string[] {
  if (descendsFrom(state, to, from)) return [];
  const landing = requireRelease(state, to);
  const move = `Hosts of ${channel} that have release ${from} go back to release ${releaseLabel(landing)}`;
  const recalls = state.yanked
    .filter((yank) => versionIn(landing, yank.package) === yank.version)
    .map(({ package: name, version, level }) => {
      const id = shortId({ name, version });
      return `${move}, which has the recalled ${id} (level ${level}). To replace that version, publish a fix by name with --channel ${channel}.`;
    });
  const steps = undoneSteps(releaseLinesOf(state), from, to).map(
    ({ release }) =>
      `${move}, across the required release ${releaseLabel(requireRelease(state, release))}. Check that release ${to} can read what they have stored since.`,
  );
  return [...recalls, ...steps];
}

/** Names the pre-release versions that enter `stable`, or reach all of it. */
function preReleases(state: CatalogState, old: ChannelRecord, channel: ChannelRecord): readonly string[] {
  return releasesOf(channel).flatMap((number) => {
    const record = requireRelease(state, number);
    const earlier = number === channel.release ? [old.release] : releasesOf(old);
    const added = Object.entries(record.packages)
      .map(([name, [version]]) => ({ name, version }))
      .filter(({ version }) => isPreRelease(version))
      .filter(({ name, version }) => earlier.every((one) => versionIn(requireRelease(state, one), name) !== version));
    if (added.length === 0) return [];
    return [`Release ${releaseLabel(record)} brings a pre-release to ${STABLE}: ${added.map(shortId).join(', ')}.`];
  });
}
