// @module-tag slow
/** @file Real elections against a real forge. Heartbeats keep their interval of 60 s, so no test can wait for one. */
import { codes, fixedClock, HyperSyncError, systemClock } from '@hypersync/base';
import { issueCertificates } from '@hypersync/network';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { HighestEpochOptions } from '../../src/election/election.ts';
import { ForgeSession } from '../../src/election/forge-session.ts';
import { HighestEpochElection } from '../../src/election/highest-epoch.ts';
import { settingsOf } from '../../src/election/settings.ts';
import { StartTime } from '../../src/election/wrong-clock.ts';
import type { ForgeClient } from '../../src/protocol/forge-client.ts';
import type { Workload } from '../../src/protocol/workload.ts';
import { Role } from '../../src/role/role.ts';
import { agreeOn, candidate } from '../election-candidates.ts';
import { beat, clientOf, deploySummary, testForge, WEB } from './fixture.ts';

const DAY_MS = 86_400_000;
const IDLE: Workload = { engine: 'available', containers: [], deploys: [] };
const UNREACHABLE = new HyperSyncError(codes.forgeUnreachable, 'No route.');

async function join(nodeId: string, forge: ForgeClient | undefined, options: Partial<HighestEpochOptions> = {}) {
  const defaults = { environment: 'prod', epoch: 1, leaderPollIntervalMs: 50, forge };
  const created = candidate(nodeId, (common) => new HighestEpochElection({ ...common, ...defaults, ...options }));
  await created.election.start();
  return created;
}

/** Waits until a client has made several more calls of one kind. */
async function severalCalls(client: ForgeClient, method: 'leader' | 'heartbeat'): Promise<void> {
  const { mock } = vi.spyOn(client, method);
  await expect.poll(() => mock.calls.length).toBeGreaterThan(5);
}

/** Shifts `Date.now()` in this process. */
function shiftClock(offsetMs: number): void {
  const spy = vi.spyOn(Date, 'now').mockImplementation(() => new Date().getTime() + offsetMs);
  onTestFinished(() => spy.mockRestore());
}

describe('with highest-epoch', () => {
  it.each(['switchover', 'engine-unavailable', 'leader-resigned'])(
    'the successor starts only after the demotion hooks: %s',
    async (reason) => {
      const { client, events } = await testForge();
      let workload = IDLE;
      const a = await join('a', client, { workload: () => workload });
      const b = await join('b', client, { workload: () => IDLE });
      const order: string[] = [];
      a.role.onDemote(async (demotion) => {
        await severalCalls(client, 'leader');
        order.push(demotion.reason);
      });
      b.role.onPromote(() => void order.push('promoted'));
      if (reason === 'switchover') await client.switchover(beat('b'));
      else if (reason === 'engine-unavailable') workload = { ...IDLE, engine: 'unavailable' };
      else a.role.resign();
      await agreeOn('b', a, b);
      expect(order).toEqual(['resigned', 'promoted']);
      expect(a.election.peers().map(({ nodeId }) => nodeId)).toEqual(['b', 'a']);
      expect((await events()).slice(1)).toEqual([`leader-lost ${reason} null 1`, `leader-elected ${reason} b 2`]);
    },
  );

  it('the only agent leads again after it has resigned, with or without a forge, unless it has stopped', async () => {
    const { client } = await testForge();
    const stopped = await join('c', undefined);
    const all = [stopped, await join('a', client), await join('b', undefined)];
    const tokens = () => all.map(({ role }) => role.fencingToken());
    for (const { role } of all) role.resign();
    await stopped.election.stop();
    expect(tokens()).toEqual([null, null, null]);
    await expect.poll(tokens).toEqual([null, 2, 0]);
  });

  it('agents announce themselves and their containers to a forge that restarted between two polls', async () => {
    const first = await testForge();
    const workload = (): Workload => ({ ...IDLE, containers: [WEB] });
    const restarted = Promise.withResolvers<ForgeClient>();
    const link = clientOf({ address: first.url, seals: first.seals, clock: first.clock });
    const polls = vi.spyOn(link, 'leader').mockImplementation(async (asker) => (await restarted.promise).leader(asker));
    await join('a', link, { workload });
    await join('b', link, { workload });
    await expect.poll(() => polls.mock.calls.length).toBe(2);
    await first.close();
    const { client, status } = await testForge({ dataDir: first.dataDir });
    vi.spyOn(link, 'heartbeat').mockImplementation((heartbeat) => client.heartbeat(heartbeat));
    vi.spyOn(link, 'reportWorkload').mockImplementation((report) => client.reportWorkload(report));
    vi.spyOn(link, 'leave').mockRejectedValue(UNREACHABLE);
    restarted.resolve(client);
    await expect.poll(status).toMatchObject({ term: 1, nodes: [{ containers: [WEB] }, { containers: [WEB] }] });
  });

  it('a changed workload is reported without waiting for a poll', async () => {
    const { client, status } = await testForge();
    let workload = IDLE;
    await join('a', client, { workload: () => workload, leaderPollIntervalMs: 60_000 });
    await expect.poll(status).toMatchObject({ nodes: [{ claimsLeadership: true }] });
    workload = { ...IDLE, containers: [{ ...WEB, image: 'a\nb' }], deploys: [deploySummary(1)] };
    await expect.poll(status).toMatchObject({ nodes: [{ containers: [{ image: 'a?b' }] }], deploys: workload.deploys });
  });

  it('a failed report of the workload is repeated, and does not fail the start', async () => {
    const { client, status } = await testForge();
    vi.spyOn(client, 'reportWorkload').mockRejectedValueOnce(new HyperSyncError(codes.messageTooLarge, 'Too large.'));
    const { messages } = await join('a', client);
    expect(messages).toContain('Could not report the containers to the forge.');
    await expect.poll(status).toMatchObject({ nodes: [{ engine: 'off', containers: [] }] });
  });
});

it('a consensus-lease leader soon repeats a heartbeat that failed, or that the forge did not follow', async () => {
  const { client, status, advance } = await testForge();
  const method = 'consensus-lease';
  await client.heartbeat(beat('crashed', { method, leadingTerm: 90 }));
  const role = new Role({ nodeId: 'a' });
  role.setLeader('a', { fencingToken: 3 });
  const handler = { method, contactIntervalMs: 60_000, winner: () => 'a' } as const;
  const session = new ForgeSession(client, settingsOf({ role, environment: 'prod' }), handler);
  vi.spyOn(client, 'heartbeat').mockRejectedValueOnce(UNREACHABLE);
  const stopping = new AbortController();
  const running = session.run(stopping.signal);
  onTestFinished(() => {
    stopping.abort();
    return running;
  });
  await expect.poll(() => session.reachable).toBe(true);
  advance(30_001);
  await expect.poll(status).toMatchObject({ leader: 'a', term: 3, splitBrain: null });
});

describe('an agent whose clock is wrong', () => {
  it.each([
    ['1970', -Date.now()],
    ['the future', 400 * DAY_MS],
  ])('waits as a witness, and joins with the corrected start time: %s', async (_when, offsetMs) => {
    const { url, seals, clock, status } = await testForge();
    clock.set(Date.now());
    shiftClock(offsetMs);
    const client = clientOf({ address: url, seals, clock: systemClock });
    const a = await join('a', client, { epoch: undefined });
    await severalCalls(client, 'heartbeat');
    expect(a.messages).toEqual(['The clock disagrees with the forge or its certificate. Retrying.']);
    shiftClock(0);
    await agreeOn('a', a);
    expect((await status()).nodes[0]?.epoch).toBeCloseTo(clock.now() / 1000, -2);
  });

  it.each([
    ['is not valid yet', 10 * DAY_MS],
    ['has expired', -10 * DAY_MS],
  ])("does not elect itself while the forge's certificate %s", async (_state, offsetMs) => {
    const clock = fixedClock(Date.now() + offsetMs);
    const { authority, nodes } = issueCertificates({ nodes: [{ id: 'forge', hosts: ['127.0.0.1'] }], days: 1, clock });
    const { certificate: cert, key } = nodes.get('forge')!;
    const { url, seals } = await testForge({ tls: { cert, key } });
    const client = clientOf({ address: url, seals, ca: authority.certificate, env: {} });
    const { messages } = await join('a', client, { staleAfterMs: 1, selfElection: true });
    await severalCalls(client, 'heartbeat');
    expect(messages).toEqual(['The clock disagrees with the forge or its certificate. Retrying.']);
  });

  it('keeps its epoch through a small step once it has joined, but not through a large one', () => {
    const startTime = new StartTime();
    const epoch = startTime.update();
    startTime.confirm();
    shiftClock(200_000);
    expect(startTime.update()).toBe(epoch);
    shiftClock(-DAY_MS);
    expect(startTime.update()).toBeCloseTo(epoch - DAY_MS / 1000, -2);
  });
});

it("an agent joins with its configured epoch once the forge's own clock has been set", async () => {
  const { url, seals, clock, status } = await testForge();
  clock.set(0);
  const a = await join('a', clientOf({ address: url, seals }));
  expect(a.role.amLeader()).toBe(false);
  clock.set(Date.now());
  await agreeOn('a', a);
  expect((await status()).nodes).toMatchObject([{ epoch: 1 }]);
});
