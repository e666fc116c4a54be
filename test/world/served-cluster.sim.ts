import { readFileSync } from 'node:fs';
import net from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { inServedCluster } from './served-cluster.ts';
import { inWorld } from './world.ts';

const RAFT = { mechanisms: ['raft'] };

it('the CLI, the REST API and the client library reach the same simulated cluster', () =>
  inServedCluster(RAFT, async ({ members: [a, b, c] }) => {
    await a.cli('propose', 'by/command', 'one');
    await b.rest('PUT', '/v1/values/by/rest', { value: 'two' });
    await c.client.kv.put('by/library', 'three');
    expect((await a.client.kv.list({ prefix: 'by/' })).entries).toHaveLength(3);
    expect(await b.run('status')).toMatchObject({ code: 0, stdout: expect.stringContaining('raft') });
  }));

it('a killed member refuses connections, and its client resumes once it has restarted', () =>
  inServedCluster(RAFT, async ({ members: [a, b] }) => {
    await a.client.kv.put('color', 'blue');
    await a.kill();
    await expect(a.rest('GET', '/readyz')).rejects.toMatchObject({ code: 'ECONNREFUSED' });
    await expect(a.cli('members')).rejects.toMatchObject({ code: 'HS-2213' });
    await b.client.kv.put('color', 'red');
    const read = a.client.kv.get('color');
    await a.start();
    expect((await read)?.value.text()).toBe('red');
  }));

it('a command waits in virtual time', () =>
  inServedCluster(RAFT, async ({ world, members: [a, b, c] }) => {
    await Promise.all([b.kill(), c.kill()]);
    await sleep(10_000);
    const before = world.simulation.ms;
    expect((await a.run('status', '--wait', '1m')).code).not.toBe(0);
    expect(world.simulation.ms - before).toBeGreaterThanOrEqual(60_000);
  }));

it('a command can write a real file', () =>
  inServedCluster(RAFT, async ({ folder, members: [a] }) => {
    await a.client.kv.put('color', 'blue');
    await a.cli('snapshot', 'save', 'backup');
    expect(readFileSync(join(folder, 'backup'), 'utf8')).toContain('color');
  }));

it('a run that fails gives the process its timers and sockets back', async () => {
  const replaceable = () => [setTimeout, setInterval, sleep, net.connect, Reflect.get(net.Server.prototype, 'listen')];
  const before = replaceable();
  const failing = inServedCluster(RAFT, async ({ world, members: [a] }) => {
    await a.client.kv.put('color', 'blue');
    world.simulation.fail(new Error('an oracle objects'));
    await sleep(1000);
  });
  await expect(failing).rejects.toThrow('an oracle objects');
  expect(replaceable()).toEqual(before);
});

it('a run without connections repeats exactly while one with connections is in progress', async () => {
  const plain = () => inWorld({ ...RAFT, nodes: ['a', 'b', 'c'] }, (world) => world.node('a').propose('x'));
  const { trace } = await plain();
  const [, again] = await Promise.all([inServedCluster(RAFT, ({ members: [a] }) => a.cli('members')), plain()]);
  expect(again.trace).toBe(trace);
});
