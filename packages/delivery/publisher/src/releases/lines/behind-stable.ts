/** @file Finds the channels whose hosts lack something that the hosts of `stable` have. */
import { lackedOfStable, STABLE } from '@hypersync/manifest';
import { readManifests, type Draft } from '../draft.ts';
import { requireRelease, stableRelease } from '../history.ts';
import { descendsFrom, lineageOf } from './ancestry.ts';

/** What each channel that has fallen behind lacks, by its name. */
export type ChannelsBehind = Readonly<Record<string, readonly string[]>>;

const MAX_LISTED = 4;

export function channelsBehind(draft: Pick<Draft, 'tree' | 'artifacts' | 'state'>): ChannelsBehind {
  const { state } = draft;
  const stable = stableRelease(state);
  if (stable === null) return {};
  const others = Object.entries(state.channels ?? {}).filter(
    ([, { release }]) => !descendsFrom(state, release, stable.number),
  );
  if (others.length === 0) return {};
  const [lineage, ofStable] = [lineageOf(state), readManifests(draft, stable)];
  const behind = others.flatMap(([name, { release }]) => {
    const lacked = readManifests(draft, requireRelease(state, release)).flatMap((own) =>
      ofStable.filter(({ tier }) => tier === own.tier).flatMap((other) => lackedOfStable(lineage, own, other)),
    );
    return lacked.length === 0 ? [] : [[name, [...new Set(lacked)]] as const];
  });
  return Object.fromEntries(behind);
}

export function describeBehind(behind: ChannelsBehind): readonly string[] {
  return Object.entries(behind).map(([name, lacked]) => {
    const more = lacked.length > MAX_LISTED ? ` and ${lacked.length - MAX_LISTED} more` : '';
    return `The channel ${name} is behind ${STABLE}: it lacks ${lacked.slice(0, MAX_LISTED).join(', ')}${more}. Unless it is an older line, run: hyper-publish publish --channel ${name}`;
  });
}
