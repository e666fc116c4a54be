// @module-tag slow
import type { Guarantee } from '@hypersync/interface';
import { campaignRun, simulate } from '@hypersync/testkit/consensus';
import { Cluster } from '@hypersync/testkit/log-cluster';
import { describe, expect, it } from 'vitest';
import { IS_LONG } from '../strict.ts';
import { simulationOfMechanism } from './simulations.ts';

const IDS = Array.from({ length: 24 }, (_, i) => `n${String(i + 1).padStart(2, '0')}`);
const ABSENT = 'n24';
const HEARTBEAT = 2_000_000;
/** The interval of an idle member with 23 peers. */
const IDLE_HEARTBEAT = Math.floor((HEARTBEAT * 23) / 6);
/** The time for the messages of a catch-up. */
const MESSAGES = 300_000;

const APPEND = { kind: 'append', value: Uint8Array.of(1) } as const;
const READING = { kind: 'input', value: [1, 2] } as const;
/** Settings with which an agreement takes few rounds. */
const COARSE = { dimension: 2, epsilon: 1, diameterBound: 4 };

describe.each([
  ['pbft', {}],
  ['simple-bft', {}],
  ['tendermint', {}],
  ['proof-of-stake', {}],
  ['geometric-consensus', COARSE],
])('24 members under %s', (id, settings) => {
  const config = { ...settings, heartbeatMs: HEARTBEAT / 1000 };

  /** Returns a cluster whose idle members have just sent a status, so that the next one is as far away as it can be. */
  async function idle(): Promise<Cluster<Guarantee>> {
    const { plugin } = await simulationOfMechanism(id);
    const cluster = new Cluster(plugin, IDS, { config });
    cluster.run(2 * HEARTBEAT);
    cluster.log = [];
    cluster.until(() => cluster.log.length > 0);
    cluster.run(MESSAGES);
    cluster.log = [];
    return cluster;
  }

  function decideWithoutOne(cluster: Cluster<Guarantee>): void {
    const present = IDS.filter((member) => member !== ABSENT);
    cluster.passes = ({ from, to }) => from !== ABSENT && to !== ABSENT;
    if (settings === COARSE) for (const member of present) cluster.propose(member, READING);
    else cluster.propose('n01', APPEND);
    cluster.until(() => present.every((member) => cluster.site(member).decisions.length > 0));
    cluster.run(MESSAGES);
  }

  function expectCatchUp(cluster: Cluster<Guarantee>, within: number): void {
    expect(cluster.site(ABSENT).decisions).toEqual([]);
    cluster.heal();
    cluster.run(within);
    expect(cluster.site(ABSENT).decisions).toHaveLength(1);
  }

  it('an idle member sends as many messages as one with six peers', async () => {
    const cluster = await idle();
    cluster.run(6 * IDLE_HEARTBEAT);
    expect(cluster.log.filter(({ from }) => from === 'n01')).toHaveLength(23 * 6);
  });

  it('a member that missed the last decision catches up within the configured interval', async () => {
    const cluster = await idle();
    decideWithoutOne(cluster);
    expectCatchUp(cluster, HEARTBEAT + MESSAGES);
  });

  it('a member that also missed the status after it catches up within the idle interval', async () => {
    const cluster = await idle();
    decideWithoutOne(cluster);
    cluster.run(3 * HEARTBEAT);
    expectCatchUp(cluster, IDLE_HEARTBEAT + MESSAGES);
  });

  it('a restarted member whose first status is lost catches up within the configured interval', async () => {
    const cluster = await idle();
    decideWithoutOne(cluster);
    cluster.run(3 * HEARTBEAT);
    cluster.log = [];
    cluster.until(() => cluster.log.some(({ from }) => from === 'n01'));
    cluster.run(MESSAGES);
    cluster.crash(ABSENT);
    cluster.start(ABSENT);
    expectCatchUp(cluster, HEARTBEAT + MESSAGES);
  });
});

it('paxos is safe and live under random faults with nine members, whose followers poll only the leader', async () => {
  const simulation = { ...(await simulationOfMechanism('paxos')), sizes: [9] };
  let leaderChanges = 0;
  for (let seed = 1; seed <= (IS_LONG ? 300 : 10); seed++)
    leaderChanges += simulate(campaignRun(simulation, seed).options).coverage['leader change'] ?? 0;
  expect(leaderChanges).toBeGreaterThan(0);
});
