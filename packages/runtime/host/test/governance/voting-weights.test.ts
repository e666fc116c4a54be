import type { Member } from '@hypersync/interface';
import { expect, it } from 'vitest';
import { DESCRIPTOR as GEOMETRIC } from '../../../../mechanisms/geometric-consensus/src/descriptor.ts';
import { DESCRIPTOR as PROOF_OF_STAKE } from '../../../../mechanisms/proof-of-stake/src/descriptor.ts';
import { world } from '../../../../mechanisms/proof-of-stake/test/chain.ts';
import { canAuthorize, faultModelOf, includesHonestMember, votingMembers } from '../../src/epoch/fault-model.ts';
import { quorumOf } from '../../src/epoch/quorum.ts';
import { requiredAuthorizers } from '../../src/migration/compatibility.ts';

const membersWith = (weights: readonly number[]) =>
  weights.map((weight, i) => ({ id: `n${i + 1}`, weight, address: '', publicKey: '' }));

const epochOf = (weights: readonly number[], config = {}) => ({
  number: 1,
  mechanism: '',
  members: membersWith(weights),
  config,
});

function sharesOf(members: readonly Member[]): Readonly<Record<string, number>> {
  const total = members.reduce((sum, { weight }) => sum + weight, 0);
  return Object.fromEntries(members.map(({ id, weight }) => [id, weight / total]));
}

it.each([[[1, 1, 1, 100]], [[1, 1, 1, 1, 1, 1]], [[1, 1, 1, 1, 1, 100]], [[7, 1, 1, 2, 3, 5, 8, 13, 2 ** 32]]])(
  'with the stakes %j, the host counts the votes with which proof-of-stake begins',
  (stakes) => {
    for (const weighting of ['capped', 'stake'] as const) {
      const epoch = epochOf(stakes, { weighting });
      const { genesis } = world(Object.fromEntries(epoch.members.map(({ id, weight }) => [id, weight])), 0, {
        weighting,
      });
      const applied = [...genesis.stakes].map(([id, weight]) => ({ id, weight }));
      expect(sharesOf(votingMembers(faultModelOf(PROOF_OF_STAKE, epoch)))).toEqual(sharesOf(applied));
    }
  },
);

it.each([
  ['capped', { alone: false, two: true, quorum: true }],
  ['stake', { alone: true, two: false, quorum: false }],
])('with the weighting %s, every count agrees without a running mechanism', (weighting, { alone, two, quorum }) => {
  const epoch = epochOf([1, 1, 1, 100], { weighting });
  const model = faultModelOf(PROOF_OF_STAKE, epoch);
  const counts = (...ids: string[]) => [
    canAuthorize(model, ids),
    includesHonestMember(model, ({ id }) => ids.includes(id)),
  ];
  expect(counts('n4')).toEqual([alone, alone]);
  expect(counts('n1', 'n2')).toEqual([two, two]);
  const { isMetBy } = quorumOf(PROOF_OF_STAKE, epoch);
  expect([isMetBy(['n4']), isMetBy(['n1', 'n2', 'n3'])]).toEqual([alone, quorum]);
});

it('from feature version 5 on, a request to end an epoch must reach a third of the capped votes', () => {
  const epoch = epochOf([1, 1, 1, 100], { weighting: 'capped' });
  const needed = (featureVersion: number) => requiredAuthorizers(PROOF_OF_STAKE, { ...epoch, featureVersion });
  expect([needed(4), needed(5)]).toEqual([1, 2]);
});

it('a large weight earns no trust under a mechanism that ignores weights', () => {
  const epoch = epochOf([1, 1, 1, 100]);
  const model = faultModelOf(GEOMETRIC, epoch);
  expect([canAuthorize(model, ['n4']), includesHonestMember(model, ({ id }) => id === 'n4')]).toEqual([false, false]);
  expect(requiredAuthorizers(GEOMETRIC, epoch)).toBe(2);
});
