import { codes, LIMITS } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { verifyLeaseToken } from '../../src/protocol/lease-token.ts';
import { beat, testForge, vote } from './fixture.ts';

describe('highest-epoch at the forge', () => {
  it('ranks by preference, priority, epoch and ID, and a poll sees each change at once', async () => {
    const { client } = await testForge();
    const joining = [
      vote('m'),
      vote('b'),
      vote('x', { epoch: 101 }),
      vote('y', { epoch: 1, priority: 1 }),
      vote('z', { epoch: 1, preferred: true }),
    ];
    for (const [i, report] of joining.entries()) {
      const { accepted } = await client.report(report);
      // A running leader is replaced only once it has stepped down.
      expect(accepted).toBe(i === 0);
      if (i > 0) await client.heartbeat(beat(joining[i - 1]!.nodeId, joining[i - 1]));
      expect(await client.leader()).toMatchObject({ leader: report.nodeId, term: i + 1, address: report.address });
    }
    const refused = await client.report(vote('m'));
    expect(refused).toMatchObject({ accepted: false, leader: { leader: 'z', term: 5, lease: null } });
    expect(refused.peers.map(({ nodeId }) => nodeId)).toEqual(['z', 'y', 'x', 'b', 'm']);
  });

  it('answers a plain GET while there is at most one environment', async () => {
    const { client, url } = await testForge();
    const get = async (query = ''): Promise<unknown> => (await fetch(`${url}/federation/leader${query}`)).json();
    expect(await get()).toMatchObject({ environment: null, leader: null });
    await client.report(vote('a'));
    expect(await get()).toMatchObject({ environment: 'prod', leader: 'a' });
    expect(await get('?nodeId=a&instanceId=a-1')).toMatchObject({ leader: 'a', lease: null });
    await client.report(vote('b', { environment: 'dev' }));
    expect(await get()).toMatchObject({ code: codes.environmentRequired });
    expect(await get('?environment=dev')).toMatchObject({ leader: 'b', term: 1 });
    expect((await client.status('dev')).environments).toHaveLength(1);
  });

  it('fails over when the leader is stale or leaves, and forgets a stale node after an hour', async () => {
    const { client, advance, events, metrics } = await testForge();
    await client.report(vote('a'));
    advance(300_000);
    await client.heartbeat(beat('b'));
    await client.heartbeat(beat('c'));
    expect((await client.leader()).leader).toBe('a');
    advance(1);
    expect((await client.leader()).leader).toBe('b');
    expect(await metrics()).toContain('hypersync_federation_stale_peers{environment="prod"} 1');
    expect((await client.leave(beat('b', { instanceId: 'other' }))).leader).toBe('b');
    expect((await client.leave(beat('b'))).leader).toBe('c');
    await client.leave(beat('c'));
    expect(await events()).toEqual([
      'leader-elected election a 1',
      'leader-elected leader-stale b 2',
      'leader-elected leader-left c 3',
      'leader-lost leader-left null 3',
    ]);
    expect(await metrics()).toContain('hypersync_federation_leader_changes_total{environment="prod"} 3');
    expect(await metrics()).toContain('hypersync_federation_has_leader{environment="prod"} 0');
    expect((await client.status()).environments[0]!.nodes).toMatchObject([{ nodeId: 'a', health: 'stale' }]);
    advance(3_600_000);
    expect((await client.status()).environments[0]!.nodes).toEqual([]);
    expect((await client.history({ before: 4, limit: 2 })).entries.map((e) => e.sequence)).toEqual([3, 2]);
  });

  it("refuses a duplicate node ID while the first process polls, and takes a leader's restart once it is stale", async () => {
    const { client, advance, events } = await testForge();
    await client.report(vote('a'));
    const second = vote('a', { instanceId: 'a-2', epoch: 200 });
    advance(25_000);
    await client.leader(beat('a'));
    advance(25_000);
    const before = await client.status();
    await expect(client.report(second)).rejects.toMatchObject({
      code: codes.duplicateNodeId,
      details: { retryAfterMs: 5000 },
    });
    expect(await client.status()).toEqual(before);
    expect((await client.leader(second)).lease).toBeNull();
    advance(5000);
    await expect(client.report(second)).rejects.toMatchObject({ details: { retryAfterMs: 245_000, isSilent: true } });
    advance(245_000);
    expect((await client.heartbeat(second)).leader).toMatchObject({ instanceId: 'a-2', term: 2 });
    expect((await events()).at(-1)).toBe('leader-elected leader-restarted a 2');
  });

  it('refuses another election method until the environment is empty', async () => {
    const { client } = await testForge();
    await client.report(vote('a'));
    const other = beat('b', { method: 'consensus-lease' });
    await expect(client.heartbeat(other)).rejects.toMatchObject({ code: codes.electionMethodConflict });
    await client.leave(beat('a'));
    expect((await client.heartbeat(other)).leader.method).toBe('consensus-lease');
  });

  it('lists only the best peers in the answer to a heartbeat', async () => {
    const { client } = await testForge();
    await Promise.all(Array.from({ length: 50 }, (_, epoch) => client.heartbeat(beat(`n${epoch}`, { epoch }))));
    const { peers, activePeers } = await client.heartbeat(beat('n0', { priority: 1 }));
    expect([peers.length, activePeers]).toEqual([LIMITS.federationPeers, 50]);
    expect(peers.slice(0, 3).map(({ nodeId }) => nodeId)).toEqual(['n0', 'n49', 'n48']);
  });

  it('continues above the term of a running leader after losing its data', async () => {
    const { client } = await testForge();
    expect((await client.heartbeat(beat('a', { leadingTerm: 41 }))).leader).toMatchObject({ leader: 'a', term: 42 });
  });

  it('appoints no witness after losing its data until the former leader would be stale', async () => {
    const { client, advance } = await testForge();
    const witness = vote('b', { knownTerm: 7 });
    expect((await client.report(witness)).leader.leader).toBeNull();
    advance(299_999);
    await client.report(witness);
    expect((await client.switchover({ environment: 'prod', nodeId: 'b' })).leader).toBeNull();
    advance(1);
    expect((await client.heartbeat(beat('b', { knownTerm: 7 }))).leader).toMatchObject({ leader: 'b', term: 8 });
  });

  it('keeps the former leader after losing its data, even if a better witness was heard first', async () => {
    const { client } = await testForge();
    await client.report(vote('b', { epoch: 200, knownTerm: 7 }));
    const { leader } = await client.report(vote('a', { leadingTerm: 7, knownTerm: 7 }));
    expect(leader).toMatchObject({ leader: 'a', term: 8 });
  });

  it('shows names to unsigned requests from other hosts only if its status is public', async () => {
    const statusOf = async (port: number, path: string, headers = {}): Promise<number> =>
      (await fetch(`http://127.0.0.1:${port}/federation/${path}`, { headers })).status;
    const exposed = await testForge({ host: '0.0.0.0' });
    const portOf = ({ url }: { url: string }): number => Number(new URL(url).port);
    for (const path of ['status', 'history', 'leader']) expect(await statusOf(portOf(exposed), path)).toBe(401);
    expect(await statusOf(portOf(exposed), 'keys')).toBe(200);
    const proxied = { 'x-forwarded-for': '192.0.2.1' };
    expect(await statusOf(portOf(await testForge()), 'status', proxied)).toBe(401);
    expect(await statusOf(portOf(await testForge({ publicStatus: true })), 'status', proxied)).toBe(200);
  });
});

describe('split brain', () => {
  /** Leader "a" is cut off until it is stale, and "b" has taken over. */
  async function partitioned() {
    const forge = await testForge();
    await forge.client.report(vote('a'));
    forge.advance(300_001);
    await forge.client.heartbeat(beat('b', { epoch: 200 }));
    await forge.client.heartbeat(beat('b', { epoch: 200, leadingTerm: 2 }));
    forge.advance(60_000);
    return forge;
  }

  it('is raised when a replaced leader returns, and healed when it steps down', async () => {
    const { client, metrics, logs, events } = await partitioned();
    expect((await client.heartbeat(beat('a', { leadingTerm: 1 }))).leader).toMatchObject({ leader: 'b', lease: null });
    expect((await client.status()).environments[0]!.splitBrain).toMatchObject({ nodes: ['a', 'b'] });
    expect(await metrics()).toContain('hypersync_federation_split_brain{environment="prod"} 1');
    expect(logs).toContain('error: Split brain detected.');
    await client.heartbeat(beat('a'));
    expect((await events()).slice(-2)).toEqual([
      'split-brain-detected concurrent-claims b 2',
      'split-brain-healed reconciled b 2',
    ]);
    expect(await metrics()).toContain('hypersync_federation_split_brain{environment="prod"} 0');
    expect(await metrics()).toContain('hypersync_federation_split_brains_total{environment="prod"} 1');
  });

  it('is not raised by a delayed heartbeat of a leader that has stepped down at its deadline', async () => {
    const { client, events } = await partitioned();
    await client.heartbeat(beat('a', { leadingTerm: 1, hasDeadline: true }));
    expect((await events()).join()).not.toContain('split');
    await client.heartbeat(beat('c', { leadingTerm: 1, hasDeadline: true }));
    expect((await events()).at(-1)).toBe('split-brain-detected concurrent-claims b 2');
  });

  it('gives the leader a term above that of its rival', async () => {
    const { client } = await partitioned();
    for (let i = 0; i < 2; i++) {
      expect((await client.heartbeat(beat('a', { leadingTerm: 2 }))).leader).toMatchObject({ leader: 'b', term: 3 });
    }
  });

  it('is recorded once for a node that led during a partition and has already stepped down', async () => {
    const { client, events } = await partitioned();
    const returning = beat('a', { ledOffline: { startedMsAgo: 360_000, endedMsAgo: 1000 } });
    await client.heartbeat(returning);
    await client.heartbeat(returning);
    expect((await events()).filter((event) => event.startsWith('split'))).toEqual([
      'split-brain-detected led-during-partition b 2',
      'split-brain-healed reconciled b 2',
    ]);
  });

  it('is found behind many later entries of the history', async () => {
    const { client, advance, events } = await partitioned();
    advance(1000);
    for (let epoch = 201; epoch < 246; epoch++) {
      await client.report(vote(`n${epoch}`, { epoch }));
      await client.leave(beat(epoch === 201 ? 'b' : `n${epoch - 1}`));
    }
    expect((await client.status()).environments[0]!.history).toHaveLength(20);
    await client.heartbeat(beat('a', { ledOffline: { startedMsAgo: 360_000, endedMsAgo: 2000 } }));
    expect(await events()).toContain('split-brain-detected led-during-partition n245 47');
  });

  it('is not raised if the node stepped down before its successor was elected', async () => {
    const { client, events } = await partitioned();
    await client.heartbeat(beat('a', { ledOffline: { startedMsAgo: 360_000, endedMsAgo: 61_000 } }));
    expect((await events()).join()).not.toContain('split');
  });

  it('is not raised by an orderly handover, which waits for the old leader', async () => {
    const { client, advance, events } = await testForge();
    await client.report(vote('a'));
    await client.report(vote('b', { epoch: 200 }));
    advance(30_000);
    await client.heartbeat(beat('a', { leadingTerm: 1 }));
    expect((await events()).join()).not.toContain('split');
    await client.heartbeat(beat('a'));
    expect((await events()).slice(-2)).toEqual(['leader-lost election null 1', 'leader-elected election b 2']);
  });
});

it('follows the highest fencing token of consensus-lease, and alerts only on a lower claim that persists', async () => {
  const { client, advance, events } = await testForge();
  const claim = (nodeId: string, leadingTerm: number | null) =>
    client.heartbeat(beat(nodeId, { method: 'consensus-lease', leadingTerm }));
  await client.report(vote('c', { method: 'consensus-lease' }));
  await claim('a', 7);
  await claim('b', 9);
  expect((await claim('a', 7)).leader).toMatchObject({ leader: 'b', term: 9 });
  expect(await events()).toHaveLength(2);
  advance(10_001);
  await claim('a', 7);
  await claim('a', null);
  await claim('b', null);
  expect(await events()).toEqual([
    'leader-elected lease a 7',
    'leader-elected lease b 9',
    'split-brain-detected concurrent-claims b 9',
    'split-brain-healed reconciled b 9',
    'leader-lost leader-resigned null 9',
  ]);
});

it('issues lease tokens that heartbeats renew and that verify only for their forge, environment and term', async () => {
  const { client, clock, advance } = await testForge();
  const { token } = (await client.report(vote('a'))).leader.lease!;
  const expected = { keys: await client.keys(), environment: 'prod', clock };
  expect(await verifyLeaseToken(token, { ...expected, minimumTerm: 1 })).toEqual({
    environment: 'prod',
    nodeId: 'a',
    instanceId: 'a-1',
    term: 1,
    expiresAt: new Date(clock.now() + 300_000),
  });
  const invalid = { code: codes.leaseTokenInvalid };
  const foreignKeys = await (await testForge()).client.keys();
  for (const wrong of [{ environment: 'dev' }, { minimumTerm: 2 }, { keys: foreignKeys }]) {
    await expect(verifyLeaseToken(token, { ...expected, ...wrong })).rejects.toMatchObject(invalid);
  }
  const [header, payload, signature] = token.split('.');
  const raised = Buffer.from(payload!, 'base64url').toString().replace('"term":1', '"term":9');
  const forged = [header, Buffer.from(raised).toString('base64url'), signature].join('.');
  await expect(verifyLeaseToken(forged, expected)).rejects.toMatchObject(invalid);

  advance(200_000);
  expect((await client.leader(beat('a'))).lease).toEqual({ token, expiresInMs: 100_000 });
  const renewed = (await client.heartbeat(beat('a', { leadingTerm: 1 }))).leader.lease!;
  advance(200_000);
  await expect(verifyLeaseToken(token, expected)).rejects.toMatchObject(invalid);
  expect((await verifyLeaseToken(renewed.token, expected)).term).toBe(1);
});
