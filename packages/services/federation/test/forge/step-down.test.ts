import { codes } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import type { Heartbeat } from '../../src/protocol/messages.ts';
import { beat, testForge, vote } from './fixture.ts';

const UP = { engine: 'available' } as const;
const DOWN = { engine: 'unavailable' } as const;

async function open(options: Parameters<typeof testForge>[0] = {}) {
  const forge = await testForge(options);
  return {
    ...forge,
    /** Sends a report, which also holds an election, and returns the leader. */
    report: async (nodeId: string, changes: Partial<Heartbeat> = {}) =>
      (await forge.client.report(vote(nodeId, changes))).leader.leader,
    switchTo: async (nodeId: string) => (await forge.client.switchover(beat(nodeId))).leader,
  };
}

type Forge = Awaited<ReturnType<typeof open>>;

/** Starts a forge at which "a" leads in term 1, and "b" and "c" are witnesses. */
async function threeNodes(changes: Partial<Heartbeat> = {}): Promise<Forge> {
  const forge = await open();
  for (const nodeId of ['a', 'b', 'c']) await forge.report(nodeId, changes);
  return forge;
}

async function restart({ close, dataDir }: Forge): Promise<Forge> {
  await close();
  return open({ dataDir });
}

describe('a switchover', () => {
  it('waits for the old leader to stop, and outlasts elections and restarts of the forge', async () => {
    let forge = await threeNodes();
    expect(await forge.switchTo('c')).toBeNull();
    forge = await restart(forge);
    expect(await forge.report('b')).toBeNull();
    expect(await forge.report('a', { leadingTerm: 1 })).toBeNull();
    expect(await forge.report('a', { stopping: true })).toBeNull();
    expect(await forge.report('a')).toBe('c');
    forge = await restart(forge);
    expect(await forge.report('d', { preferred: true })).toBe('c');
    expect((await forge.status()).history).toMatchObject([
      { kind: 'leader-elected', reason: 'switchover', leader: 'c', previous: 'a', term: 2 },
      { kind: 'leader-lost', reason: 'switchover', previous: 'a' },
      { leader: 'a' },
    ]);
  });

  it('keeps the term if its target is the current leader', async () => {
    const first = await threeNodes();
    expect(await first.switchTo('a')).toBe('a');
    const { report, events } = await restart(first);
    await report('d', { preferred: true });
    expect(await events()).toEqual(['leader-elected election a 1']);
  });

  it('waits for a silent old leader until it is stale, because it may only be cut off', async () => {
    const { switchTo, report, advance } = await threeNodes();
    await switchTo('c');
    advance(300_000);
    expect(await report('c')).toBeNull();
    advance(1);
    expect(await report('c')).toBe('c');
  });

  it('stops waiting after five minutes for an old leader that does not stop', async () => {
    const slow = { contactIntervalMs: 600_000, staleAfterMs: 900_000 };
    const { switchTo, report, advance } = await threeNodes(slow);
    await switchTo('c');
    advance(300_001);
    expect(await report('a', { ...slow, stopping: true })).toBe('c');
  });

  it.each<[string, (forge: Forge) => unknown]>([
    ['leaves', ({ client }) => client.leave(beat('c'))],
    ['is stale', ({ advance }) => advance(300_001)],
    ['loses its engine', ({ report }) => report('c', DOWN)],
    ['resigns', ({ report }) => report('c', { resignedTerm: 2 })],
  ])('ends when the chosen agent %s', async (_what, end) => {
    const forge = await threeNodes(UP);
    await forge.switchTo('c');
    expect(await forge.report('a', UP)).toBe('c');
    await end(forge);
    expect(await forge.report('a', UP)).toBe('a');
    expect(await forge.report('c', UP)).toBe('a');
  });

  it('is refused with its reason', async () => {
    const { client, report, advance } = await threeNodes(UP);
    const refuses = (nodeId: string, text: string, environment = 'prod') =>
      expect(client.switchover({ environment, nodeId })).rejects.toMatchObject({
        code: codes.switchoverRefused,
        message: expect.stringContaining(text),
      });
    await refuses('x', 'does not know it');
    await refuses('a', 'knows no agent', 'other');
    await report('a', { environment: 'other', method: 'consensus-lease' });
    await refuses('a', 'its cluster decides', 'other');
    await report('b', DOWN);
    await refuses('b', 'engine is unavailable');
    advance(30_001);
    await refuses('c', 'stopped polling');
    advance(270_000);
    await refuses('c', 'is stale');
  });
});

describe('a leader without its engine', () => {
  it('steps down only for an agent that has one, and returns in a planned way', async () => {
    const { report, status, events, metrics } = await threeNodes(DOWN);
    expect(await report('d', { engine: 'off' })).toBe('a');
    expect(await report('c', UP)).toBeNull();
    expect(await report('a', DOWN)).toBe('c');
    expect((await status()).nodes.map(({ nodeId }) => nodeId)).toEqual(['c', 'd', 'a', 'b']);
    expect((await events()).at(-1)).toBe('leader-elected engine-unavailable c 2');
    expect(await metrics()).toContain('hypersync_federation_unavailable_engines{environment="prod"} 2');
    expect(await report('a', UP)).toBeNull();
    expect(await report('c', UP)).toBe('a');
  });

  it('does not hand over to an agent that has crashed', async () => {
    const { report, advance } = await threeNodes(UP);
    advance(30_001);
    expect(await report('a', { ...DOWN, leadingTerm: 1 })).toBe('a');
    await report('c', UP);
    expect(await report('a', DOWN)).toBe('c');
  });

  it('stays through a restart of the forge once its engine is back', async () => {
    const first = await threeNodes(DOWN);
    await first.report('a', UP);
    expect(await (await restart(first)).report('b', UP)).toBe('a');
  });
});

it('gives every agent a turn when leaders keep resigning', async () => {
  const { report } = await threeNodes();
  expect(await report('a', { resignedTerm: 1, stopping: true })).toBeNull();
  expect(await report('a', { resignedTerm: 1 })).toBe('b');
  expect(await report('c')).toBe('b');
  expect(await report('b', { resignedTerm: 2 })).toBe('c');
  expect(await report('c', { resignedTerm: 3 })).toBe('a');
});
