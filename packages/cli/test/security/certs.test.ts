import { createPrivateKey, X509Certificate } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadCatalog, offeredMechanism, type NodeConfiguration } from '@hypersync/manifest';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { publicKeyOf } from '@hypersync/server/configuration';
import { fixtureHost } from '../../../runtime/host/test/fixture-host.ts';
import { realMechanism } from '../../../runtime/host/test/real-mechanism.ts';
import { program } from '../program.ts';
import { readNodeConfiguration } from '@hypersync/settings';

const THREE = 'a=10.0.0.1:7000,b=b.cluster.local:7000,c=127.0.0.1:7003';
const catalog = loadCatalog();
let folder = '';
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'hypersync certs '))));
afterEach(() => rmSync(folder, { recursive: true }));

const certs = (nodes: string, ...more: readonly string[]) =>
  program(null, 'certs', '--nodes', nodes, '--out', folder, '--output', 'json', ...more);
const read = (path: string): string => readFileSync(join(folder, path), 'utf8');

function configuration(id: string): NodeConfiguration {
  const path = join(folder, id, 'node.yaml');
  const mechanisms = new Map(catalog.mechanisms.map((one) => [one.id, one.defaults]));
  const file = { path, bytes: readFileSync(path) };
  return readNodeConfiguration({ file, environment: {}, flags: {}, cwd: '/' }, { mechanisms, rules: catalog.rules });
}

it('writes a folder for every node that can be copied to its host as it is', async () => {
  const { code, out } = await certs(THREE);
  expect(code).toBe(0);
  expect(JSON.parse(out)).toMatchObject({ kind: 'certificates', mechanism: 'raft', kept: [] });
  expect(() => checkOutput(JSON.parse(out))).not.toThrow();
  const all = ['a', 'b', 'c'].map(configuration);
  expect(all.map(({ bindAddress }) => bindAddress)).toEqual(['10.0.0.1:7000', '[::]:7000', '127.0.0.1:7003']);
  expect(all[0]?.peers.map(({ id, address }) => [id, address])).toEqual([
    ['b', 'b.cluster.local:7000'],
    ['c', '127.0.0.1:7003'],
  ]);
  for (const { nodeId, tls, signingKey, publicKey } of all) {
    const certificate = new X509Certificate(readFileSync(tls!.certificate));
    expect(certificate.subjectAltName).toContain(`URI:urn:hypersync:node:${nodeId}`);
    expect(certificate.checkIssued(new X509Certificate(readFileSync(tls!.ca)))).toBe(true);
    expect(publicKeyOf(readFileSync(signingKey!, 'utf8'))).toBe(publicKey);
    for (const secret of [tls!.key, signingKey!]) expect(statSync(secret).mode & 0o777).toBe(0o600);
  }
});

it('writes nothing for a mechanism that cannot run on that many nodes', async () => {
  const { code, out, err } = await certs(THREE, '--mechanism', 'pbft');
  expect(code).not.toBe(0);
  expect(out + err).toMatch(/HS-2014[^]*lists 3/);
  expect(readdirSync(folder)).toEqual([]);
});

it.each([
  ['core', ['gossip', 'crdt'], /raft, which is not installed.*--mechanism/],
  ['basic', ['crdt', 'raft'], /^$/],
] as const)('warns only if the default mechanism is not installed: %s with %j', async (tier, ids, note) => {
  const plugins = await Promise.all(ids.map((id) => realMechanism(id)));
  for (const { descriptor } of plugins) {
    mkdirSync(join(folder, 'current/plugins', descriptor.id), { recursive: true });
    writeFileSync(join(folder, 'current/plugins', descriptor.id, 'descriptor.json'), JSON.stringify(descriptor));
  }
  const { manifest } = await fixtureHost(plugins, { tier, support: 'community' });
  const entries = manifest.plugins.map((one) => ({
    ...one,
    profile: offeredMechanism(catalog, one.mechanism.id).profile,
  }));
  writeFileSync(join(folder, 'current/manifest.json'), JSON.stringify({ ...manifest, plugins: entries }));
  const { err } = await program(null, 'certs', '--nodes', THREE, '--out', folder, '--root', folder);
  expect(err).toMatch(note);
  expect(configuration('a').protocol.type).toBe('raft');
});

it('renews certificates and keeps signing keys and configurations', async () => {
  await certs(THREE);
  const before = ['ca.crt', 'ca.key', 'a/signing.key'].map(read);
  const old = read('a/node.crt');
  writeFileSync(join(folder, 'a/node.yaml'), read('a/node.yaml').replace('raft', 'paxos'));
  const { out } = await certs(`${THREE},d=10.0.0.4:7000`);
  expect(JSON.parse(out)).toMatchObject({ kept: ['a/node.yaml', 'b/node.yaml', 'c/node.yaml'] });
  expect(['ca.crt', 'ca.key', 'a/signing.key'].map(read)).toEqual(before);
  expect(read('a/node.crt')).not.toBe(old);
  expect(configuration('a').protocol.type).toBe('paxos');
  // The others are already running, so a later node joins instead of bootstrapping.
  expect(configuration('d')).toMatchObject({ joins: true, peers: [{ id: 'a' }, { id: 'b' }, { id: 'c' }] });
  expect(configuration('a').joins).toBe(false);
});

it('lists the existing members in the configuration of a new node', async () => {
  await certs(THREE, '--mechanism', 'paxos');
  const before = read('a/node.crt');
  const { out } = await program(null, 'certs', '--nodes', 'd=10.0.0.4:7000', '--out', folder);
  expect(configuration('d')).toMatchObject({
    joins: true,
    protocol: { type: 'paxos' },
    peers: [
      { id: 'a', address: '10.0.0.1:7000', publicKey: configuration('a').publicKey },
      { id: 'b', address: 'b.cluster.local:7000' },
      { id: 'c' },
    ],
  });
  expect(read('a/node.crt')).toBe(before);
  expect(out).toContain(`hypersync members add d=10.0.0.4:7000 --public-key ${configuration('d').publicKey}\n`);
});

it('issues client certificates, also later, from the existing CA', async () => {
  await certs(THREE, '--clients', 'shop=write');
  const clients = ['--clients', 'eye=read,ops=admin', '--out', folder, '--output', 'json'];
  const { code, out } = await program(null, 'certs', ...clients);
  expect(code).toBe(0);
  const made = JSON.parse(out) as { readonly clients: readonly string[] };
  expect(() => checkOutput(made)).not.toThrow();
  expect(made).toMatchObject({ mechanism: null, configurations: [], kept: [] });
  expect(made.clients).toEqual(['eye', 'ops'].map((name) => join(folder, 'clients', name)));
  for (const [name, role] of [
    ['shop', 'write'],
    ['eye', 'read'],
    ['ops', 'admin'],
  ] as const) {
    const certificate = new X509Certificate(read(`clients/${name}/client.crt`));
    expect(certificate.subjectAltName).toBe(`URI:urn:hypersync:client:${role}:${name}`);
    expect(certificate.checkIssued(new X509Certificate(read('ca.crt')))).toBe(true);
    expect(certificate.checkPrivateKey(createPrivateKey(read(`clients/${name}/client.key`)))).toBe(true);
    expect(statSync(join(folder, `clients/${name}/client.key`)).mode & 0o777).toBe(0o600);
    // Client usage only, so it cannot act as a server.
    expect(certificate.keyUsage).toEqual(['1.3.6.1.5.5.7.3.2']);
  }
});

it('renews a client with its key, and replaces no certificate that would stay valid unseen', async () => {
  await certs(THREE, '--clients', 'ops=admin');
  const issue = (role: string) => program(null, 'certs', '--clients', `ops=${role}`, '--out', folder);
  const [certificate, key] = [read('clients/ops/client.crt'), read('clients/ops/client.key')];
  expect(await issue('read')).toMatchObject({ code: 64, err: expect.stringContaining('clients revoke --file') });
  expect(read('clients/ops/client.crt')).toBe(certificate);

  expect(await issue('admin')).toMatchObject({ code: 0, out: expect.stringContaining('keeps its key') });
  expect(read('clients/ops/client.crt')).not.toBe(certificate);
  expect(new X509Certificate(read('clients/ops/client.crt')).checkPrivateKey(createPrivateKey(key))).toBe(true);

  rmSync(join(folder, 'clients/ops/client.key'));
  expect(await issue('admin')).toMatchObject({ code: 64 });
  rmSync(join(folder, 'clients/ops'), { recursive: true });
  expect(await issue('read')).toMatchObject({ code: 0 });
});

it.each([
  ['--clients', 'shop=root'],
  ['--clients', '..=read'],
  ['--clients', 'a=read,a=write'],
  ['--clients', 'a=read'],
  [],
])('certs %s %s is refused, and nothing is written', async (...flags) => {
  expect(await program(null, 'certs', ...flags, '--out', folder)).toMatchObject({ code: 64 });
  expect(readdirSync(folder)).toEqual([]);
});

it.each([
  ['a=127.0.0.1', /is not of the form name=host:port/],
  ['A=127.0.0.1:1', /is not of the form name=host:port/],
  ['..=127.0.0.1:1', /is not of the form name=host:port/],
  ['a=x:1,a=y:1', /a duplicate name/],
  ['a=x:1,b=x:1', /a duplicate address/],
])('%s is refused, and nothing is written', async (nodes, message) => {
  const { code, err } = await certs(nodes);
  expect(code).toBe(64);
  expect(err).toMatch(message);
  expect(readdirSync(folder)).toEqual([]);
});

it('adds further DNS names to every node, and refuses a malformed one', async () => {
  for (const name of ['db.example:7100', '10.0.0.300', 'fe80::1%eth0'])
    expect((await certs(THREE, '--dns-names', name)).code, name).toBe(64);
  expect(readdirSync(folder)).toEqual([]);
  await certs(THREE, '--dns-names', 'db.example, *.db.example,fd00::1');
  for (const id of ['a', 'b', 'c']) {
    const certificate = new X509Certificate(read(`${id}/node.crt`));
    expect(certificate.subjectAltName).toContain('DNS:db.example, DNS:*.db.example');
    expect(certificate.checkIP('fd00::1')).toBe('fd00::1');
  }
});
