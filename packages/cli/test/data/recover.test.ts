// @module-tag slow
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '@hypersync/base';
import { createNode, lockDataFolder } from '@hypersync/host';
import { freePort } from '@hypersync/network';
import { afterAll, expect, it } from 'vitest';
import { hostWith } from '../../../runtime/api/test/running.ts';
import { Sum } from '../../../examples/src/embedded-sum/sum.ts';
import { program, programWith } from '../program.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync recover '));
afterAll(() => rmSync(folder, { recursive: true }));

it('recover uses the --data-dir of a service, refuses while the node runs, and creates no other directory', async () => {
  const host = hostWith('raft');
  const nodes = `n1=127.0.0.1:${await freePort()},n2=127.0.0.1:1,n3=127.0.0.1:2`;
  expect(await programWith({ clock: systemClock }, null, 'certs', '--nodes', nodes, '--out', folder)).toMatchObject({
    code: 0,
  });
  const config = ['--config', join(folder, 'n1/node.yaml')];
  const service = [...config, '--data-dir', join(folder, 'services/n1')];
  const stop = new AbortController();
  const stdout = { write: () => stop.abort() };
  await programWith({ interrupted: stop.signal, stdout }, host, 'serve', ...service, '--api-address', '127.0.0.1:0');
  const recover = (flags: readonly string[]) => program(host, 'recover', ...flags, '--force-new-cluster');
  const lost = await recover(config);
  expect(lost).toMatchObject({ code: 65, err: expect.stringMatching(/HS-2050[^]*What to do: .*--data-dir/) });
  expect(existsSync(join(folder, 'n1/data'))).toBe(false);
  const data = join(folder, 'services/n1');
  const release = await lockDataFolder(data);
  expect((await recover(service)).err).toContain('HS-2026');
  expect((await programWith({ interrupted: stop.signal }, host, 'serve', ...service)).err).toContain('HS-2026');
  release();
  const large = join(folder, 'n1/large.yaml');
  const more = Array.from({ length: 100 }, (_, i) => `    - { id: m${i}, address: "127.0.0.1:${10 + i}" }\n`);
  writeFileSync(large, readFileSync(config[1]!, 'utf8').replace(/.*id: n3,.*\n/, `$&${more.join('')}`));
  const many = await recover([...service, '--config', large]);
  expect([many.err, readdirSync(join(data, 'epochs'))]).toEqual([expect.stringContaining('HS-2013'), ['1']]);
  const { ino } = statSync(data);
  expect(await recover(service)).toMatchObject({ code: 0, out: expect.stringMatching(/Epoch 1\d{5} of raft/) });
  // It may be a volume of its own, in a container where nothing else can be written.
  expect([statSync(data).ino, readdirSync(join(folder, 'services'))]).toEqual([ino, ['n1']]);
  expect(existsSync(join(data, 'before-recovery/1/begin'))).toBe(true);
});

it('recover and serve leave the data of a custom state machine untouched', async () => {
  const host = hostWith('raft');
  const [out, bindAddress] = [join(folder, 'embedded'), `127.0.0.1:${await freePort()}`];
  await programWith(
    { clock: systemClock },
    null,
    'certs',
    '--nodes',
    `n1=${bindAddress},n2=127.0.0.1:1,n3=127.0.0.1:2`,
    '--out',
    out,
  );
  const dataDir = join(out, 'n1/data');
  const peers = ['n2', 'n3'].map((id, i) => ({ id, address: `127.0.0.1:${i + 1}` }));
  const made = createNode({
    host: await host,
    nodeId: 'n1',
    bindAddress,
    peers,
    mechanism: 'raft',
    dataDir,
    credentials: null,
  });
  made.registerStateMachine(new Sum());
  await (await made.start()).stop({ drainMs: 0 });
  const config = ['--config', join(out, 'n1/node.yaml')];
  const refused = { code: 78, err: expect.stringMatching(/HS-2051[^]*state machine[^]*What to do: .*recover\(\)/) };
  expect(await program(host, 'recover', ...config, '--force-new-cluster')).toMatchObject(refused);
  const serve = ['serve', ...config, '--api-address', '127.0.0.1:0'];
  expect(await programWith({ interrupted: AbortSignal.abort() }, host, ...serve)).toMatchObject(refused);
  expect(readdirSync(join(dataDir, 'epochs'))).toEqual(['1']);
});

it('recover refuses a node that was removed from the cluster', async () => {
  const host = hostWith('raft');
  const out = join(folder, 'removed');
  const nodes = `a=127.0.0.1:${await freePort()},b=127.0.0.1:${await freePort()}`;
  await programWith(
    { clock: systemClock },
    null,
    'certs',
    '--nodes',
    nodes,
    '--mechanism',
    'raft',
    '--open-api',
    '--out',
    out,
  );
  const configOf = (id: string) => ['--config', join(out, id, 'node.yaml')];
  const apis = { a: `127.0.0.1:${await freePort()}`, b: `127.0.0.1:${await freePort()}` };
  const stop = new AbortController();
  const serving = Object.entries(apis).map(([id, api]) =>
    programWith({ interrupted: stop.signal }, host, 'serve', ...configOf(id), '--api-address', api),
  );
  try {
    const remove = async () => (await program(host, 'members', 'remove', 'b', '--api', apis.b)).out;
    await expect.poll(remove, { timeout: 30_000, interval: 500 }).toMatch(/^The members are changed: .*epoch 2/m);
  } finally {
    stop.abort();
    await Promise.all(serving);
  }
  const recover = async (id: string) => (await program(host, 'recover', ...configOf(id), '--force-new-cluster')).err;
  expect(await recover('b')).toMatch(/HS-2052.*was removed.*--allow-weaker/s);
  expect((await program(host, 'recover', ...configOf('b'), '--force-new-cluster', '--allow-weaker')).code).toBe(0);
  expect(await recover('a')).not.toContain('removed');
});

it('recover keeps the members that joined later, and names those that it leaves out', async () => {
  const host = hostWith('raft');
  const out = join(folder, 'grown');
  const certify = (node: string) =>
    programWith(
      { clock: systemClock },
      null,
      'certs',
      '--nodes',
      node,
      '--mechanism',
      'raft',
      '--open-api',
      '--out',
      out,
    );
  await certify(`a=127.0.0.1:${await freePort()}`);
  const configOf = (id: string) => ['--config', join(out, id, 'node.yaml')];
  const founded = readFileSync(configOf('a')[1]!, 'utf8');
  const [add] = /members add \S+ --public-key \w+/.exec((await certify(`b=127.0.0.1:${await freePort()}`)).out)!;
  writeFileSync(configOf('a')[1]!, founded);
  const apis = { a: `127.0.0.1:${await freePort()}`, b: `127.0.0.1:${await freePort()}` };
  const stop = new AbortController();
  const serving = Object.entries(apis).map(([id, api]) =>
    programWith({ interrupted: stop.signal }, host, 'serve', ...configOf(id), '--api-address', api),
  );
  try {
    const added = async () => (await program(host, ...add.split(' '), '--api', apis.a)).out;
    await expect.poll(added, { timeout: 30_000, interval: 500 }).toMatch(/^The members are changed: .*epoch 2/m);
  } finally {
    stop.abort();
    await Promise.all(serving);
  }
  const recover = (...flags: string[]) => program(host, 'recover', ...configOf('a'), '--force-new-cluster', ...flags);

  expect(await recover('--members', 'a,z')).toMatchObject({ err: expect.stringMatching(/HS-1007[^]*"z" is neither/) });
  expect(JSON.parse((await recover('--output', 'json')).out)).toMatchObject({ members: ['a', 'b'], leftOut: [] });
  const together = (await recover('--members', 'a,b')).out;
  expect(together).toMatch(/For each other member \("b"\): .*copy its data directory.*wipe --force.*--join true/);
  expect(together).not.toContain('members add');
  const alone = (await recover('--members', 'a')).out;
  expect(alone).toMatch(/Its members are "a"\.\nIt leaves out .*: "b"\./);
  expect(alone).toMatch(/left out \("b"\): .*wipe --force.*\nThen run hypersync members add/);
  expect(alone).toContain('Keep them stopped until this node runs.');
  expect(alone).not.toContain('other member');
});

it('a mechanism that cannot be recovered is refused under a title that names the recovery', async () => {
  const [host, out] = [hostWith('crdt'), join(folder, 'refused')];
  const nodes = `a=127.0.0.1:${await freePort()}`;
  await programWith({ clock: systemClock }, null, 'certs', '--nodes', nodes, '--mechanism', 'crdt', '--out', out);
  const config = ['--config', join(out, 'a/node.yaml')];
  const stop = new AbortController();
  const stdout = { write: () => stop.abort() };
  await programWith({ interrupted: stop.signal, stdout }, host, 'serve', ...config, '--api-address', '127.0.0.1:0');
  const { err } = await program(host, 'recover', ...config, '--force-new-cluster');
  expect(err).toMatch(/HS-2053.*Migration or recovery is not possible/);
});

it('wipe fails without data, and destroys data keys that have outlived the epochs', async () => {
  const out = join(folder, 'keys left');
  await programWith({ clock: systemClock }, null, 'certs', '--nodes', 'a=127.0.0.1:7000', '--out', out);
  const wipe = () => program(hostWith('raft'), 'wipe', '--force', '--config', join(out, 'a/node.yaml'));
  expect((await wipe()).err).toContain('HS-2050');
  const keyDir = join(out, 'a/data/personal-data');
  mkdirSync(keyDir, { recursive: true });
  writeFileSync(join(keyDir, 'keys'), 'secret');
  expect([(await wipe()).code, readdirSync(keyDir)]).toEqual([0, []]);
});
