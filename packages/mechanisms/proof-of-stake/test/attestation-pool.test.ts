import { expect, it } from 'vitest';
import { AttestationPool } from '../src/attestation-pool.ts';
import { vote, world } from './chain.ts';

it("a repeated attestation does not take the place of a validator's second version", () => {
  const { genesis } = world(4);
  const at = (slot: number) => vote(genesis, 'n1', { slot });
  const [first, second, third] = [at(0), at(1), at(2)];
  const pool = new AttestationPool();
  for (const attestation of [first, structuredClone(first), second, third]) pool.add(attestation);
  expect(pool.all).toEqual([first, second]);
});
