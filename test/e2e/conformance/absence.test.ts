// The cases of members that are away which depend on the real transport or on files. absence.sim.ts has the others.
import { cpSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';
import { NodeHost } from '../harness/nodes.ts';
import { eventually } from '../../world/member.ts';
import { startInProcess, startProcesses } from './cluster.ts';

it('a member returns from a new address after the members have changed, and its writes are merged', async () => {
  const [a, b, away] = await startInProcess(3, 'crdt');
  await away.client.kv.put('before', 'x');
  await away.stop();
  await b.client.kv.put('meanwhile', 'x');
  const added = await a.startJoiner('n4');
  await a.add(added);

  const port = await freePort();
  away.edit((file) => file.setIn(['consensus', 'bind_address'], `127.0.0.1:${port}`));
  await away.start();
  for (const member of [away, a, added]) {
    await eventually(async () => expect(await member.keys()).toEqual(['before', 'meanwhile']));
    await member.untilConnected();
  }
});

it('a member returns after all members that it knows were replaced, once its file names a current one', async () => {
  const [a, b, away] = await startInProcess(3, 'crdt');
  await away.stop();
  await a.client.kv.put('meanwhile', 'x');
  const current = await a.startJoiner('n4');
  await a.add(current);
  await eventually(async () => expect(await current.keys()).toEqual(['meanwhile']));
  await current.cli('members', 'remove', a.id, b.id);
  await Promise.all([a.stop(), b.stop()]);

  away.edit((file) => file.addIn(['consensus', 'peers'], current.peer));
  await away.start();
  await eventually(async () => expect(await away.keys()).toEqual(['meanwhile']));
});

it('members that were removed together stop taking writes when they return', async () => {
  const [a, b, c] = await startInProcess(3, 'crdt');
  await Promise.all([b.stop(), c.stop()]);
  await a.cli('members', 'remove', b.id, c.id, '--allow-weaker');
  await Promise.all([b.start(), c.start()]);
  for (const member of [b, c])
    await eventually(async () => {
      await expect(member.rest('PUT', '/v1/values/late', { value: 'x' })).rejects.toMatchObject({ code: 'HS-2052' });
    });
});

it('an old copy is refused although its only peer crashed soon after the lost writes', async () => {
  const host = await NodeHost.create();
  onTestFinished(() => host.remove());
  const [a, b] = await startProcesses(host, 'vector-clock', 2);
  const data = b.pathOf('data');
  b.served.process.kill('SIGSTOP');
  cpSync(data, `${data}.copy`, { recursive: true });
  b.served.process.kill('SIGCONT');
  const storedMarks = () => readFileSync(a.pathOf('data/lives'), 'hex');
  for (let i = 0; i < 5; i++) {
    const before = storedMarks();
    await b.client.kv.put(`lost/${i}`, 'x');
    await expect.poll(storedMarks, { timeout: 30_000 }).not.toBe(before);
  }
  await a.kill();
  await b.kill();

  rmSync(data, { recursive: true });
  renameSync(`${data}.copy`, data);
  await b.start();
  for (let i = 0; i < 20; i++) await b.rest('PUT', `/v1/values/new/${i}`, { value: 'x' });
  await a.start();
  await eventually(() => expect(b.rest('GET', '/v1/values/new/0')).rejects.toMatchObject({ code: 'HS-2024' }));
  expect(await a.keys()).not.toContain('new/19');

  await a.kill();
  await b.kill('SIGTERM');
  rmSync(join(data, 'excluded'));
  await b.start();
  expect(await b.keys()).toContain('new/19');
});
