import { DatabaseSync } from 'node:sqlite';
import { join } from 'node:path';
import { codes } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { beat, testForge, vote, WEB } from './fixture.ts';

type TestForge = Awaited<ReturnType<typeof testForge>>;

/** Restarts a forge on the same clock. */
async function restart(forge: TestForge, downMs = 0): Promise<TestForge> {
  await forge.close();
  forge.advance(downMs);
  const next = await testForge({ dataDir: forge.dataDir, clock: forge.clock });
  next.clock.set(forge.clock.now());
  const advance = (ms: number): void => void [forge, next].map((one) => one.advance(ms));
  return { ...next, advance, clock: forge.clock };
}

const healthOf = async (forge: TestForge) =>
  Object.fromEntries((await forge.status()).nodes.map(({ nodeId, health }) => [nodeId, health]));

describe('a forge that has restarted', () => {
  it('remembers its stale agents and their containers, for an hour from when they became stale', async () => {
    const first = await testForge();
    await first.client.report(vote('a', { staleAfterMs: 10_000_000 }));
    await first.client.heartbeat(beat('b'));
    await first.client.reportWorkload({ ...beat('b'), containers: [WEB], deploys: [] });
    first.advance(300_001);
    const before = (await first.status()).nodes[1]!;
    const forge = await restart(first, 1000);
    expect((await forge.status()).nodes[1]).toEqual({ ...before, silentMs: 301_001 });
    expect(before).toMatchObject({ nodeId: 'b', health: 'stale', containers: [WEB] });
    expect(await forge.metrics()).toContain('stale_peers{environment="prod"} 1');
    forge.advance(3_599_000);
    expect(await healthOf(forge)).toEqual({ a: 'unheard' });
    expect(await healthOf(await restart(forge))).toEqual({ a: 'unheard' });
  });

  it('says which agents it has not heard, and invents no contact with them', async () => {
    const first = await testForge();
    await first.client.report(vote('a'));
    await first.client.heartbeat(beat('a', { leadingTerm: 1 }));
    await first.client.heartbeat(beat('b'));
    const forge = await restart(first, 60_000);
    const silent = { health: 'unheard', isResponsive: false, silentMs: 60_000, lastSeen: '2030-01-01T00:00:00.000Z' };
    expect(await forge.status()).toMatchObject({
      leader: 'a',
      activePeers: 0,
      unheardPeers: 2,
      nodes: [{ ...silent, claimsLeadership: false }, silent],
    });
    expect(await forge.metrics()).toMatch(/active_peers\S+ 0[^]*unheard_peers\S+ 2/);
    expect(await forge.client.heartbeat(beat('b'))).toMatchObject({ needsWorkload: true, leader: { leader: 'a' } });
    forge.advance(299_000);
    expect(await forge.metrics()).toContain('unresponsive_peers{environment="prod"} 1');
    await forge.client.heartbeat(beat('b'));
    expect(await healthOf(forge)).toEqual({ a: 'unheard', b: 'active' });
    forge.advance(1001);
    expect(await forge.status()).toMatchObject({ leader: 'b', activePeers: 1, unheardPeers: 0, stalePeers: 1 });
  });

  it('neither elects an unheard witness nor keeps its node ID from a new process', async () => {
    const first = await testForge();
    await first.client.report(vote('a'));
    await first.client.heartbeat(beat('b', { priority: 9 }));
    const forge = await restart(first, 30_000);
    expect((await forge.client.report(vote('a'))).leader.leader).toBe('a');
    const switchover = forge.client.switchover({ environment: 'prod', nodeId: 'b' });
    await expect(switchover).rejects.toMatchObject({ code: codes.switchoverRefused });
    await forge.client.heartbeat(beat('b', { instanceId: 'b-2' }));
    expect(await healthOf(forge)).toEqual({ a: 'active', b: 'active' });
  });

  it('remembers an environment without a leader, but no agent that has left', async () => {
    const first = await testForge();
    for (const id of ['a', 'b']) await first.client.heartbeat(beat(id, { method: 'consensus-lease' }));
    await first.client.leave(beat('b'));
    const forge = await restart(first);
    expect(await forge.status()).toMatchObject({ method: 'consensus-lease', nodes: [{ nodeId: 'a' }] });
  });

  it("dates the last contact with a leader by its election, if the database has no agents' times", async () => {
    const first = await testForge();
    await first.client.report(vote('a'));
    await first.close();
    using database = new DatabaseSync(join(first.dataDir, 'forge.db'));
    database.exec('DROP TABLE agents; DROP TABLE containers; PRAGMA journal_mode = DELETE');
    const { nodes } = await (await restart(first, 5000)).status();
    expect(nodes).toMatchObject([{ role: 'leader', health: 'unheard', silentMs: 5000 }]);
  });
});
