/** @file Finds the channels whose hosts lack something that the hosts of `stable` have. */
import { lackedOfStable, STABLE } from '@hypersync/manifest';
import { readManifests, type Draft } from '../draft.ts';
import { requireRelease, stableRelease } from '../history.ts';
import { descendsFrom, releaseLinesOf } from './ancestry.ts';

/** What each channel that has fallen behind lacks, by its name. */
export type ChannelsBehind = Readonly<Record<string, readonly string[]>>;

const MAX_LISTED = 4;

/** Compares each channel whose release does not descend from the release of `stable` with that release. */
export function channelsBehind(draft: Pick<Draft, 'tree' | 'artifacts' | 'state'>): ChannelsBehind {
  const { state } = draft;
  const stable = stableRelease(state);
  if (stable === null) return {};
  const others = Object.entries(state.channels ?? {}).filter(
    ([, { release }]) => !descendsFrom(state, release, stable.number),
  );
  if (others.length === 0) return {};
  const [releaseLines, ofStable] = [releaseLinesOf(state), readManifests(draft, stable)];
  const behind = others.flatMap(([name, { release }]) => {
    const lacked = readManifests(draft, requireRelease(state, release)).flatMap((own) =>
      ofStable.filter(({ tier }) => tier === own.tier).flatMap((other) => lackedOfStable(releaseLines, own, other)),
    );
    return lacked.length === 0 ? [] : [[name, [...new Set(lacked)]] as const];
  });
  return Object.fromEntries(behind);
}

/** Returns a warning for each channel that has fallen behind, with the command that updates it. */
export function describeBehind(behind: ChannelsBehind): readonly string[] {
  return Object.entries(behind).map(([name, lacked]) => {
    const more = lacked.length > MAX_LISTED ? ` and ${lacked.length - MAX_LISTED} more` : '';
    return `The channel ${name} is behind ${STABLE}: it lacks ${lacked.slice(0, MAX_LISTED).join(', ')}${more}. Unless it is an older release line, run: hyper-publish publish --channel ${name}`;
  });
}
