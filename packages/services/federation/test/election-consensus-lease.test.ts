import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { freePort } from '../../../runtime/network/src/primitives/free-port.ts';
import { clientOf, serveCluster, type ServedCluster } from '../../../runtime/client/test/served-cluster.ts';
import { ConsensusLeaseElection } from '../src/election/consensus-lease.ts';
import type { ConsensusLeaseOptions, Peer } from '../src/election/election.ts';
import { agreeOn, candidate, testForge, type TestCandidate } from './election-candidates.ts';

let cluster: ServedCluster;
let environments = 0;
beforeAll(async () => void (cluster = await serveCluster('raft', 1)));
beforeEach(() => void environments++);
afterAll(() => cluster[Symbol.asyncDispose]());

const environment = (): string => `env-${environments}`;

/** The TTL is so long that a change of leader cannot be due to an expiry, unless a test shortens it. */
function create(nodeId: string, { client = cluster.client(), ...options }: Partial<ConsensusLeaseOptions> = {}) {
  const defaults = { client, environment: environment(), leaseTtlSeconds: 300 };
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
  await expect.poll(() => b.election.peers().map(({ nodeId }) => nodeId)).toEqual(['c', 'a', 'b']);
  const queue = { prefix: `federation/${environment()}/leader/` };
  const client = cluster.client();
  const queued = async () =>
    (await client.kv.list(queue)).entries.map(({ value }) => (value.json() as Peer).nodeId).sort();
  await expect.poll(queued).toEqual(['a', 'c']);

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
  const queued = async () => (await observer.kv.count({ prefix: `federation/${environment()}/leader/` })).count;
  await join('a', { client, leaseTtlSeconds: 2 });
  await expect.poll(queued).toBe(2);
  client.close();
  await expect.poll(queued).toBe(1);
  expect(b.role.fencingToken()).toBe(token);
});

it('a duplicate node ID is refused without disturbing the leader, but not in another environment', async () => {
  const first = await lead('a');
  const token = first.role.fencingToken();
  await expect(join('a')).rejects.toMatchObject({ code: 'HS-2521' });
  await lead('a', { environment: `${environment()}-other` });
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
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 3_600_000);
  const isLeader = a.role.amLeader();
  now.mockRestore();
  expect(isLeader).toBe(false);
  await expect.poll(() => a.role.fencingToken() ?? 0).toBeGreaterThan(token);
});

it('a backward step of the wall clock does not extend leadership', async () => {
  const a = await lead('a');
  const [wall, monotonic] = [Date.now() - 3_600_000, performance.now() + 300_000];
  const clocks = [vi.spyOn(Date, 'now').mockReturnValue(wall), vi.spyOn(performance, 'now').mockReturnValue(monotonic)];
  const isLeader = a.role.amLeader();
  for (const clock of clocks) clock.mockRestore();
  expect(isLeader).toBe(false);
});

it('an agent registers again after its keys were deleted, and ignores values that no agent wrote', async () => {
  const [a, client] = [await lead('a'), cluster.client()];
  const [token, prefix] = [a.role.fencingToken()!, `federation/${environment()}/`];
  await client.kv.delete({ prefix });
  const lease = await client.leases.grant(300);
  await client.kv.put(`${prefix}candidates/x`, 'not JSON', { lease });
  await client.kv.put(`${prefix}candidates/y`, { nodeId: 'y', priority: 'high' }, { lease });
  await expect.poll(() => a.role.fencingToken() ?? 0).toBeGreaterThan(token);
  expect(a.election.peers()).toHaveLength(1);
});

it('an agent stays a witness while the cluster is unreachable', async () => {
  const client = clientOf([`127.0.0.1:${await freePort()}`]);
  const a = await join('a', { client, leaseTtlSeconds: 1 });
  expect([a.role.amLeader(), a.messages]).toEqual([false, ['The cluster is unavailable. Retrying.']]);
  const b = create('b', { client });
  await Promise.all([b.election.start(), b.election.stop()]);
});

it('a mechanism without total order is refused at the start', async () => {
  const gossip = await serveCluster('crdt', 1);
  onTestFinished(() => gossip[Symbol.asyncDispose]());
  await expect(join('a', { client: gossip.client() })).rejects.toMatchObject({ code: 'HS-2019' });
});

it('the leader reports to a forge, which issues the lease token', async () => {
  const forge = (await testForge()).client();
  const a = await lead('a', { forge });
  await expect.poll(() => a.role.leaseToken()).not.toBeNull();
  const told = () => forge.leader({ environment: environment() });
  expect(await told()).toMatchObject({ method: 'consensus-lease', leader: 'a', term: a.role.fencingToken() });
  await a.election.stop();
  expect(await told()).toMatchObject({ leader: null });
});
