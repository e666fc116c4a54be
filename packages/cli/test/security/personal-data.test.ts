// @module-tag slow
import { generateKeyPairSync } from 'node:crypto';
import { copyFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fixedClock } from '@hypersync/base';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { freePort } from '@hypersync/network';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { openPersonalData } from '@hypersync/server/personal-data';
import { startRunning } from '../../../runtime/api/test/running.ts';
import { publicKeyOf } from '../../../runtime/host/src/driver/key-ring.ts';
import { startNodes } from '../../../runtime/host/test/running-nodes.ts';
import type { Environment } from '../../src/environment.ts';
import { serveNode } from '../../src/library/host.ts';
import { programWith } from '../program.ts';
import { quickScrypt } from './quick-scrypt.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync personal '));
beforeAll(quickScrypt);
afterAll(() => rmSync(folder, { recursive: true }));
writeFileSync(join(folder, 'passphrase'), 'correct horse battery staple\n');

/** Starts a cluster whose members run personal data once `enable` is called for them. */
async function cluster(options: Parameters<typeof startRunning>[0]) {
  const running = await startRunning(options);
  const opened = new AsyncDisposableStack();
  opened.use(running);
  onTestFinished(() => opened.disposeAsync());
  const { host, nodes, apis } = running;
  const clients = await serveNode(nodes[0]!, { host, credentials: null, clientAddress: '127.0.0.1:0' });
  opened.defer(() => clients.close());
  const directories: string[] = [];
  const enable = async (i: number) => {
    directories[i] = mkdtempSync(join(folder, 'keys-'));
    const service = await openPersonalData(nodes[i]!, { directory: directories[i] });
    opened.defer(() => service.close());
    apis[i]!.attachPersonalData?.(service);
    await service.maintain();
    return service;
  };
  const run = (line: string, changes: Partial<Environment> = {}) => {
    const target = line.startsWith('snapshot restore') ? ['--clients', clients.clientAddress!] : [];
    return programWith({ cwd: folder, ...changes }, null, ...line.split(' '), '--api', apis[0]!.address, ...target);
  };
  const json = async (line: string, exit = 0) => {
    const { code, out, err } = await run(`${line} --output json`);
    expect(code, err).toBe(exit);
    checkOutput(JSON.parse(out));
    return JSON.parse(out);
  };
  const metrics = async () => (await fetch(`${apis[0]!.address}/metrics`)).text();
  return { host, nodes, directories, enable, run, json, metrics, clientAddress: clients.clientAddress! };
}

it('brings personal data back in a new cluster, without the subjects whose erasure reached the backup', async () => {
  const [old, fresh] = await Promise.all([cluster({ nodes: 1 }), cluster({ nodes: 1 })]);
  const backup = 'personal-data keys save keys.backup --passphrase-file passphrase';
  const restore = 'personal-data keys restore keys.backup --passphrase-file passphrase';
  await old.enable(0);
  for (const subject of ['alice', 'bob']) await old.json(`personal-data put ${subject} billing address Quay-12`);
  expect(await old.run('snapshot save values.backup')).toMatchObject({
    code: 78,
    err: expect.stringContaining('HS-2948'),
  });
  expect((await old.run('snapshot save -')).code).toBe(78);
  const { id } = (await old.json(backup)).backup;
  await old.json('snapshot save values.backup');
  expect((await old.run('snapshot save keys.backup')).err).toContain('is a backup of the data keys');
  expect(statSync(join(folder, 'keys.backup')).mode & 0o777).toBe(0o600);
  expect(readFileSync(join(folder, 'keys.backup')).includes('billing')).toBe(false);
  expect(await old.json('personal-data erase bob --yes', 75)).toMatchObject({ backups: [{ id, pendingErasures: 1 }] });
  await expect.poll(old.metrics).toContain('hypersync_personal_key_backups_outdated 1');
  expect(await old.json(backup)).toMatchObject({ backup: { liveKeys: 1 }, backups: [{ id, pendingErasures: 0 }] });
  expect((await old.run('personal-data erase bob --yes')).code).toBe(66);

  const withoutApi = ['snapshot', 'restore', 'values.backup', '--clients', fresh.clientAddress];
  expect((await programWith({ cwd: folder }, null, ...withoutApi)).err).toContain('Pass --api beside --clients');
  expect(await fresh.run('snapshot restore values.backup')).toMatchObject({
    code: 65,
    err: expect.stringContaining('cannot read 2 personal values'),
  });
  expect((await fresh.run('personal-data export alice')).err).toMatch(/HS-2660.*without their data keys: 2/s);
  expect(await fresh.metrics()).toContain('hypersync_personal_values_missing_key 2');
  await fresh.enable(0);
  expect((await fresh.run('personal-data status')).out).toContain('It is unknown whether it holds a destroyed key');
  expect((await fresh.json('personal-data status')).keys.backups).toMatchObject([{ pendingErasures: null }]);
  expect((await fresh.run('status')).out).toContain('cannot read 2 personal values');
  expect((await fresh.run('personal-data export alice')).err).toContain('HS-2666');
  expect((await fresh.run(backup)).err).toContain('holds data keys that this cluster does not have');
  expect(readdirSync(folder).filter((name) => name.includes('keys.backup'))).toEqual(['keys.backup']);

  const later = { clock: fixedClock(Date.parse('2030-01-31T00:00:00Z')) };
  expect((await fresh.run(restore, later)).err).toMatch(/HS-2668.*expired/s);
  const wrong = { env: { HYPERSYNC_KEY_BACKUP_PASSPHRASE: 'another passphrase' } };
  expect((await fresh.run('personal-data keys restore keys.backup', wrong)).err).toContain('another passphrase, or');
  expect((await old.run('snapshot save expired.backup', later)).code).toBe(78);
  writeFileSync(join(folder, 'cut.backup'), readFileSync(join(folder, 'keys.backup')).subarray(0, -20));
  expect((await fresh.run(restore.replace('keys.backup', 'cut.backup'))).err).toContain('is incomplete');
  expect((await fresh.run(backup.replace('keys.backup', 'values.backup'))).err).toContain('not a backup of data keys');
  expect((await fresh.json('personal-data status')).keys).toMatchObject({ liveKeys: 0, missingValues: 2 });

  expect(await fresh.json(restore)).toMatchObject({ restoredKeys: { restored: 1 }, missingValues: 0 });
  expect((await fresh.json('personal-data export alice')).values).toMatchObject([{ value: 'Quay-12' }]);
  expect((await fresh.json('personal-data export bob')).values).toEqual([]);
  copyFileSync(join(folder, 'keys.backup'), join(folder, 'copy'));
  await fresh.json('personal-data put dave billing address Dock-1');
  await fresh.json('personal-data erase dave --yes', 75);
  const copy = (await fresh.json(restore.replace('keys.backup', 'copy'))).backup.id;
  const { backups } = await fresh.json(backup.replace('keys.backup', 'copy'));
  expect(backups).toHaveLength(2);
  expect(backups).toContainEqual(expect.objectContaining({ id, pendingErasures: 1 }));
  expect(backups).toContainEqual(expect.objectContaining({ id: copy, pendingErasures: 0 }));
  await fresh.json(`personal-data keys forget ${copy}`);
  expect(await fresh.json(`personal-data keys forget ${id}`)).toMatchObject({ deleted: true });

  await old.json('personal-data put carol billing address Pier-3');
  await old.json('snapshot save later.backup');
  expect(await fresh.json('snapshot restore later.backup --exact', 65)).toMatchObject({ missingValues: 1 });
  const partial = await fresh.run('personal-data export alice');
  expect([partial.code, JSON.parse(partial.out)]).toMatchObject([65, { values: [{}], missingValues: 1 }]);
  expect((await fresh.run(restore)).code).toBe(65);
  expect((await fresh.run(`personal-data keys forget ${copy}`)).code).toBe(65);
  expect(await fresh.json('personal-data keys discard-missing --yes')).toMatchObject({ discardedValues: 1 });
  expect((await fresh.json('personal-data export carol')).values).toEqual([]);
});

it.each([' --exact', ''])('snapshot restore%s keeps the record of the key backups', async (mode) => {
  const { enable, run, json } = await cluster({ nodes: 1 });
  const backUp = async (name: string) =>
    (await json(`personal-data keys save ${name}${mode.length} --passphrase-file passphrase`)).backup;
  await enable(0);
  for (const subject of ['alice', 'bob']) await json(`personal-data put ${subject} billing address Quay-12`);
  await backUp('renewed');
  await json('snapshot save record.backup --force');
  await json('personal-data erase bob --yes', 75);
  const files = [await backUp('renewed'), await backUp('newer')];
  expect(await run(`snapshot restore record.backup${mode}`)).toMatchObject({ code: 0, err: '' });
  const { backups } = await json('personal-data erase alice --yes', 75);
  expect(backups).toHaveLength(2);
  for (const { id } of files) expect(backups).toContainEqual(expect.objectContaining({ id, pendingErasures: 1 }));
});

it.each(['nodir/k', 'passphrase/k'])('keys save %s says that the directory is missing', async (path) => {
  const { enable, run } = await cluster({ nodes: 1 });
  await enable(0);
  const { err } = await run(`personal-data keys save ${path} --passphrase-file passphrase`);
  expect(err).toMatch(/HS-1009.*Create the directory/s);
});

it('answers that the node is stopping, and not that keys are missing, once the service has closed', async () => {
  const { enable, run, json } = await cluster({ nodes: 1 });
  const service = await enable(0);
  await json('personal-data put alice billing address Quay-12');
  await service.close();
  expect((await run('personal-data export alice')).err).toMatch(/HS-2020.*is stopping/s);
});

it('refuses the changes that would lose the data keys, also if the members that stay do not run the service', async () => {
  const { nodes, directories, enable, run, json } = await cluster({ mechanisms: ['raft', 'gossip'] });
  const services = [await enable(0), await enable(1), await enable(2)];
  for (const service of services) await service.maintain();
  await json('personal-data put alice billing address Quay-12');
  expect((await run('migrate start --to gossip --allow-weaker')).err).toContain('The cluster holds personal data');

  await json('personal-data put bob billing address Pier-3');
  await services[2]!.close();
  expect((await run('personal-data erase bob --yes')).code).toBe(83);
  await services[1]!.close();
  expect((await run('members remove n1')).err).toMatch(/data keys of personal data without a majority.*n2, n3/);
  const blank = await enable(1);
  await nodes[2]!.stop({ drainMs: 0 });
  await expect.poll(() => nodes[0]!.peers.find(({ id }) => id === 'n3')?.suspected).toBe(true);
  expect((await run('members remove n3')).err).toMatch(/HS-2055.*data keys of personal data/s);
  expect((await run('members remove n3 --allow-weaker')).err).toMatch(/"n3".*run hypersync wipe/);
  // The new key file of n2 is complete only once that node has left the epoch in which it also needed n3.
  await expect.poll(() => nodes[1]!.epoch.members).toHaveLength(2);
  await blank.maintain();
  await json('personal-data put carol billing address Dock-1');
  expect((await run('personal-data erase carol --yes')).out).toContain('Former members were not asked: "n3"');
  await json('members remove n1');
  const removed = /HS-2\d+.*no longer a member.*holds no data key/s;
  await expect.poll(async () => (await run('personal-data status')).err).toMatch(removed);
  expect(readFileSync(join(directories[0]!, 'keys')).includes('billing')).toBe(false);
  await expect.poll(() => services[0]!.status.unsynchronized).toBeNull();
  const { data } = nodes[1]!.personalData.service as (typeof services)[number];
  expect(await data.list({ subject: 'alice' })).toMatchObject({ values: [{ name: 'address' }] });
});

it('status warns that it cannot list the key backups under a mechanism without total order', async () => {
  const { nodes, enable, run, json } = await cluster({ mechanisms: ['raft', 'crdt'] });
  for (const i of nodes.keys()) await enable(i);
  await json('migrate start --to crdt --allow-weaker');
  expect((await run('personal-data status')).out).toContain('cannot list the key backups');
});

it('waits for a new member to copy the keys when the old one is removed at once', async () => {
  const [first, second] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
  const { host, nodes, enable, json } = await cluster({ nodes: 1, node: () => ({ bindAddress: first }) });
  await enable(0);
  await json('personal-data put alice billing address Quay-12');
  const { privateKey } = generateKeyPairSync('ed25519');
  const signingKey = privateKey.export({ type: 'pkcs8', format: 'pem' });
  const peers = [{ id: 'n1', address: first, publicKey: nodes[0]!.epoch.members[0]!.publicKey }];
  const newcomer = { nodeId: 'n2', bindAddress: second, joins: true, peers, signingKey };
  const joining = startNodes({ host, mechanism: 'raft', nodes: 1, each: () => newcomer });
  await json(`members add n2=${second} --public-key ${publicKeyOf(privateKey)}`);
  await using added = await joining;
  const service = await openPersonalData(added.nodes[0]!, { directory: mkdtempSync(join(folder, 'keys-')) });
  await using opened = new AsyncDisposableStack();
  opened.defer(() => service.close());
  await json('members remove n1');
  await added.nodes[0]!.until(() => added.nodes[0]!.epoch.members.length === 1, 20_000);
  expect(await service.data.list({ subject: 'alice' })).toMatchObject({ values: [{ name: 'address' }] });
});
