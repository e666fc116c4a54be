import { createServer, type Server } from 'node:http';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { gunzipSync } from 'node:zlib';
import { fixedClock } from '@hypersync/base';
import { openSuccessors, parseLicenseKeys, verifyLicense } from '@hypersync/entitlement';
import { openRegistry, type Registry } from '@hypersync/registry-client';
import { memoryMetadataStore, openTrustedCatalog, verifyArtifact, type TrustedCatalog } from '@hypersync/trust';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { currentAnchor, publish, publishToNpm } from '../src/index.ts';
import { licenseToken } from '../src/licenses.ts';
import { runCli, runSigning } from './run-cli.ts';
import { NOW, vendorThat, type VendorBox } from './test-vendor.ts';

let vendor: VendorBox;
let server: Server;
let address = '';

/** A minimal npm registry for publishing and installing: versions are merged and are immutable. */
function stockRegistry(): Server {
  const packages = new Map<
    string,
    { versions: Record<string, unknown>; 'dist-tags': Record<string, string>; name: string }
  >();
  const tarballs = new Map<string, Buffer>();
  return createServer((request, response) => {
    void (async () => {
      const path = decodeURIComponent(request.url ?? '/');
      const answer = (status: number, body: unknown): void =>
        void response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
      if (request.method === 'PUT') {
        let text = '';
        for await (const chunk of request) text += String(chunk);
        const body = JSON.parse(text) as {
          name: string;
          versions: Record<string, unknown>;
          'dist-tags': Record<string, string>;
          _attachments: Record<string, { data: string }>;
        };
        const known = packages.get(body.name) ?? { name: body.name, versions: {}, 'dist-tags': {} };
        if (Object.keys(body.versions).some((version) => version in known.versions))
          return answer(409, { error: 'exists' });
        Object.assign(known.versions, body.versions);
        Object.assign(known['dist-tags'], body['dist-tags']);
        packages.set(body.name, known);
        const [version = ''] = Object.keys(body.versions);
        for (const { data } of Object.values(body._attachments))
          tarballs.set(`/${body.name}/-/${body.name.split('/')[1]}-${version}.tgz`, Buffer.from(data, 'base64'));
        return answer(201, {});
      }
      const tarball = tarballs.get(path);
      if (tarball !== undefined) return void response.writeHead(200, { 'content-length': tarball.length }).end(tarball);
      const known = packages.get(path.slice(1));
      answer(known === undefined ? 404 : 200, known ?? { error: 'not found' });
    })();
  });
}

beforeEach(async () => {
  vendor = await vendorThat('published');
  server = stockRegistry().listen(0, '127.0.0.1');
  await once(server, 'listening');
  address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
});
afterEach(() => {
  server.close();
  vendor.remove();
});

/** Plain ustar, which is all that the publisher writes. */
async function unpack(tarball: Uint8Array): Promise<ReadonlyMap<string, Uint8Array>> {
  const [raw, files] = [gunzipSync(tarball), new Map<string, Uint8Array>()];
  const text = (at: number, length: number): string => raw.toString('latin1', at, at + length).replace(/\0.*$/s, '');
  for (let at = 0; raw[at] !== 0;) {
    const size = Number.parseInt(text(at + 124, 12), 8);
    const prefix = text(at + 345, 155);
    files.set(`${prefix === '' ? '' : `${prefix}/`}${text(at, 100)}`, raw.subarray(at + 512, at + 512 + size));
    at += 512 + Math.ceil(size / 512) * 512;
  }
  return files;
}

function catalogOf(registry: Registry): Promise<TrustedCatalog> {
  const source = { fetch: (path: string, maxBytes: number) => registry.metadata(path, maxBytes) };
  return openTrustedCatalog({
    anchor: currentAnchor(vendor.workspace),
    source,
    store: memoryMetadataStore(),
    clock: fixedClock(NOW),
  });
}

async function installable(registry: Registry): Promise<readonly string[]> {
  const catalog = await catalogOf(registry);
  const { manifest } = await catalog.tierManifest('core');
  const names: string[] = [];
  for (const entry of [manifest.runtime, ...manifest.plugins]) {
    const wanted = { name: entry.name, version: entry.version };
    const tarball = await registry.tarball({ ...wanted, ...entry.tarball });
    const bundle = await registry.bundle({ ...wanted, size: entry.bundle.size });
    verifyArtifact(
      { entry, tarball, bundle },
      { policy: catalog.policy, evidence: manifest.evidence, revocations: catalog.revocations },
    );
    names.push(`${entry.name}@${entry.version}`);
  }
  return names;
}

const open = () => openRegistry({ address, token: null, kind: 'npm', partials: null }, unpack);

it('publishes to a standard npm registry, from which a customer verifies the whole tier', async () => {
  const first = await publishToNpm(vendor.workspace, { address, token: null });
  expect(first.published).toHaveLength(7);
  expect(first.published.at(-1)).toBe('@hypersync/metadata@1.1.0');
  const registry = await open();
  expect(await installable(registry)).toContain('@hypersync/mechanism-gossip@1.0.0');
  await registry.close();
  expect(await publishToNpm(vendor.workspace, { address, token: null })).toMatchObject({
    published: [],
    existing: { length: 7 },
  });
});

it('carries the successors of licenses', async () => {
  await runSigning(vendor, 'license', 'issue', '--customer', 'Globex', '--tier', 'PRO', '--serial', 'L-1');
  await runSigning(vendor, 'license', 'renew', 'L-1', '--serial', 'L-2');
  await publishToNpm(vendor.workspace, { address, token: null, tier: 'core' });
  const registry = await open();
  const { licenseKeys, successors } = await catalogOf(registry);
  const [token, keys] = [licenseToken(vendor.workspace, 'L-1'), parseLicenseKeys(licenseKeys, 'keys')];
  const held = { token, license: await verifyLicense(token, keys) };
  expect(await openSuccessors(held, keys, successors.entriesNear)).toMatchObject([{ license: { serial: 'L-2' } }]);
  await registry.close();
});

it('publishes the next release to the same registry', async () => {
  await publishToNpm(vendor.workspace, { address, token: null });
  await vendor.build('1.1.0', ['gossip']);
  await publish(vendor.workspace, vendor.passphrase);
  const { published } = await publishToNpm(vendor.workspace, { address, token: null });
  expect(published).toEqual(['@hypersync/mechanism-gossip@1.1.0', '@hypersync/metadata@2.2.0']);
  const registry = await open();
  expect(await installable(registry)).toContain('@hypersync/mechanism-gossip@1.1.0');
  await registry.close();
});

it('mirrors evidence.json and the additional bundles', async () => {
  await publishToNpm(vendor.workspace, { address, token: null });
  const tar = gunzipSync(await (await fetch(`${address}/@hypersync/metadata/-/metadata-1.1.0.tgz`)).arrayBuffer());
  expect(tar.includes('package/tuf/targets/evidence.json')).toBe(true);
  expect(tar.includes('package/bundles/mechanism-gossip-1.0.0.ml-dsa.sigstore.json')).toBe(true);
});

describe('for one tier', () => {
  const mirror = (...flags: string[]) => runCli(vendor, ['publish', '--to-npm', address, '--output', 'json', ...flags]);
  const HIGHER = /paxos|pbft|tendermint|hotstuff|proof-of-stake|riemannian|geometric/;
  beforeEach(async () => {
    vendor.remove();
    vendor = await vendorThat('published every tier');
  });

  it('sends its older releases and its channels, and nothing of a higher tier, a quarantine or a candidate', async () => {
    for (const [version, ...flags] of [
      ['1.1.0'],
      ['1.2.0'],
      ['2.0.0-rc.1', '--channel', 'beta'],
      ['3.0.0', '--stage', 'candidate'],
    ]) {
      await vendor.build(version, ['raft', 'paxos']);
      expect(await runSigning(vendor, 'publish', ...flags)).toMatchObject({ code: 0 });
    }
    expect(await runSigning(vendor, 'yank', 'raft@1.1.0', '--level', 'quarantine', '--reason', 'Bad.')).toMatchObject({
      code: 0,
    });
    const { published } = (await mirror('--tier', 'Basic')).json() as unknown as { published: string[] };
    const rafts = published.filter((id) => id.includes('raft')).map((id) => id.split('@').at(-1));
    expect(rafts).toEqual(['1.0.0', '1.2.0', '2.0.0-rc.1']);
    expect(published.join()).not.toMatch(HIGHER);
    const packument: unknown = await (await fetch(`${address}/@hypersync/mechanism-raft`)).json();
    expect(packument).toMatchObject({ 'dist-tags': { latest: '1.2.0', candidate: '2.0.0-rc.1' } });

    const version = published.at(-1)?.split('@').at(-1);
    const tarball = await fetch(`${address}/@hypersync/metadata/-/metadata-${version}.tgz`);
    const files = [...(await unpack(await tarball.bytes()))];
    const naming = files.filter(([path, bytes]) => HIGHER.test(path + Buffer.from(bytes).toString()));
    // The signed list of who may sign which package is one file for all tiers.
    expect(naming.map(([path]) => path)).toEqual(['package/tuf/targets/policy.json']);
    const registry = await open();
    expect(await installable(registry)).toContain('@hypersync/mechanism-gossip@1.0.0');
    await registry.close();
  });

  it('needs a tier, widens a registry only with consent, and never narrows it', async () => {
    expect(await mirror()).toMatchObject({ code: 64 });
    expect(await mirror('--tier', 'basic')).toMatchObject({ code: 0 });
    for (const flags of [
      ['--tier', 'all'],
      ['--tier', 'core', '--widen'],
      ['--tier', 'pro'],
    ])
      expect((await mirror(...flags)).json()).toMatchObject({
        error: { hint: expect.stringContaining('--tier basic') },
      });
    expect((await fetch(`${address}/@hypersync/mechanism-paxos`)).status).toBe(404);
    const published = expect.arrayContaining(['@hypersync/mechanism-paxos@1.0.0', '@hypersync/metadata@1.1.3']);
    expect((await mirror('--tier', 'pro', '--widen')).json()).toMatchObject({ tier: 'pro', published });
  });

  it('needs --to-npm', async () => {
    expect(await runSigning(vendor, 'publish', '--tier', 'pro')).toMatchObject({ code: 64 });
  });
});
