import { expect, it } from 'vitest';
import { DigestTargets, Prng } from '../src/index.ts';

it('gives a present peer a turn in every round, although only absent peers are known to lag', () => {
  const targets = new DigestTargets([1, 2]);
  const prng = new Prng(1);
  const rounds = Array.from({ length: 10 }, () => targets.takeRound([2], prng));
  for (const round of rounds.slice(4)) expect(round).toEqual([1, 2]);
  targets.heard(2);
  expect(targets.takeRound([2], prng)).toEqual([2]);
});
