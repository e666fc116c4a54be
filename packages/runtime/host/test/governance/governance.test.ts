import type { Descriptor } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { decodeGenesis, encodeGenesis, type Epoch } from '../../src/epoch/epoch.ts';
import { threatOf } from '../../src/epoch/threat.ts';
import { accountsOf, governEpoch } from '../../src/governance/ledger.ts';
import { unchangedEpoch, withGovernance, type GovernanceChange } from '../../src/governance/requests.ts';
import { decideUptimes } from '../../src/governance/uptime.ts';
import { votingWeights } from '../../src/governance/weights.ts';
import { Contradictions } from '../../src/telemetry/contradictions.ts';

const PBFT = { id: 'pbft', guarantee: 'total-order', faults: { model: 'byzantine' } } as Descriptor;
const RAFT = { id: 'raft', guarantee: 'total-order', faults: { model: 'crash' } } as Descriptor;

function epochOf(size: number, number = 1): Epoch {
  const members = Array.from({ length: size }, (_, i) => ({ id: `n${i}`, address: '', weight: 1, publicKey: '' }));
  return { number, mechanism: 'pbft', config: {}, members, featureVersion: 2 };
}

const convictionOf = (member: string, epoch: number) => ({
  member,
  epoch,
  offence: 'double-vote',
  index: 1,
  publicKey: '',
});
const first = governEpoch(withGovernance(epochOf(4), PBFT, null, {}), PBFT, null);

describe('voting weights', () => {
  const inputs = (size: number) =>
    epochOf(size).members.map(({ id }) => ({ id, stake: 1000n, reputation: 500_000, uptime: 1_000_000 }));

  it.each([3, 4, 6, 7, 9, 12])('are exactly equal for %i equal members', (size) => {
    expect(new Set(votingWeights(inputs(size)).values())).toEqual(new Set([Math.floor(1_000_000 / size)]));
  });

  it('change a quorum from eight members on', () => {
    /** Whether the heaviest or the lightest members of any number are a quorum although as many equal ones are not. */
    const changesQuorum = (size: number, rich: number): boolean => {
      const staked = inputs(size).map((one, i) => (i < rich ? { ...one, stake: 10n ** 12n } : one));
      const weights = [...votingWeights(staked).values()].sort((a, b) => a - b);
      const sum = (some: readonly number[]): number => some.reduce((total, weight) => total + weight, 0);
      return weights.some((_, i) =>
        [weights.slice(0, i + 1), weights.slice(-i - 1)].some(
          (some) => 3 * sum(some) > 2 * sum(weights) !== 3 * some.length > 2 * size,
        ),
      );
    };
    const sizes = [4, 5, 6, 7, 8, 9, 10];
    expect(sizes.filter((size) => inputs(size).some((_, rich) => changesQuorum(size, rich)))).toEqual([8, 9, 10]);
  });

  it('are 40% stake, 40% reputation and 20% uptime', () => {
    const [one, ...others] = inputs(10);
    const weightWith = (change: object) => votingWeights([{ ...one!, ...change }, ...others]).get('n0');
    expect([weightWith({ reputation: 0 }), weightWith({ uptime: 0 })]).toEqual([60_000, 80_000]);
    expect(weightWith({ stake: 1_000_000n })).toBe(150_000);
  });
});

describe('uptime', () => {
  const { members } = epochOf(4);
  const decide = (...reports: number[][]) => decideUptimes(members, new Map(reports.map((one, i) => [`n${i}`, one])));
  const honest = [900_000, 900_000, 900_000, 0];

  it('stays within the range of the honest reports', () => {
    expect([...decide([0, 0, 2 ** 40, 1_000_000], honest, honest).values()]).toEqual(honest);
  });

  it('is not decided by two thirds of the weight or less, and ignores a malformed report', () => {
    expect(decide(honest, honest, [0]).size).toBe(0);
  });
});

describe('the stake ledger', () => {
  it('is part of the encoded genesis', () => {
    const genesis = {
      ...first,
      transferred: { kind: 'nothing' },
      convictions: [convictionOf('x', 1)],
      revision: 0,
    } as const;
    expect(decodeGenesis(encodeGenesis(genesis), 'The test')).toEqual(genesis);
  });

  it('does not let a concurrent deposit undo a slash, and refuses readmission below the minimum', () => {
    const requested = withGovernance(epochOf(3, 2), PBFT, first, { stakes: { n3: 9000 } });
    const second = governEpoch(requested, PBFT, {
      ...first,
      convicted: [convictionOf('n3', 1)],
      uptimeReports: new Map(),
    });
    expect(accountsOf(second.ledger, 1000).stakes.bondedOf('n3')).toBe(500n);
    expect(unchangedEpoch(second, 3).governance).not.toHaveProperty('stakes');
    expect(() => withGovernance(epochOf(4, 3), PBFT, second, undefined)).toThrow(
      /"n3" would be a member with a stake of 500/,
    );
  });

  it.each<GovernanceChange>([
    { slashPercent: 100 },
    { epochSeconds: 0.5 },
    { minimumStake: 1001 },
    { stakes: { n0: 0 } },
    { stakes: { other: 0 } },
    { stakes: { other: 999 } },
    { stakes: { 'no id': 1000 } },
  ])('refuses %j', (change) => {
    expect(() => withGovernance(epochOf(4, 2), PBFT, first, change)).toThrow(
      expect.objectContaining({ code: 'HS-2602' }),
    );
  });

  it('cannot be started under a crash-tolerant mechanism', () => {
    expect(() => withGovernance(epochOf(4), RAFT, null, {})).toThrow(/Byzantine total-order/);
  });
});

it('the threat level rises in the epoch after a conviction, and drops one step at a time', () => {
  const convictions = [convictionOf('x', 1), convictionOf('y', 2)];
  const levels = [1, 2, 3, 13, 14, 17, 18, 500].map(
    (number) => threatOf({ epoch: epochOf(5, number), convictions }).level,
  );
  expect(levels).toEqual(['normal', 'elevated', 'high', 'high', 'elevated', 'elevated', 'normal', 'normal']);
});

it('a fork counts once per member, and fails if the member keeps its vote', () => {
  const seen = new Contradictions();
  seen.entered(0, 1, ['a', 'b', 'c']);
  for (const member of ['a', 'a', 'b', 'former']) seen.record(1, member, 'double-vote');
  expect([seen.found, seen.open]).toEqual([2, 2]);
  seen.entered(2, 2, ['b', 'c']);
  expect(seen.forks.map(({ status }) => status)).toEqual(['resolved', 'failed']);
});
