// A sample of random lives. `npm run lifecycle -- --seeds N` runs more.
import { it } from 'vitest';
import { SEED } from '../seed.ts';
import { MECHANISMS, ORDERED } from '../world/mechanisms.ts';
import { liveAtRandom } from './draw.ts';
import { expectNoNewFault } from './expect-life.ts';
import { STATE_KINDS } from './script.ts';
import { APPLICATIONS, STORMS, TRAITORS, WIPES } from './searches.ts';

it.each(MECHANISMS)('a random life under %s finds no new fault', async (mechanism) => {
  expectNoNewFault(await liveAtRandom(SEED + MECHANISMS.indexOf(mechanism), { mechanisms: [mechanism] }));
});

it.each(ORDERED)('%s keeps every promise while members lose their data during changes of epoch', async (mechanism) => {
  expectNoNewFault(await liveAtRandom(SEED + ORDERED.indexOf(mechanism), { ...WIPES, mechanisms: [mechanism] }));
});

it.each(STATE_KINDS)('migrations under crashes and partitions find no new fault with the %s state', async (state) => {
  expectNoNewFault(await liveAtRandom(SEED + STATE_KINDS.indexOf(state), { ...STORMS, state }));
});

it.each(['exception', 'divergence', 'deploy'] as const)("an application's %s finds no new fault", async (episode) => {
  expectNoNewFault(await liveAtRandom(SEED, { ...APPLICATIONS, episodes: [episode, 'crash'] }));
});

it('a life with a Byzantine member finds no new fault', async () => {
  expectNoNewFault(await liveAtRandom(SEED, { ...TRAITORS, mechanisms: ['tendermint'], size: 4 }));
});
