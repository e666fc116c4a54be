import type { Member } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { requiredAuthorizers, hasQuorum } from '../src/migration/compatibility.ts';
import { reportOf } from '../src/node/report.ts';
import { handMadeHost } from './hand-made.ts';
import { realMechanism } from './real.ts';
import { startNodes } from './running-nodes.ts';

const faults = (model: 'crash' | 'byzantine', numerator: number, denominator: number) => {
  const liveness = { numerator, denominator };
  return { faults: { model, safety: liveness, liveness, minNodes: 1 } };
};
const CRASH = faults('crash', 1, 2);
const BYZANTINE = faults('byzantine', 1, 3);
const weighing = (...weights: number[]): Member[] => weights.map((weight, i) => ({ id: `n${i + 1}`, weight }));
const FIVE = weighing(1, 1, 1, 1, 1);

describe('to end an epoch', () => {
  it('one member is asked; where members may lie, more than may', () => {
    expect(requiredAuthorizers(CRASH, FIVE, {})).toBe(1);
    expect(requiredAuthorizers(CRASH, FIVE, { faultyStores: 0 })).toBe(1);
    expect(requiredAuthorizers(CRASH, weighing(1, 1, 1, 1, 1, 1, 1), { faultyStores: 2 })).toBe(3);
    expect(requiredAuthorizers(BYZANTINE, FIVE, {})).toBe(2);
    expect(requiredAuthorizers(BYZANTINE, weighing(3, 1, 1, 1, 1), {})).toBe(1);
  });
});

describe('a mechanism goes on with the members that are here', () => {
  const fewest = (config: Readonly<Record<string, number>>, members: readonly Member[] = FIVE): number =>
    members.findIndex((_, i) => hasQuorum(CRASH, config, members, members.slice(0, i + 1))) + 1;

  it('by its descriptor, where nothing else is configured', () => {
    expect(fewest({ retransmitMs: 100 })).toBe(3);
    expect(fewest({}, weighing(3, 1, 1))).toBe(1);
    expect(hasQuorum(BYZANTINE, {}, FIVE, FIVE.slice(1))).toBe(true);
    expect(hasQuorum(BYZANTINE, {}, FIVE, FIVE.slice(2))).toBe(false);
  });

  it('by quorums that are configured, of members or of weight: both are needed, and one follows from the other', () => {
    expect([fewest({ writeQuorum: 2 }), fewest({ readQuorum: 5 }), fewest({ readQuorum: 4, writeQuorum: 3 })]).toEqual([
      4, 5, 4,
    ]);
    expect([fewest({ readPercent: 30 }), fewest({ writePercent: 60 }), fewest({ writePercent: 100 })]).toEqual([
      4, 3, 5,
    ]);
    expect(fewest({ writePercent: 60 }, weighing(1, 1, 1, 1, 6))).toBe(5);
  });

  it('by quorums with more in common than may lie', () => {
    expect([fewest({ faultyStores: 0 }), fewest({ faultyStores: 1 })]).toEqual([3, 4]);
    expect(fewest({ faultyStores: 1 }, weighing(1, 1, 1, 1, 2))).toBe(5);
  });
});

it.each([
  ['paxos', { writeQuorum: 3 }],
  ['quorum', { writePercent: 100 }],
])('%s: a node whose quorum is everybody reports that nobody may fail', async (mechanism, config) => {
  const host = await handMadeHost([await realMechanism(mechanism)]);
  await using running = await startNodes({ host, mechanism, nodes: 3, each: () => ({ config }) });
  expect(await reportOf(running.nodes[0]!)).toMatchObject({ mayStillFail: 0 });
});
