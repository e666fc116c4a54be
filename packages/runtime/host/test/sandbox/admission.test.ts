import { generateKeyPairSync, sign } from 'node:crypto';
import { toUtf8 } from '@hypersync/base';
import { issueLicense } from '@hypersync/entitlement';
import { INTERFACE_VERSION } from '@hypersync/interface';
import { freePort } from '@hypersync/network';
import { describe, expect, it } from 'vitest';
import { admitPlugin, hostRange } from '../../src/plugins/admission.ts';
import { openHost } from '../../src/plugins/host.ts';
import { startCluster } from '../../src/embedded/start-cluster.ts';
import { SEQUENCER, verifiedPlugin, type PluginFixture } from '../fixture-host.ts';
import { bundledMechanism, sandboxedHost } from '../sandboxed-host.ts';
import { startNodes } from '../running-nodes.ts';
import { SEQUENCER_DESCRIPTOR, sequencerSource } from '../sequencer.ts';

const newerMinor = (): string => INTERFACE_VERSION.replace(/\.(\d+)\./, (_, minor) => `.${Number(minor) + 1}.`);

const admit = (made: Partial<PluginFixture>, range = '^1.0.0') =>
  admitPlugin(verifiedPlugin({ ...SEQUENCER, ...made }), range);

describe('checks before any plugin code runs', () => {
  it('admits a plugin whose manifest entry, descriptor and files are consistent', () => {
    expect(admit({})).toMatchObject({ id: 'sequencer', descriptor: { guarantee: 'total-order' } });
  });

  it.each([
    ['a module', { swap: new Map([['plugin.mjs', toUtf8('export default {}')]]) }],
    ['a descriptor', { swap: new Map([['descriptor.json', toUtf8('{}')]]) }],
  ])('rejects %s that differs from the signed bytes: HS-2003', (_, made) => {
    expect(() => admit(made)).toThrow(expect.objectContaining({ code: 'HS-2003', exitCode: 80 }));
  });

  it('rejects a module that the manifest does not list: HS-2003', () => {
    const edit: PluginFixture['edit'] = (entry) => ({ ...entry, files: [] });
    expect(() => admit({ edit })).toThrow(expect.objectContaining({ code: 'HS-2003' }));
  });

  it.each([
    ['a newer minor than this host has', newerMinor(), '^1.0.0'],
    ['of another major version', '2.0.0', '>=1.0.0'],
    ['outside the range of the runtime', '1.0.0', '^2.0.0'],
    ['malformed', 'latest', '^1.0.0'],
  ])('rejects an interface version that is %s: HS-2004', (_, interfaceVersion, range) => {
    const edit: PluginFixture['edit'] = (entry) => ({ ...entry, interfaceVersion });
    expect(() => admit({ edit }, range)).toThrow(expect.objectContaining({ code: 'HS-2004' }));
  });

  it.each([0, 2.5, '3', null])('rejects %j as the newest feature version: HS-2005', (maxFeatureVersion) => {
    const descriptor = {
      ...SEQUENCER_DESCRIPTOR,
      capabilities: { ...SEQUENCER_DESCRIPTOR.capabilities, maxFeatureVersion },
    };
    expect(() => admit({ descriptor })).toThrow(expect.objectContaining({ code: 'HS-2005' }));
  });

  it('accepts its own and earlier minor versions, with any patch version', () => {
    expect(hostRange('1.4.2')).toBe('>=1.0.0 <1.5.0');
  });

  it.each(['id', 'version', 'guarantee', 'operations', 'reads', 'timing', 'authentication', 'faults', 'capabilities'])(
    'rejects a descriptor without %s: HS-2005',
    (field) => {
      const { [field as 'id']: _, ...rest } = SEQUENCER_DESCRIPTOR;
      const made = { ...rest, id: 'sequencer', version: '1.0.0', guarantee: 'total-order', [field]: 7 };
      const edit: PluginFixture['edit'] = (entry) => ({
        ...entry,
        name: '@hypersync/mechanism-sequencer',
        version: '1.0.0',
        mechanism: { ...entry.mechanism, id: 'sequencer', guarantee: 'total-order' },
      });
      expect(() => admit({ descriptor: made, edit })).toThrow(expect.objectContaining({ code: 'HS-2005' }));
    },
  );

  it.each([
    ['id', { mechanism: { id: 'raft' } }],
    ['version', { version: '1.0.1' }],
    ['guarantee', { mechanism: { guarantee: 'register' } }],
  ])('rejects a descriptor whose %s differs from the manifest: HS-2006', (_, change) => {
    const edit: PluginFixture['edit'] = (entry) => ({
      ...entry,
      ...('version' in change ? change : {}),
      mechanism: { ...entry.mechanism, ...('mechanism' in change ? (change.mechanism as object) : {}) },
    });
    expect(() => admit({ edit })).toThrow(expect.objectContaining({ code: 'HS-2006', exitCode: 80 }));
  });

  it('rejects a descriptor whose interface version differs from the manifest: HS-2006', () => {
    const edit: PluginFixture['edit'] = (entry) => ({ ...entry, interfaceVersion: '1.0.1' });
    expect(() => admit({ edit })).toThrow(expect.objectContaining({ code: 'HS-2006' }));
  });

  it('rejects a runtime without a trust anchor: HS-2001', async () => {
    await expect(openHost({ root: '/nowhere', anchor: null })).rejects.toMatchObject({ code: 'HS-2001', exitCode: 80 });
  });
});

describe('checks when the module is evaluated', () => {
  it('rejects a module whose descriptor differs from the signed one: HS-2007', async () => {
    const source = sequencerSource((text) => text.replace('"reads":["sequential"]', '"reads":["linearizable"]'));
    const host = await sandboxedHost([{ ...SEQUENCER, source }]);
    await expect(startCluster({ host, mechanism: 'sequencer', nodes: 1 })).rejects.toMatchObject({
      code: 'HS-2007',
      exitCode: 80,
    });
  });

  it('rejects a module that imports another: HS-2008', async () => {
    const host = await sandboxedHost([{ ...SEQUENCER, source: 'import "node:fs"; export default {};' }]);
    await expect(startCluster({ host, mechanism: 'sequencer', nodes: 3 })).rejects.toMatchObject({
      code: 'HS-2008',
      exitCode: 80,
    });
  });
});

describe('limits on cluster size', () => {
  const keys = generateKeyPairSync('ed25519');
  const licensed = async (terms: { nodes?: number; tier?: string; expires?: number }) => {
    const signer = { kid: 'k1', sign: async (message: Uint8Array) => sign(null, message, keys.privateKey) };
    const token = await issueLicense(
      {
        vendor: 'vendor',
        customer: 'customer',
        serial: 's-1',
        tier: terms.tier ?? 'pro',
        nodes: terms.nodes ?? 0,
        issuedAt: Date.UTC(2025, 0, 1),
        notBefore: Date.UTC(2025, 0, 1),
        expires: terms.expires ?? Date.UTC(2099, 0, 1),
        graceDays: 30,
        sequence: 1,
        floor: 0,
      },
      signer,
    );
    const { x } = keys.publicKey.export({ format: 'jwk' });
    const set = { schemaVersion: 1, kind: 'license-keys', vendor: 'vendor', revokedSerials: [] };
    const body = { ...set, keys: [{ kid: 'k1', kty: 'OKP', crv: 'Ed25519', x }] };
    return { token, keys: toUtf8(JSON.stringify(body)) };
  };
  const evidence = { bundle: true, provenance: true, license: true } as const;
  const pro = { tier: 'pro', maxNodes: 24, evidence } as const;
  const start = async (nodes: number, host: ReturnType<typeof sandboxedHost>) => {
    const cluster = await startCluster({ host: await host, mechanism: 'sequencer', nodes, workers: 'shared' });
    await cluster.stop({ drainMs: 0 });
    return 'started';
  };

  it('enforces the limit of the tier, and names the tier that lifts it', async () => {
    await expect(start(9, sandboxedHost())).rejects.toMatchObject({
      code: 'HS-2013',
      exitCode: 77,
      message: expect.stringMatching(/9 nodes exceeds the limit of 8 for the CORE tier/),
      hint: expect.stringMatching(/Basic/),
    });
    await expect(start(8, sandboxedHost())).resolves.toBe('started');
  });

  it('enforces the limit of the license', async () => {
    const license = await licensed({ nodes: 3 });
    await expect(start(4, sandboxedHost([SEQUENCER], pro, license))).rejects.toMatchObject({
      code: 'HS-2013',
      details: { limit: 3, by: 'license' },
    });
    await expect(start(3, sandboxedHost([SEQUENCER], pro, license))).resolves.toBe('started');
  });

  it('starts a cluster under an expired license', async () => {
    const license = await licensed({ expires: Date.UTC(2025, 0, 2) });
    await expect(start(3, sandboxedHost([SEQUENCER], pro, license))).resolves.toBe('started');
  });

  it.each([
    ['an expired license', { expires: Date.UTC(2025, 0, 2) }, 'HS-1303'],
    ['a license for fewer nodes', { nodes: 1 }, 'HS-2013'],
  ])('with %s a running cluster may migrate, but not grow', async (_, terms, code) => {
    const raft = await bundledMechanism('raft');
    const host = await sandboxedHost([raft], pro, await licensed(terms));
    const [first, second] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`];
    const alone = { mechanism: 'raft', nodes: 1 };
    await using running = await startNodes({ ...alone, host, each: () => ({ bindAddress: first }) });
    const { migration, epoch } = running.nodes[0]!;
    expect(await migration.plan({ mechanism: 'raft' })).toMatchObject({ problem: null });
    const newcomer = { nodeId: 'n2', bindAddress: second, joins: true, peers: [{ id: 'n1', address: first }] };
    const members = [...epoch.members, { id: 'n2', address: second, weight: 1, publicKey: '' }];
    const joining = startNodes({ ...alone, host: await sandboxedHost([raft]), each: () => newcomer });
    const growth = migration.start({ mechanism: 'raft', members });
    await expect(growth).rejects.toThrow(`Node "n1" reports ${code}`);
    await (await joining)[Symbol.asyncDispose]();
  });

  it.each([
    ['no license', { token: null, keys: new Uint8Array() }, 'HS-2016'],
    ['a forged license', { forged: true }, /^HS-13/],
    ['a license for a smaller tier', { tier: 'basic' }, 'HS-2016'],
  ])('with %s no cluster forms, but diagnosis works', async (_, terms, code) => {
    const made = 'token' in terms ? terms : await licensed('tier' in terms ? terms : {});
    const broken = 'forged' in terms ? { ...made, token: `${made.token?.slice(0, -4)}AAAA` } : made;
    const host = await sandboxedHost([SEQUENCER], pro, broken);
    const forming = startCluster({ host, mechanism: 'sequencer', nodes: 1 });
    await expect(forming).rejects.toMatchObject({
      code: typeof code === 'string' ? code : expect.stringMatching(code),
    });
    const cluster = await startCluster({ host, mechanism: 'sequencer', nodes: 1, purpose: 'diagnosis' });
    await cluster.stop({ drainMs: 0 });
  });

  it.each([2, 6, 0, 1.5])('enforces the size range of the mechanism: rejects %s nodes for 3 to 5', async (nodes) => {
    const host = await sandboxedHost([{ ...SEQUENCER, minNodes: 3, maxNodes: 5 }]);
    await expect(startCluster({ host, mechanism: 'sequencer', nodes })).rejects.toMatchObject({ code: 'HS-2014' });
  });
});
