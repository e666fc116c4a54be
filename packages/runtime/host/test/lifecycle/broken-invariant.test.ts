// @module-tag slow
import { codes, toUtf8 } from '@hypersync/base';
import type { Store } from '@hypersync/state';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { Supervisor } from '../../src/runner/supervisor.ts';
import { reportOf } from '../../src/node/report.ts';
import { hostWithBrokenRaft, TRIGGER } from '../broken-raft.ts';
import { startNodes } from '../running-nodes.ts';

const PATIENT = { timeoutMs: 60_000 };
const NOT_RUNNING = { code: codes.nodeNotRunning };
const [KEY, VALUE] = [toUtf8('key'), toUtf8('value')];

afterEach(() => vi.restoreAllMocks());

describe('a broken invariant', () => {
  it('in the mechanism stops only its member, which neither sends nor stores that step', async () => {
    const scheduleRestart = vi.spyOn(Supervisor.prototype, 'scheduleRestart');
    await using cluster = await startNodes({ host: await hostWithBrokenRaft(), mechanism: 'raft', nodes: 3 });
    const [node, peer] = [cluster.nodes[0]!, cluster.nodes[1]!];
    await node.propose({ key: 'key', value: VALUE }, PATIENT);

    await expect(node.propose({ key: 'key', value: toUtf8(TRIGGER) }, PATIENT)).rejects.toMatchObject(NOT_RUNNING);
    const { code, message, details } = await node.fatalError;
    expect(code).toBe('HS-1010');
    expect(details).toEqual({ node: 'n1', mechanism: 'raft', epoch: 1, source: 'mechanism' });
    expect(message).toMatch(/^Node "n1", running raft .* "the commit index never falls" .* \(from=\d+, to=\d+\)\.$/);
    expect((await reportOf(node)).fault).toEqual({ code, message });
    expect(node.health.ready).toBe(false);
    expect(scheduleRestart).not.toHaveBeenCalled();
    await expect(node.restart()).rejects.toMatchObject(NOT_RUNNING);

    await node.stop();
    const restarted = await cluster.startAgain('n1');
    for (const one of [peer, restarted]) expect((await one.read('key', PATIENT)).values).toEqual([VALUE]);
  });

  it.each([
    {
      rule: 'the revision never falls',
      field: 'revision',
      change: -2,
      request: { type: 'put', key: KEY, value: VALUE },
    },
    {
      rule: 'a compaction is never undone',
      field: 'compactRevision',
      change: -1,
      request: { type: 'delete', key: KEY },
    },
  ] as const)('in the store stops the member, which resumes from its disk: $rule', async (bug) => {
    await using cluster = await startNodes({ host: await hostWithBrokenRaft(), mechanism: 'raft', nodes: 1 });
    const node = cluster.nodes[0]!;
    const { revision } = await node.store.execute({ type: 'put', key: KEY, value: VALUE }, PATIENT);
    const store = node.member.state.machine as Store;
    const { state } = store.state.keyspace;
    store.onCommand = () => {
      state[bug.field] += bug.change;
    };

    await expect(node.store.execute(bug.request, PATIENT)).rejects.toMatchObject(NOT_RUNNING);
    expect(await node.fatalError).toMatchObject({
      code: 'HS-1010',
      message: expect.stringContaining(`in its store. The invariant "${bug.rule}" does not hold`),
    });
    await expect(node.store.execute({ type: 'range', key: KEY })).rejects.toMatchObject(NOT_RUNNING);

    // The command was committed before it was applied, so it takes effect now.
    await node.stop();
    const restarted = await cluster.startAgain('n1');
    expect((await restarted.store.execute({ type: 'range', key: KEY }, PATIENT)).revision).toBe(revision + 1);
  });
});
