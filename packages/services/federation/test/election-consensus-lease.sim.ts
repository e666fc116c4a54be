import { setTimeout as sleep } from 'node:timers/promises';
import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import { replace } from '../../../../test/world/virtual-clock.ts';
import { clientOf, kill, type ServedCluster } from '../../../runtime/client/test/served-cluster.ts';
import { simulateEachTest } from '../../../runtime/client/test/simulated-cluster.ts';
import {
  clusterDeploymentStore,
  readClusterHistory,
  readClusterStatus,
  switchOver,
  type Workload,
} from '../src/index.ts';
import { ConsensusLeaseElection } from '../src/election/consensus-lease.ts';
import type { ConsensusLeaseOptions, Peer } from '../src/election/election.ts';
import { agreeOn, candidate, testForge, type TestCandidate } from './election-candidates.ts';

const simulateCluster = simulateEachTest('raft', 'crdt');
let cluster: ServedCluster;
beforeEach(async () => {
  cluster = await simulateCluster('raft', 1);
  onTestFinished(() => cluster[Symbol.asyncDispose]());
});

const environment = 'production';

/** The TTL is so long that a change of leader cannot be due to an expiry, unless a test shortens it. */
function create(nodeId: string, given: Partial<ConsensusLeaseOptions> & { readonly state?: Workload } = {}) {
  const { client = cluster.client(), state: _state, ...options } = given;
  const defaults = { client, environment, leaseTtlSeconds: 300 };
  return candidate(nodeId, (common) => new ConsensusLeaseElection({ ...common, ...defaults, ...options }));
}

async function join(nodeId: string, options: Partial<ConsensusLeaseOptions> = {}): Promise<TestCandidate> {
  const created = create(nodeId, options);
  await created.election.start();
  return created;
}

async function lead(nodeId: string, options: Partial<ConsensusLeaseOptions> = {}): Promise<TestCandidate> {
  const joined = await join(nodeId, options);
  await agreeOn(nodeId, joined);
  return joined;
}

it('witnesses learn the address of the leader, and the best of them succeeds it after its demotion hooks', async () => {
  const a = await lead('a');
  const [b, c] = [await join('b'), await join('c', { priority: 1 })];
  await agreeOn('a', b, c);
  expect(b.role.leaderAddress()).toBe('http://a.test');
  await eventually(() => expect(b.election.peers().map(({ nodeId }) => nodeId)).toEqual(['c', 'a', 'b']));
  const queue = { prefix: `federation/${environment}/leader/` };
  const client = cluster.client();
  const queued = async () =>
    (await client.kv.list(queue)).entries.map(({ value }) => (value.json() as Peer).nodeId).sort();
  await eventually(async () => expect(await queued()).toEqual(['a', 'c']));

  const events: string[] = [];
  const token = a.role.fencingToken()!;
  a.role.onDemote(async ({ reason }) => (await sleep(300), events.push(`a ${reason}`)));
  c.role.onPromote(() => events.push('c promoted'));
  await a.election.stop();
  await agreeOn('c', b, c);
  expect(events).toEqual(['a stopped', 'c promoted']);
  expect(c.role.fencingToken()).toBeGreaterThan(token);
});

it('the leader resigns once for a preferred leader, which outranks a higher priority', async () => {
  const options = { takeoverDelayMs: 100, preferredLeader: 'z' };
  const a = await lead('a', { ...options, priority: 9 });
  const reasons: string[] = [];
  a.role.onDemote(({ reason }) => reasons.push(reason));
  const z = await join('z', options);
  await agreeOn('z', a, z);
  const token = z.role.fencingToken();
  await sleep(500);
  expect([reasons, z.role.fencingToken()]).toEqual([['resigned'], token]);
});

it('the leader does not resign for a better candidate that dies', async () => {
  const b = await lead('b');
  const [token, client, observer] = [b.role.fencingToken(), cluster.client(), cluster.client()];
  const queued = async () => (await observer.kv.count({ prefix: `federation/${environment}/leader/` })).count;
  await join('a', { client, leaseTtlSeconds: 2, priority: 1 });
  await eventually(async () => expect(await queued()).toBe(2));
  await kill(client);
  await eventually(async () => expect(await queued()).toBe(1));
  expect(b.role.fencingToken()).toBe(token);
});

it('a duplicate node ID is refused without disturbing the leader, but not in another environment', async () => {
  const first = await lead('a');
  const token = first.role.fencingToken();
  await expect(join('a')).rejects.toMatchObject({ code: 'HS-2521' });
  await lead('a', { environment: `${environment}-other` });
  expect(first.role.fencingToken()).toBe(token);
});

it('a restarted agent waits for the leases of its previous process, and then leads with a new token', async () => {
  const client = cluster.client();
  const crashed = await lead('a', { client, leaseTtlSeconds: 2 });
  const token = crashed.role.fencingToken()!;
  client.close();
  expect(crashed.role.amLeader()).toBe(false);
  expect((await lead('a')).role.fencingToken()).toBeGreaterThan(token);
});

it('a forward step of the wall clock ends leadership at once, and the agent campaigns again', async () => {
  const a = await lead('a');
  const token = a.role.fencingToken()!;
  const later = Date.now() + 3_600_000;
  const restore = replace(Date, 'now', () => later);
  const isLeader = a.role.amLeader();
  restore();
  expect(isLeader).toBe(false);
  await eventually(() => expect(a.role.fencingToken() ?? 0).toBeGreaterThan(token));
});

it('a backward step of the wall clock does not extend leadership', async () => {
  const a = await lead('a');
  const [wall, monotonic] = [Date.now() - 3_600_000, performance.now() + 300_000];
  const undo = [replace(Date, 'now', () => wall), replace(performance, 'now', () => monotonic)];
  const isLeader = a.role.amLeader();
  for (const restore of undo) restore();
  expect(isLeader).toBe(false);
});

it('an agent registers again after its keys were deleted, and ignores values that no agent wrote', async () => {
  const [a, client] = [await lead('a'), cluster.client()];
  const [token, prefix] = [a.role.fencingToken()!, `federation/${environment}/`];
  await client.kv.delete({ prefix });
  const lease = await client.leases.grant(300);
  await client.kv.put(`${prefix}candidates/x`, 'not JSON', { lease });
  await client.kv.put(`${prefix}candidates/y`, { nodeId: 'y', priority: 'high' }, { lease });
  await eventually(() => expect(a.role.fencingToken() ?? 0).toBeGreaterThan(token));
  expect(a.election.peers()).toHaveLength(1);
});

it('an agent stays a witness while the cluster is unreachable', async () => {
  const client = clientOf(['127.0.0.1:1']);
  const a = await join('a', { client, leaseTtlSeconds: 1 });
  expect([a.role.amLeader(), a.messages]).toEqual([false, ['The cluster is unavailable. Retrying.']]);
  const b = create('b', { client });
  await Promise.all([b.election.start(), b.election.stop()]);
});

it('a mechanism without total order is refused at the start', async () => {
  const gossip = await simulateCluster('crdt', 1);
  onTestFinished(() => gossip[Symbol.asyncDispose]());
  await expect(join('a', { client: gossip.client() })).rejects.toMatchObject({ code: 'HS-2019' });
});

it('the leader reports to a forge, which issues the lease token', async () => {
  const forge = (await testForge()).client();
  const a = await lead('a', { forge });
  await eventually(() => expect(a.role.leaseToken()).not.toBeNull());
  const told = () => forge.leader({ environment });
  expect(await told()).toMatchObject({ method: 'consensus-lease', leader: 'a', term: a.role.fencingToken() });
  await a.election.stop();
  expect(await told()).toMatchObject({ leader: null });
});

/** Waits until `nodeId` is next in the queue, and checks that the leader does not make way for it. */
async function expectToStay(leader: TestCandidate, nodeId: string): Promise<void> {
  const token = leader.role.fencingToken();
  const client = cluster.client();
  const queued = async () => {
    const { entries } = await client.kv.list({ prefix: `federation/${environment}/leader/` });
    return entries.map(({ value }) => (value.json() as Peer).nodeId);
  };
  await eventually(async () => expect(await queued()).toContain(nodeId));
  await sleep(300);
  expect(leader.role.fencingToken() ?? 'a witness').toBe(token);
}

const EAGER = { takeoverDelayMs: 0 };
const status = async () => (await readClusterStatus(cluster.client(), environment))[0]!;
const switchTo = (nodeId: string, signal?: AbortSignal) =>
  switchOver(cluster.client(), { environment, nodeId }, signal);

function withEngine(engine: Workload['engine']) {
  const state: { -readonly [K in keyof Workload]: Workload[K] } = { engine, containers: [], deploys: [] };
  return { ...EAGER, state, workload: () => state };
}

it('an agent takes over a registration that a restore has left without a lease', async () => {
  await cluster.client().kv.put(`federation/${environment}/candidates/a`, 'restored');
  expect((await lead('a')).role.amLeader()).toBe(true);
});

it('a healthy leader stays when an agent of equal priority and an earlier node ID joins', async () => {
  const b = await lead('b', EAGER);
  await join('a', EAGER);
  await expectToStay(b, 'a');
});

it('each agent gets a turn if the applications resign, whatever their priorities', async () => {
  const a = await lead('a', { ...EAGER, priority: 2 });
  const b = await join('b', { ...EAGER, priority: 1 });
  const c = await join('c', EAGER);
  for (const [leader, next] of [
    [a, b],
    [b, c],
    [c, a],
  ] as const) {
    await expectToStay(leader, next.role.nodeId);
    leader.role.resign();
    await agreeOn(next.role.nodeId, a, b, c);
  }
});

it('a leader whose engine has died steps down only for an agent that has one', async () => {
  const first = withEngine('available');
  const third = withEngine('unavailable');
  const a = await lead('a', { ...first, priority: 1 });
  await join('b', EAGER);
  const c = await join('c', third);
  first.state.engine = 'unavailable';
  await eventually(async () => expect((await status()).nodes[0]).toMatchObject({ nodeId: 'a', engine: 'unavailable' }));
  await expectToStay(a, 'b');

  third.state.engine = 'available';
  await agreeOn('c', a, c);
  await eventually(async () =>
    expect((await status()).history[0]).toMatchObject({ leader: 'c', reason: 'engine-unavailable' }),
  );
  await expect(switchTo('a')).rejects.toThrow('engine of agent "a" is unavailable');
  first.state.engine = 'available';
  await agreeOn('a', a, c);
});

describe('a switchover', () => {
  it('passes over better candidates, follows the demotion hooks, and lasts', async () => {
    const a = await lead('a', { ...EAGER, preferredLeader: 'a' });
    const b = await join('b', { ...EAGER, priority: 1 });
    const c = await join('c', EAGER);
    const events: string[] = [];
    a.role.onDemote(() => sleep(200).then(() => events.push('a demoted')));
    for (const { role } of [b, c]) role.onPromote(() => events.push(`${role.nodeId} promoted`));
    const result = await switchTo('c');
    expect(result).toEqual({ previous: 'a', leader: 'c', fencingToken: c.role.fencingToken() });
    expect(events).toEqual(['a demoted', 'c promoted']);
    await expectToStay(c, 'a');
    expect(await switchTo('c')).toEqual({ ...result, previous: 'c' });
  });

  it('to a dead agent that is still queued leaves the leader alone, and blocks a second one until it is withdrawn', async () => {
    const a = await lead('a');
    const client = cluster.client();
    await join('b', { client });
    await expectToStay(a, 'b');
    await kill(client);
    const withdrawal = new AbortController();
    const pending = switchTo('b', withdrawal.signal);
    await eventually(async () =>
      expect(await cluster.client().kv.get(`federation/${environment}/switchover`)).toBeDefined(),
    );
    await expect(switchTo('a')).rejects.toThrow('Another switchover');
    await expectToStay(a, 'b');
    withdrawal.abort(new Error('withdrawn'));
    await expect(pending).rejects.toThrow('withdrawn');
    expect(await switchTo('a')).toMatchObject({ previous: 'a' });
  });

  it('is refused for an unknown agent', async () => {
    await lead('a', withEngine('available'));
    await join('b', withEngine('unavailable'));
    await expect(switchTo('z')).rejects.toMatchObject({ code: 'HS-2523' });
  });
});

describe('the cluster', () => {
  const history = async (query = {}) =>
    (await readClusterHistory(cluster.client(), { environment, ...query })).map(
      ({ sequence, kind, leader, previous, reason }) => `${sequence} ${kind} ${leader} ${previous} ${reason}`,
    );

  it('keeps the leader changes with their reasons after the agents have gone', async () => {
    const client = cluster.client();
    await lead('a', { client, leaseTtlSeconds: 2 });
    await eventually(async () => expect(await history()).toHaveLength(1));
    client.close();
    await (await lead('b')).election.stop();
    const expected = [
      '3 leader-lost null b leader-left',
      '2 leader-elected b a leader-stale',
      '1 leader-elected a null lease',
    ];
    expect(await history()).toEqual(expected);
    expect(await history({ before: 3, limit: 1 })).toEqual([expected[1]]);
    expect(await status()).toMatchObject({ leader: null, since: null });
  });

  it('drops the oldest history, and ignores keys that no agent wrote', async () => {
    const client = cluster.client();
    const prefix = `federation/${environment}/terms/`;
    for (const key of ['000000000001', '000000000002', '000000001000', 'other']) await client.kv.put(prefix + key, 'x');
    await client.kv.put(`federation/${environment}`, 'x');
    await lead('a');
    await eventually(async () => expect(await history()).toEqual(['1001 leader-elected a null lease']));
    expect((await client.kv.list({ prefix })).entries[0]!.key.text()).toBe(`${prefix}000000000002`);
    expect(await readClusterStatus(client)).toContainEqual(await status());
  });

  it('lists the containers of running agents, and each deploy once', async () => {
    const engine = withEngine('available');
    const a = await lead('a', engine);
    const deploy = {
      at: '',
      node: 'a',
      fencingToken: 1,
      name: 'web',
      image: 'web:1',
      outcome: 'deployed',
      code: null,
    } as const;
    engine.state.containers = [{ name: 'web', image: 'web:1', state: 'running' }];
    engine.state.deploys = [{ ...deploy, id: '1' }];
    await eventually(async () =>
      expect(await status()).toMatchObject({
        nodes: [{ containers: engine.state.containers }],
        deploys: [{ id: '1' }],
      }),
    );
    // A restore can bring back an older list.
    await cluster.client().kv.put(`federation/${environment}/workload/containers/a`, '[]', { lease: 'keep' });
    await eventually(async () =>
      expect(await status()).toMatchObject({ nodes: [{ containers: engine.state.containers }] }),
    );
    engine.state.deploys = [{ ...deploy, id: '2' }, ...engine.state.deploys];
    await a.election.stop();
    expect(await status()).toMatchObject({ nodes: [], deploys: engine.state.deploys });
  });

  it('accepts what the environment should run only from its leader', async () => {
    const store = clusterDeploymentStore(cluster.client(), environment);
    const a = await lead('a');
    const token = a.role.fencingToken()!;
    await store.put('web', 'one', token);
    await a.election.stop();
    const b = await lead('b');
    await expect(store.put('web', 'two', token)).rejects.toMatchObject({ code: 'HS-2544' });
    await expect(store.delete('web', token)).rejects.toMatchObject({ code: 'HS-2544' });
    expect(await store.list()).toEqual(new Map([['web', 'one']]));
    await store.delete('web', b.role.fencingToken()!);
    expect((await store.list()).size).toBe(0);
  });
});
