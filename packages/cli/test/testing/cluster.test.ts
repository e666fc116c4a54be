import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { hostWith } from '../../../runtime/api/test/running.ts';
import type { Host } from '../../src/library/host.ts';
import { startTestCluster } from '../../src/library/testing.ts';
import { Totals, totalsWith } from './machines.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync testing '));
let host: Host;
beforeAll(async () => {
  host = await hostWith('raft', 'simple-bft');
  vi.stubEnv('TMPDIR', folder);
});
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

it.each(['simple-bft', 'raft'])('under %s, a leader that is cut off is replaced, and catches up', async (mechanism) => {
  await using cluster = await startTestCluster({ host, mechanism });
  const leader = await cluster.leader();
  const alone = cluster.connect(leader);
  await alone.kv.put('color', 'blue');

  cluster.partition([leader]);
  await cluster.connect(...cluster.members.filter((id) => id !== leader)).kv.put('color', 'red');
  await expect(alone.kv.get('color', { timeoutMs: 500 })).rejects.toMatchObject({ name: 'HyperSyncError' });

  cluster.heal();
  await cluster.ready();
  expect((await alone.kv.get('color'))?.value.text()).toBe('red');
});

it('members restart from their own data, with new objects and at the same addresses', async () => {
  const stateMachine = vi.fn(() => new Totals());
  await using cluster = await startTestCluster({ host, stateMachine });
  const client = cluster.connect();
  await client.submit('5');

  await Promise.all(cluster.members.map((id) => cluster.kill(id)));
  expect(() => cluster.node('n1')).toThrow('is down');
  const deployed = totalsWith(() => ({ read: () => [Buffer.from('new code')] }));
  await Promise.all(cluster.members.map((id) => cluster.restart(id, id === 'n4' ? { stateMachine: deployed } : {})));
  await cluster.ready();

  expect(stateMachine).toHaveBeenCalledTimes(7);
  expect((await client.submit('2'))?.text()).toBe('7');
  // A client would not accept what only one member reads.
  expect((await cluster.node('n4').read('sum')).values.map((bytes) => Buffer.from(bytes).toString())).toEqual([
    'new code',
  ]);
});

it('the cluster switches to new rules once every member has restarted with them', async () => {
  await using cluster = await startTestCluster({ host, stateMachine: () => new Totals() });
  const client = cluster.connect();
  await client.kv.put('ada', '5');
  const stateMachine = totalsWith(() => ({
    ruleVersions: [1, 2],
    amountOf: (command: string, version: number) => (command === 'fee' ? 1 - version : Number(command)),
  }));
  for (const member of cluster.members) {
    await cluster.restart(member, { stateMachine });
    await cluster.ready();
  }
  await expect.poll(async () => (await client.submit('fee'))?.text(), { timeout: 20_000 }).toBe('-1');
  expect((await client.read('ada')).value?.text()).toBe('5');
});

it('a cluster refuses what it cannot do, and leaves no files', async () => {
  const cluster = await startTestCluster({ host, mechanism: 'raft', members: 2 });
  await expect(cluster.kill('n9')).rejects.toThrow('has no member "n9"');
  for (const groups of [[], [['n1', 'n2']], [['n1'], ['n1', 'n2']], ['n1']])
    expect(() => cluster.partition(...(groups as never[]))).toThrow('A partition needs two sides');
  expect(readdirSync(folder)).toHaveLength(1);
  await cluster.stop();
  await expect(cluster.restart('n1')).rejects.toThrow('has been stopped');

  const one = new Totals();
  await expect(startTestCluster({ host, stateMachine: () => one })).rejects.toThrow('one object twice');
  await expect(startTestCluster({ host, members: 3 })).rejects.toMatchObject({ code: 'HS-2014' });
  await expect(startTestCluster({ host, mechanism: 'pbft' })).rejects.toMatchObject({ code: 'HS-2012' });
  await expect(startTestCluster({ host, config: { deltaMS: -1 } })).rejects.toMatchObject({ code: 'HS-2015' });
  await expect(startTestCluster()).rejects.toThrow('The runtime alone has no mechanisms');
  expect(readdirSync(folder)).toEqual([]);
});
