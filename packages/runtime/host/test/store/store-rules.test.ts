import { expect, it } from 'vitest';
import { DESCRIPTOR as descriptor } from '../../../../mechanisms/proof-of-stake/src/descriptor.ts';
import { storeRulesOf } from '../../src/epoch/store-rules.ts';

const members = [100, 1, 1, 1].map((weight, i) => ({ id: `n${i + 1}`, weight, address: '', publicKey: '' }));
const mayExpire = (weighting: string, voters: string[]) =>
  storeRulesOf({ number: 1, mechanism: descriptor.id, config: { weighting }, members }, descriptor).mayExpire(voters);

it('the rounding of capped stakes decides an expiry as it does on members of release 0.4.0', () => {
  const six = [1, 2, 3, 4, 5, 6].map((i) => ({ id: `n${i}`, weight: 1, address: '', publicKey: '' }));
  const epoch = { number: 1, mechanism: descriptor.id, config: { weighting: 'capped' }, members: six };
  const rules = storeRulesOf(epoch, descriptor);
  expect([rules.mayExpire(['n1', 'n2']), rules.mayExpire(['n5', 'n6'])]).toEqual([true, false]);
});

it('votes to expire a lease have the weights that the mechanism applies', () => {
  expect([mayExpire('capped', ['n1']), mayExpire('capped', ['n2', 'n3'])]).toEqual([false, true]);
  expect([mayExpire('stake', ['n1']), mayExpire('stake', ['n2', 'n3'])]).toEqual([true, false]);
});
