// @module-tag slow
import type { Member } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { quorumOf } from '../src/epoch/quorum.ts';
import { assessMigration, requiredAuthorizers } from '../src/migration/compatibility.ts';
import { reportOf } from '../src/node/report.ts';
import { fixtureHost } from './fixture-host.ts';
import { realMechanism } from './real-mechanism.ts';
import { startNodes } from './running-nodes.ts';

const faults = (model: 'crash' | 'byzantine', numerator: number, denominator: number) => {
  const liveness = { numerator, denominator };
  return { faults: { model, safety: liveness, liveness, minNodes: 1 }, capabilities: { weights: true } };
};
const CRASH = faults('crash', 1, 2);
const BYZANTINE = faults('byzantine', 1, 3);
const weighing = (...weights: number[]): Member[] => weights.map((weight, i) => ({ id: `n${i + 1}`, weight }));
const FIVE = weighing(1, 1, 1, 1, 1);

const hasQuorum = (
  descriptor: typeof CRASH,
  config: Readonly<Record<string, number>>,
  members: readonly Member[],
  available: readonly Member[],
): boolean => quorumOf(descriptor, { members, config }).isMetBy(available.map(({ id }) => id));

describe('ending an epoch', () => {
  it('needs one member to authorize it, or more members than may be Byzantine', () => {
    expect(requiredAuthorizers({ faults: CRASH.faults }, { members: FIVE, config: {} })).toBe(1);
    expect(requiredAuthorizers({ faults: CRASH.faults }, { members: FIVE, config: { faultyStores: 0 } })).toBe(1);
    expect(
      requiredAuthorizers(
        { faults: CRASH.faults },
        { members: weighing(1, 1, 1, 1, 1, 1, 1), config: { faultyStores: 2 } },
      ),
    ).toBe(3);
    expect(requiredAuthorizers({ faults: BYZANTINE.faults }, { members: FIVE, config: {} })).toBe(2);
    expect(requiredAuthorizers({ faults: BYZANTINE.faults }, { members: weighing(3, 1, 1, 1, 1), config: {} })).toBe(1);
  });
});

describe('the quorum of a mechanism', () => {
  const fewest = (config: Readonly<Record<string, number>>, members: readonly Member[] = FIVE): number =>
    members.findIndex((_, i) => hasQuorum(CRASH, config, members, members.slice(0, i + 1))) + 1;

  it('follows from the descriptor by default', () => {
    expect(fewest({ retransmitMs: 100 })).toBe(3);
    expect(fewest({}, weighing(3, 1, 1))).toBe(1);
    expect(hasQuorum(BYZANTINE, {}, FIVE, FIVE.slice(1))).toBe(true);
    expect(hasQuorum(BYZANTINE, {}, FIVE, FIVE.slice(2))).toBe(false);
  });

  it('is the larger of the configured read and write quorums, by count or by weight', () => {
    expect([fewest({ writeQuorum: 2 }), fewest({ readQuorum: 5 }), fewest({ readQuorum: 4, writeQuorum: 3 })]).toEqual([
      4, 5, 4,
    ]);
    expect([fewest({ readPercent: 30 }), fewest({ writePercent: 60 }), fewest({ writePercent: 100 })]).toEqual([
      4, 3, 5,
    ]);
    expect(fewest({ writePercent: 60 }, weighing(1, 1, 1, 1, 6))).toBe(5);
  });

  it('grows with the configured number of Byzantine stores', () => {
    expect([fewest({ faultyStores: 0 }), fewest({ faultyStores: 1 })]).toEqual([3, 4]);
    expect(fewest({ faultyStores: 1 }, weighing(1, 1, 1, 1, 2))).toBe(5);
  });
});

it.each([
  ['paxos', { writeQuorum: 3 }],
  ['quorum', { writePercent: 100 }],
])('%s: reports no remaining fault tolerance if the quorum is all members', async (mechanism, config) => {
  const host = await fixtureHost([await realMechanism(mechanism)]);
  await using running = await startNodes({ host, mechanism, nodes: 3, each: () => ({ config }) });
  const node = running.nodes[0]!;
  // A peer is connected before it has started its mechanism, and counts only from then on.
  const health = { members: [{ state: 'up' }, { state: 'up' }, { state: 'up' }] };
  await expect.poll(() => reportOf(node), { timeout: 20_000 }).toMatchObject({ health, mayStillFail: 0 });
});

it('refuses a migration between two register mechanisms, because the second cannot read the final registers', () => {
  const registers = (id: string) =>
    ({ ...CRASH, id, guarantee: 'register', operations: ['set'], capabilities: { stop: 'barrier' } }) as never;
  expect(assessMigration(registers('quorum'), registers('quorum'))).toEqual({ kind: 'direct' });
  expect(assessMigration(registers('quorum'), registers('other'))).toMatchObject({ kind: 'refused' });
});
