import { loadCatalog, tierCovers, type TierId } from '@hypersync/manifest';
import { expect, it } from 'vitest';
import { defaultMechanism, requireDefaultMechanism, sizeWithDefault } from '../../src/default-mechanism.ts';

const all = loadCatalog();
const catalogOf = (tier: TierId) => ({
  ...all,
  mechanisms: all.mechanisms.filter(({ firstTier }) => tierCovers(tier, firstTier)),
});

it.each([
  ['core', 1, null],
  ['core', 3, null],
  ['core', 4, 'simple-bft'],
  ['basic', 1, 'raft'],
  ['basic', 3, 'raft'],
] as const)('the default of %s for %i members is %s', (tier, nodes, expected) => {
  expect(defaultMechanism(catalogOf(tier), nodes)).toBe(expected);
});

it('a cluster that is too small for linearizable reads is told the size, and how to name a weaker mechanism', () => {
  expect(sizeWithDefault(catalogOf('core'), 3)).toBe(4);
  expect(() => requireDefaultMechanism(catalogOf('core'), 3, '--expect')).toThrow(
    expect.objectContaining({ hint: expect.stringMatching(/simple-bft, pass --expect 4.*--mechanism.*vector-clock/) }),
  );
});
