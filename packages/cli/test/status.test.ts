// @module-tag slow
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startRunning, type Running } from '../../runtime/api/test/running.ts';
import { program, type Finished } from './program.ts';

let running: Running;
let folder: string;

/** Starts a cluster with raft, then migrates it to paxos and removes node "n4". */
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'hypersync-status-'));
  running = await startRunning({ mechanisms: ['raft', 'paxos'], nodes: 4 });
  const { migration, epoch } = running.nodes[0]!;
  await migration.start({ mechanism: 'paxos', members: epoch.members.slice(0, 3) });
});
afterAll(async () => {
  await running[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

/** Runs the command on a node's host, whose configuration file still names raft. */
function statusOf(i: number, host = running.host): Promise<Finished> {
  const { nodes, apis } = running;
  const file = join(folder, `${i}.yaml`);
  const consensus = {
    node_id: nodes[i]!.id,
    bind_address: '127.0.0.1:7000',
    api_address: new URL(apis[i]!.address).host,
    peers: nodes.map(({ id }, n) => ({ id, address: `127.0.0.1:${7000 + n}` })),
    security: { tls_enabled: false },
    protocol: { type: 'raft' },
  };
  writeFileSync(file, JSON.stringify({ consensus }));
  return program(Promise.resolve(host), 'status', '--config', file);
}

it('does not advise migrating back to the mechanism in the configuration', async () => {
  await expect.poll(() => statusOf(0)).toMatchObject({ code: 0, err: '' });
  const { out } = await statusOf(0);
  expect(out).toContain('The cluster now runs paxos');
  expect(out).not.toContain('migrate start');
});

it.each([
  ['raft', /Restart it to run generation 99\./],
  ['paxos', /Do not restart it: generation 99 has no paxos.*hyper-install rollback --to 1,/],
])('advises on a restart if the installed generation is newer and lacks %s', async (removed, advice) => {
  const changes = { generation: 99, mechanisms: running.host.mechanisms.filter(({ id }) => id !== removed) };
  const upgraded = new Proxy(running.host, {
    get: (host, name) => Reflect.get(name in changes ? changes : host, name),
  });
  await expect.poll(async () => (await statusOf(0, upgraded)).out).toMatch(advice);
});

it('reports the removal of a member first, and nothing about its former cluster', async () => {
  await expect.poll(() => running.nodes[3]!.ended?.code).toBe('HS-2052');
  const { code, out, err } = await statusOf(3);
  expect(out.trim()).toBe('Node "n4" is no longer a member of the cluster: it was removed in epoch 2.');
  expect(err).toContain('Stop this node');
  expect(code).not.toBe(0);
});
