// @module-tag slow
import { setTimeout } from 'node:timers/promises';
import { codes, HyperSyncError } from '@hypersync/base';
import { beforeEach, expect, it, vi } from 'vitest';
import type { HighestEpochOptions } from '../src/election/election.ts';
import { HighestEpochElection } from '../src/election/highest-epoch.ts';
import type { ForgeClient } from '../src/protocol/forge-client.ts';
import { agreeOn, candidate, testForge, type TestCandidate } from './election-candidates.ts';

const environment = 'production';
/** Elections keep their default interval of 180 s, so no test can pass by waiting for one. */
const FAST = { heartbeatIntervalMs: 100, leaderPollIntervalMs: 100 };

let forge: Awaited<ReturnType<typeof testForge>>;
beforeEach(async () => void (forge = await testForge()));

async function join(nodeId: string, options: Partial<HighestEpochOptions> = {}): Promise<TestCandidate> {
  const defaults = { ...FAST, environment, epoch: 1, forge: forge.client() };
  const created = candidate(nodeId, (common) => new HighestEpochElection({ ...common, ...defaults, ...options }));
  await created.election.start();
  return created;
}

/** Makes all calls of a client fail, and returns a function that ends the failure. */
function cut(client: ForgeClient): () => void {
  const error = new HyperSyncError(codes.forgeUnreachable, 'No route.');
  const calls = ['heartbeat', 'report', 'leader', 'leave'] as const;
  const spies = calls.map((call) => vi.spyOn(client, call).mockRejectedValue(error));
  return () => spies.forEach((spy) => spy.mockRestore());
}

const history = async () => (await forge.client().history({ environment })).entries.map(({ kind }) => kind);

it('an agent without a forge leads alone', async () => {
  const { role, election, messages } = await join('a', { forge: undefined });
  expect([role.amLeader(), election.forgeReachable()]).toEqual([true, null]);
  expect(messages[0]).toMatch(/runs alone/);
});

it('ranks by preference, then priority, then epoch, then node ID', async () => {
  const all = [await join('m')];
  const contenders = [
    ['n', {}, 'm'],
    ['b', {}, 'b'],
    ['x', { epoch: 2 }, 'x'],
    ['y', { priority: 1 }, 'y'],
    ['z', { preferredLeader: 'z' }, 'z'],
  ] as const;
  for (const [nodeId, options, winner] of contenders) {
    all.push(await join(nodeId, options));
    await agreeOn(winner, ...all);
  }
  const [witness, leader] = [all[0]!, all.at(-1)!];
  await expect.poll(() => witness.election.peers().map(({ nodeId }) => nodeId)).toEqual(['z', 'y', 'x', 'b', 'm', 'n']);
  expect([witness.role.leaderAddress(), witness.role.leaseToken()]).toEqual(['http://z.test', null]);
  expect([leader.role.fencingToken(), leader.role.leaseToken()]).toEqual([5, expect.any(String)]);
});

it('a witness takes over at its next poll after the leader has run its hooks and left', async () => {
  const slow = { heartbeatIntervalMs: 60_000 };
  const [a, b] = [await join('a', slow), await join('b', slow)];
  const during: unknown[] = [];
  a.role.onDemote(async () => during.push((await forge.client().leader({ environment })).leader));
  await a.election.stop();
  await agreeOn('b', b);
  expect(during).toEqual(['a']);
  expect(await history()).not.toContain('split-brain-detected');
});

it('a leader that is cut off steps down before the forge appoints its successor', async () => {
  const link = forge.client();
  const [a, b] = [await join('a', { forge: link, staleAfterMs: 1000 }), await join('b')];
  const leadersAtPromotion: boolean[] = [];
  b.role.onPromote(() => void leadersAtPromotion.push(a.role.amLeader()));
  const heal = cut(link);
  await forge.client().switchover({ environment, nodeId: 'b' });
  await agreeOn('b', b);
  expect([leadersAtPromotion, a.election.forgeReachable()]).toEqual([[false], false]);
  heal();
  await agreeOn('b', a, b);
  expect(await history()).not.toContain('split-brain-detected');
});

it('nobody leads without the forge, and the first agent that reaches it again leads', async () => {
  const [linkA, linkB] = [forge.client(), forge.client()];
  const a = await join('a', { forge: linkA, staleAfterMs: 1000 });
  const b = await join('b', { forge: linkB, staleAfterMs: 1000 });
  const [healA, healB] = [cut(linkA), cut(linkB)];
  await expect.poll(() => a.role.amLeader()).toBe(false);
  await setTimeout(400);
  expect([a.role.amLeader(), b.role.amLeader()]).toEqual([false, false]);
  healA();
  await agreeOn('a', a);
  healB();
  await agreeOn('a', a, b);
});

it('with selfElection, cut-off witnesses lead with tokens of their own, and step down when they reconnect', async () => {
  const link = forge.client();
  const options = { forge: link, staleAfterMs: 1000, selfElection: true };
  const [a, b, c] = [await join('a'), await join('b', options), await join('c', options)];
  const heal = cut(link);
  await agreeOn('b', b);
  await agreeOn('c', c);
  expect(new Set([a, b, c].map(({ role }) => role.fencingToken())).size).toBe(3);
  expect(b.role.leaseToken()).toBeNull();
  heal();
  await agreeOn('a', a, b);
  await expect.poll(history).toEqual(expect.arrayContaining(['split-brain-detected', 'split-brain-healed']));
});

it('an agent that starts without reaching the forge is a witness', async () => {
  const link = forge.client();
  const heal = cut(link);
  const a = await join('a', { forge: link });
  expect([a.role.amLeader(), a.messages]).toEqual([false, ['The forge is unreachable.']]);
  heal();
  await agreeOn('a', a);
});

it('a leader that the forge refuses steps down instead of leading alone', async () => {
  const a = await join('a', { staleAfterMs: 1000 });
  forge.seals.replace(['another seal, which the agent does not have']);
  await expect.poll(() => a.role.amLeader()).toBe(false);
  expect(a.messages).toContain('The forge refused a request.');
});

it('a wrong seal and a duplicate node ID fail the start, and a restart after a crash does not', async () => {
  const wrong = forge.client('a seal that the forge has never accepted');
  await expect(join('a', { forge: wrong })).rejects.toMatchObject({ code: codes.signatureRejected });
  const link = forge.client();
  const first = await join('a', { forge: link, leaderPollIntervalMs: 500, staleAfterMs: 3000 });
  await expect(join('a')).rejects.toMatchObject({ code: codes.duplicateNodeId });
  expect(first.role.fencingToken()).toBe(1);
  cut(link);
  expect((await join('a')).role.fencingToken()).toBeGreaterThan(1);
});
