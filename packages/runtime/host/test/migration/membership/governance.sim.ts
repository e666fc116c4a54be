import { asDecided } from '@hypersync/client';
import type { DecisionClaim } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { ATTACKERS } from '@hypersync/testkit/consensus';
import { describe, expect, it } from 'vitest';
import { encodeEpoch } from '../../../src/epoch/epoch.ts';
import type { EpochPeriod } from '../../../src/epoch/epoch-history.ts';
import { unchangedEpoch } from '../../../src/governance/requests.ts';
import { governanceMetrics } from '../../../src/metrics/governance-metrics.ts';
import { listEpochs } from '../../../src/node/epoch-report.ts';
import { governanceReportOf, stakeHistoryOf } from '../../../src/node/governance-report.ts';
import { simulatedKeys } from '../../../../../../test/world/machine.ts';
import { inWorld, type World } from '../../../../../../test/world/world.ts';

interface Verifier {
  readonly isDecided: (claim: DecisionClaim, config: object) => Promise<boolean>;
}

const MECHANISMS = ['simple-bft', 'pbft', 'tendermint', 'hotstuff', 'proof-of-stake'];
const FOUR = ['a', 'b', 'c', 'd'];
const EIGHT = [...FOUR, 'e', 'f', 'g', 'h'];
const TIMEOUT = 60_000;
const GOVERNED = { governance: {}, member: (id: NodeId) => ({ publicKey: id }) };

const write = (world: World, id: NodeId, timeoutMs = TIMEOUT) =>
  world.node(id).propose({ key: id, value: 'v' }, { timeoutMs });
const reach = (world: World, ids: readonly NodeId[], epoch: number) =>
  world.waitFor(() => ids.every((id) => world.node(id).epoch.number >= epoch), TIMEOUT, `no epoch ${epoch}`);
const weightsOn = (world: World, id: NodeId) => world.node(id).epoch.members.map(({ weight }) => weight);
const memberReport = (world: World, on: NodeId, of: NodeId) =>
  governanceReportOf(world.node(on)).members.find(({ id }) => id === of)!;
const metricsOn = (world: World, id: NodeId) =>
  Object.fromEntries(governanceMetrics(world.node(id)).map(({ name, samples }) => [name, samples[0]!.value]));

describe.each(MECHANISMS)('%s', (mechanism) => {
  it('lets five of eight members commit once they hold three quarters of the weight, and proves it', async () => {
    await inWorld({ ...GOVERNED, mechanisms: [mechanism], nodes: EIGHT }, async (world) => {
      const stakes = Object.fromEntries(EIGHT.slice(0, 5).map((id) => [id, 10_000]));
      await world.migrate({ mechanism, governance: { stakes } }, { timeoutMs: TIMEOUT });
      await reach(world, EIGHT, 2);
      const shares = governanceReportOf(world.node('h')).members.map(({ weight }) => weight.toFixed(3));
      expect(shares).toEqual([...Array<string>(5).fill('0.150'), ...Array<string>(3).fill('0.083')]);
      for (const id of ['f', 'g', 'h']) world.kill(id);
      const { certificate } = await write(world, 'a');

      // The receipt verifies with the record of its epoch, and not with that of the one before.
      const { isDecided } = (await import(`../../../../../mechanisms/${mechanism}/src/decision.ts`)) as Verifier;
      const { verify } = simulatedKeys(world.simulation);
      const value = asDecided('a', 'v');
      const isProvenBy = ({ firstEpoch, members, config }: EpochPeriod) =>
        isDecided({ epoch: firstEpoch, members, value, certificate, verify }, config);
      expect(await Promise.all(listEpochs(world.node('b')).periods.map(isProvenBy))).toEqual([false, true]);
    });
  });

  it('slashes and removes an equivocating member without an operator', async () => {
    const faulty = { a: ATTACKERS['double-voting'].wrap };
    await inWorld({ ...GOVERNED, mechanisms: [mechanism], nodes: FOUR, faulty }, async (world) => {
      const honest = FOUR.slice(1);
      const isProven = () => world.node('b').record.contradictions.found > 0;
      while (!isProven()) await Promise.all(honest.map((id) => write(world, id)));
      await reach(world, honest, 2);
      expect(metricsOn(world, 'b')).toMatchObject({
        weighted_voting_total_stake: 3000,
        weighted_voting_eligible_voters: 3,
        weighted_voting_calc_duration_seconds: { count: 1 },
        adaptive_quorum_threshold: 0.75,
        adaptive_quorum_threat_level: 1,
        adaptive_quorum_detection_rate: 0.25,
        adaptive_quorum_level_changes_total: 1,
        fork_detector_forks_detected_total: 1,
        fork_detector_forks_resolved_total: 1,
        fork_detector_active_forks: 0,
      });
      await world.restart('d');
      expect(governanceReportOf(world.node('d'))).toMatchObject({
        threat: { level: 'elevated' },
        forks: [{ member: 'a', epoch: 1, status: 'resolved' }],
      });
      expect(memberReport(world, 'd', 'a')).toMatchObject({
        isMember: false,
        stake: 500,
        reputation: expect.closeTo(0, 1),
        weight: 0,
      });
      await write(world, 'b');
    });
  });
});

it('ends epochs on its own, and lowers the uptime and reputation of a member that is down', async () => {
  await inWorld({ ...GOVERNED, governance: { epochSeconds: 10 }, mechanisms: ['pbft'], nodes: FOUR }, async (world) => {
    world.kill('d');
    await reach(world, ['a', 'b', 'c'], 3);
    expect(memberReport(world, 'b', 'd')).toMatchObject({ uptime: 0, weight: 0.25 });
    expect(memberReport(world, 'b', 'd').reputation).toBeLessThan(0.5);
    expect(memberReport(world, 'b', 'a').reputation).toBeGreaterThan(0.5);
    await world.restart('d');
    await reach(world, FOUR, 4);
    expect(governanceReportOf(world.node('d')).members).toEqual(governanceReportOf(world.node('a')).members);
  });
});

it('ends an epoch on time although its members restart, and counts the uptime from before the restart', async () => {
  const options = { ...GOVERNED, featureVersion: 5, governance: { epochSeconds: 60 } };
  await inWorld({ ...options, mechanisms: ['pbft'], nodes: FOUR }, async (world) => {
    const start = performance.now();
    const seconds = (): number => (performance.now() - start) / 1000;
    await world.waitFor(() => seconds() >= 50, TIMEOUT, 'no time passes');
    for (const id of FOUR) world.kill(id);
    for (const id of ['a', 'b', 'c']) await world.restart(id);
    await world.waitFor(() => world.node('a').epoch.number === 2, 20_000, 'the epoch does not end on time');
    expect(seconds()).toBeGreaterThan(55);
    expect(memberReport(world, 'a', 'd').uptime).toSatisfy((uptime: number) => uptime > 0.75 && uptime < 1);
  });
});

it('keeps configured weights until governance is enabled, and keeps the stake ledger across a crash-tolerant epoch', async () => {
  const member = (id: NodeId) => ({ publicKey: id, weight: id === 'a' ? 100 : 1 });
  await inWorld({ mechanisms: ['pbft', 'raft'], nodes: FOUR, member }, async (world) => {
    const change = async (target: Parameters<World['migrate']>[0]): Promise<void> => {
      const next = world.node('a').epoch.number + 1;
      await world.migrate(target, { allowWeaker: true });
      await reach(world, FOUR, next);
    };
    expect(metricsOn(world, 'b')).toMatchObject({
      hypersync_voting_weight_ratio: 100 / 103,
      weighted_voting_calc_duration_seconds: { count: 0 },
    });
    await change({ mechanism: 'pbft', governance: {} });
    expect(weightsOn(world, 'c')).toEqual(Array(4).fill(250_000));
    await change({ mechanism: 'pbft', governance: { stakes: { a: 4000 } } });
    const history = stakeHistoryOf(world.node('c'));
    expect(history.at(-1)).toMatchObject({ member: 'a', change: 'unbonding', amount: 96_000, epoch: 3 });

    await change({ mechanism: 'raft' });
    expect([governanceReportOf(world.node('c')).state, weightsOn(world, 'c')]).toEqual(['suspended', [100, 1, 1, 1]]);
    await world.restart('c');
    await change({ mechanism: 'pbft' });
    expect(stakeHistoryOf(world.node('c'))).toEqual(history);
    expect(memberReport(world, 'c', 'a')).toMatchObject({ stake: 4000, unbonding: 96_000, weight: 0.25 });

    await change({ mechanism: 'pbft', governance: null });
    expect([governanceReportOf(world.node('c')).state, weightsOn(world, 'c')]).toEqual(['off', [100, 1, 1, 1]]);
  });
});

it('ignores a stake that only one member requests, and the weights in an end-of-epoch record', async () => {
  await inWorld({ ...GOVERNED, mechanisms: ['pbft'], nodes: FOUR }, async (world) => {
    const plain = unchangedEpoch(world.node('a').member.genesis, 2);
    const seal = (id: NodeId, epoch: typeof plain) =>
      world.node(id).member.driver.seal({ nextEpoch: 2, metadata: encodeEpoch(epoch) }, []);
    await write(world, 'a');
    await seal('a', { ...plain, governance: { ...plain.governance!, stakes: { a: 1_000_000 } } });
    await write(world, 'b');
    expect(world.node('b').epoch.number).toBe(1);
    const members = plain.members.map((one) => (one.id === 'a' ? { ...one, weight: 100 } : one));
    await Promise.all(['a', 'b'].map((id) => seal(id, { ...plain, members })));
    await reach(world, FOUR, 2);
    expect(memberReport(world, 'c', 'a')).toMatchObject({ stake: 1000, weight: 0.25 });
  });
});

it('keeps the record of its epochs from a raise on, until none of the first members is left', async () => {
  const member = (id: NodeId) => ({ id, address: '', weight: 1, publicKey: id });
  const options = { featureVersion: 2, mechanisms: ['raft'], nodes: ['a', 'b', 'c'], joiners: ['x', 'y', 'z'], member };
  await inWorld(options, async (world) => {
    const change = (on: NodeId, target: object) => world.node(on).migration.start({ mechanism: 'raft', ...target });
    const summaryOn = (id: NodeId) =>
      listEpochs(world.node(id)).periods.map(
        ({ firstEpoch, lastEpoch, members }) =>
          `${firstEpoch}-${lastEpoch} ${members.map(({ publicKey }) => publicKey).join('')}`,
      );
    await change('a', {});
    await change('a', {});
    await reach(world, options.nodes, 3);
    world.kill('c');
    await change('a', {});
    await change('a', {});
    await world.restart('c');
    await reach(world, ['c'], 5);
    expect(summaryOn('c')).toEqual(['1-5 abc']);
    for (const id of options.joiners) await world.join(id);
    await change('a', { members: [...options.nodes, ...options.joiners].map(member) });
    await world.waitFor(() => options.joiners.every((id) => world.node(id).isMember), TIMEOUT, 'nobody joins');
    await change('x', { members: options.joiners.map(member) });
    await reach(world, options.joiners, 7);
    await world.restart('z');
    expect(summaryOn('z')).toEqual(['1-5 abc', '6-6 abcxyz', '7-7 xyz']);
  });
});
