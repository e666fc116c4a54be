import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { FederationStatus } from '../../../packages/services/federation/src/protocol/messages.ts';
import { actsOf, Agent, overlapsIn, startServer } from './federation-agents.ts';
import { NodeHost } from '../harness/nodes.ts';

const TTL_MS = 3000;
const STALE_MS = 2000;
/** What a loaded machine may add to a takeover. The test prints the real times. */
const SLACK_MS = 5000;
const DOMINION_SEAL = 'the seal of the federation test, 0123456789';

let host: NodeHost;

/** Waits until one of `agents` has completed a deploy after this call, and returns it. */
async function nextDeployer(agents: readonly Agent[]): Promise<Agent> {
  const since = Date.now();
  const deployed = () => actsOf(agents).findLast(({ at, action }) => at > since && action === 'rename');
  await expect.poll(deployed, { timeout: 40_000 }).toBeDefined();
  return deployed()!.agent;
}

/** Waits until one agent deploys and all others refer their callers to it, and returns it. */
async function settledLeader(agents: readonly Agent[]): Promise<Agent> {
  const leader = () => agents.find((one) => agents.every((other) => other === one || other.referral === one.url));
  for (const agent of agents) agent.referral = null;
  await expect.poll(leader, { timeout: 40_000 }).toBeDefined();
  return nextDeployer(agents);
}

/** Applies a fault to the leader, and measures the time until another agent first changes its engine. */
async function takeover(agents: readonly Agent[], fault: (leader: Agent) => unknown) {
  const leader = await settledLeader(agents);
  const others = agents.filter((agent) => agent !== leader);
  const began = Date.now();
  const result = await fault(leader);
  await nextDeployer(others);
  return { leader, result, ms: actsOf(others).find(({ at }) => at >= began)!.at - began };
}

async function agentsOfCluster(configuration: string): Promise<Agent[]> {
  const port = Number(/client_address: ".*:(\d+)"/.exec(readFileSync(configuration, 'utf8'))![1]);
  const credential = (name: string): string => join(host.folder, 'cluster/clients/app', name);
  return Promise.all(
    ['a', 'b', 'c'].map(async (id) => {
      const agent = await Agent.create(host, id);
      await agent.start({
        BRH_CLUSTER_CLIENTS: await agent.route(port),
        BRH_CLUSTER_CA: credential('ca.crt'),
        BRH_CLUSTER_CERT: credential('client.crt'),
        BRH_CLUSTER_KEY: credential('client.key'),
        DOMINION_SEAL,
        BRH_LEASE_TTL: String(TTL_MS / 1000),
        // Without resignations, each change of leader is due to the fault under test.
        BRH_TAKEOVER_DELAY: '3600',
      });
      return agent;
    }),
  );
}

describe('agent processes that receive deploys', { tags: ['slow'] }, () => {
  beforeAll(async () => void (host = await NodeHost.create()));
  afterAll(() => host?.remove());

  it('never have two acting leaders with consensus-lease', async ({ annotate }) => {
    // Only the agents and their connections fail, so one member is enough.
    const [configuration = ''] = await host.configure('cluster', { ids: ['n1'] });
    const node = await host.serve(configuration);
    const agents = await agentsOfCluster(configuration);

    const killed = await takeover(agents, (leader) => leader.end('SIGKILL'));
    await killed.leader.start();
    const stopped = await takeover(agents, (leader) => leader.end('SIGTERM'));
    await stopped.leader.start();
    const paused = await takeover(agents, (leader) => leader.pauseDuringDeploy());
    paused.leader.signal('SIGCONT');
    const partitioned = await takeover(agents, (leader) => leader.partition());
    partitioned.leader.heal();

    // All clocks step an hour ahead. Then the leader's steps back just as it loses the means to renew its lease.
    await settledLeader(agents);
    for (const agent of agents) agent.signal('SIGUSR2');
    await nextDeployer(agents);
    const stepped = await takeover(agents, (leader) => (leader.partition(), leader.signal('SIGUSR2')));
    stepped.leader.heal();

    // One leader's lease spans a migration, and its successor's token comes from the new mechanism.
    await settledLeader(agents);
    const migration = await host.hypersync('migrate', 'start', '--to', 'paxos', '--api', node.first.api);
    expect(migration.json).toMatchObject({ kind: 'migrated', epoch: 2 });
    const lost = await takeover(agents, (leader) => leader.end('SIGKILL'));

    const acts = actsOf(agents);
    const leaderships = new Set(acts.map(({ token }) => token)).size;
    const faults = { kill: killed, 'orderly stop': stopped, pause: paused, partition: partitioned };
    const times = Object.entries(faults).map(([fault, { ms }]) => `${fault} ${ms} ms`);
    await annotate(`consensus-lease, TTL ${TTL_MS} ms: takeover after ${times.join(', ')}`);
    await annotate(`consensus-lease: ${acts.length} engine changes by ${leaderships} leaderships`);
    expect(overlapsIn(acts)).toEqual([]);
    expect(leaderships).toBeGreaterThanOrEqual(7);
    expect(killed.ms).toBeLessThan(TTL_MS + SLACK_MS);
    expect(stopped.result).toBe(0);

    // These leases outlast every wait of this test, so a successor shows that an orderly stop releases the lease.
    const running = agents.filter((agent) => agent !== lost.leader);
    await Promise.all(running.map((agent) => agent.end('SIGTERM')));
    await Promise.all(running.map((agent) => agent.start({ BRH_LEASE_TTL: '300' })));
    expect((await takeover(running, (leader) => leader.end('SIGTERM'))).result).toBe(0);
  });

  it('never have two acting leaders with highest-epoch', async ({ annotate }) => {
    const listen = ['--listen', '127.0.0.1:0', '--data-dir', join(host.folder, 'forge')];
    const forge = await startServer(host, ['forge', ...listen], { DOMINION_SEAL });
    const status = async () =>
      ((await (await fetch(`${forge.url}/federation/status`)).json()) as FederationStatus).environments[0]!;
    const events = async () => (await status()).history.map(({ kind }) => kind);
    const agents = [await Agent.create(host, 'a'), await Agent.create(host, 'b')];
    for (const [index, agent] of agents.entries()) {
      await agent.start({
        FORGE_DOMINION_ROOT: `http://${await agent.route(Number(new URL(forge.url).port))}`,
        DOMINION_SEAL,
        BRH_EPOCH: String(2000 - index),
        BRH_HEARTBEAT_INTERVAL: '0.25',
        BRH_LEADER_POLL_INTERVAL: '0.25',
        BRH_STALE_THRESHOLD: String(STALE_MS / 1000),
        BRH_FORGE_TIMEOUT: '1',
      });
    }

    const { leader } = await takeover(agents, (agent) => agent.partition());
    leader.heal();
    const survivor = await settledLeader(agents);
    await expect.poll(status).toMatchObject({ leader: survivor.id, splitBrain: null });

    const killed = await takeover(agents, (agent) => agent.end('SIGKILL'));
    expect(overlapsIn(actsOf(agents))).toEqual([]);
    expect(await events()).not.toContain('split-brain-detected');
    await killed.leader.start();
    const stopped = await takeover(agents, (agent) => agent.end('SIGTERM'));
    const times = `kill ${killed.ms} ms, orderly stop ${stopped.ms} ms`;
    await annotate(`highest-epoch, stale after ${STALE_MS} ms: takeover after ${times}`);
    expect(killed.ms).toBeLessThan(STALE_MS + SLACK_MS);
  });
});
