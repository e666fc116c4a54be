import { HyperSyncError } from '@hypersync/base';
import { createFakeVendor, type FakeVendor } from '@hypersync/testkit';
import { beforeEach, describe, expect, it } from 'vitest';
import { Host, ROOT, writeSecret } from './fixture.ts';

let vendor: FakeVendor;
let host: Host;

beforeEach(async () => {
  vendor = await createFakeVendor();
  host = new Host(vendor);
});

/** A license file on the host. */
async function license(...[tier, terms]: Parameters<FakeVendor['license']>): Promise<string> {
  return writeSecret(await vendor.license(tier, terms));
}

const nothingOnDisk = (): void => expect(host.disk.stat(ROOT)).toBeNull();

describe('an installation on a new host', () => {
  it('installs, verifies and self-tests CORE without a license', async () => {
    const run = await host.json('--tier', 'core');
    expect(run).toMatchObject({ code: 0, json: { kind: 'apply', changed: true, generation: 1, tier: 'core' } });
    expect(run.json.changes.map((change: { id: string; action: string }) => `${change.action} ${change.id}`)).toEqual([
      'add runtime',
      'add crdt',
      'add gossip',
    ]);
    expect(host.current).toBe('generations/1');
    const verify = await host.json('verify');
    expect(verify.json.plugins.map((plugin: { id: string }) => plugin.id)).toEqual(['crdt', 'gossip']);
    expect(verify.json.plugins[0].evidence).toMatchObject({ keys: ['plugins-1'] });
    expect(verify.json.manifest).toMatchObject({ release: 1, role: 'tier-core', roleVersion: 1 });
    expect((await host.json('validate')).code).toBe(0);
  });

  it('installs PRO with a PRO license, and saves the license', async () => {
    const run = await host.json('--tier', 'PRO', '--license', await license('pro'));
    expect(run).toMatchObject({ code: 0, json: { tier: 'pro' } });
    expect(run.json.changes).toHaveLength(5);
    expect(host.disk.stat(`${ROOT}/license/license.jwt`)?.mode).toBe(0o600);
    await vendor.addPlugin('raft', '1.1.0');
    vendor.publish();
    expect(await host.json('upgrade')).toMatchObject({ code: 0, json: { generation: 2, previous: 1 } });
  });

  it('reports an error that affects all artifacts once, immediately', async () => {
    let asked = 0;
    const honest = host.registry;
    host.registry = (options) => ({
      ...honest(options),
      bundle: async ({ name }) => {
        asked++;
        throw new HyperSyncError(asked === 1 ? 'HS-1401' : 'HS-1413', `bundle of ${name}`);
      },
    });
    const run = await host.json('--tier', 'PRO', '--license', await license('pro'));
    expect(run).toMatchObject({
      code: 69,
      json: { error: { code: 'HS-1401', message: expect.stringMatching(/^bundle of .*$/) } },
    });
  });

  it('writes nothing after it has failed, even if downloads still arrive', async () => {
    let arrive = (): void => {};
    const later = new Promise<void>((resolve) => (arrive = resolve));
    const honest = host.registry;
    host.registry = (options) => {
      const registry = honest(options);
      return {
        ...registry,
        bundle: async (wanted) => {
          if (wanted.name.endsWith('crdt')) throw new HyperSyncError('HS-1401', 'the network is gone');
          return registry.bundle(wanted);
        },
        tarball: async (...asked) => {
          await later;
          return registry.tarball(...asked);
        },
      };
    };
    expect((await host.json('--tier', 'core')).code).toBe(69);
    const written = host.disk.readDirectory(`${ROOT}/store`);
    arrive();
    for (let turn = 0; turn < 5; turn++) await new Promise((resolve) => setImmediate(resolve));
    expect(host.disk.readDirectory(`${ROOT}/store`)).toEqual(written);
    expect(written).toEqual([]);
  });

  it('sends the license only where it is needed', async () => {
    const shown: string[] = [];
    const honest = host.registry;
    host.registry = (options) => {
      const registry = honest(options);
      const metadata: typeof registry.metadata = (path, maxBytes) => {
        if (options.token !== null) shown.push(path);
        return registry.metadata(path, maxBytes);
      };
      return { ...registry, metadata };
    };
    await host.run('--tier', 'PRO', '--license', await license('pro'));
    expect(host.opened.map(({ token }) => token !== null)).toEqual([false, true]);
    expect(shown.filter((path) => !path.startsWith('targets/pro/'))).toEqual([]);
    expect(shown).toHaveLength(1);
    host.opened.length = 0;
    await host.run('--tier', 'core', '--yes');
    expect(host.opened.map(({ token }) => token)).toEqual([null, null]);
  });
});

describe('the license is checked first', () => {
  it('no license: exit 77 without a request, and nothing on disk', async () => {
    const run = await host.json('--tier', 'pro');
    expect(run).toMatchObject({ code: 77, json: { error: { code: 'HS-1301', details: { covers: ['CORE'] } } } });
    expect(vendor.requests).toEqual([]);
    nothingOnDisk();
  });

  it('a license for a lower tier: exit 77 names the tiers that it covers', async () => {
    const run = await host.run('--tier', 'pro', '--license', await license('basic'));
    expect(run.code).toBe(77);
    expect(run.stderr).toContain('CORE, Basic');
    expect(vendor.requests.some((path) => path.includes('pro'))).toBe(false);
    nothingOnDisk();
  });

  it('rejects a forged, a revoked and a not yet valid license', async () => {
    const [head, body] = (await vendor.license('pro')).split('.');
    expect((await host.run('--tier', 'pro', '--license', writeSecret(`${head}.${body}.${'A'.repeat(86)}`))).code).toBe(
      77,
    );
    const early = await license('pro', { notBefore: vendor.now + 86_400_000 });
    expect((await host.json('--tier', 'pro', '--license', early)).json.error.code).toBe('HS-1302');
    const path = await license('pro');
    vendor.revokedSerials.push('L-0001');
    vendor.publish();
    expect((await host.json('--tier', 'pro', '--license', path)).json.error.code).toBe('HS-1307');
    nothingOnDisk();
  });

  it('L04 refuses a new installation after the clock was set back', async () => {
    host.clock.set(vendor.now - 3_600_000);
    const path = await license('pro', { issuedAt: vendor.now - 86_400_000, notBefore: vendor.now - 86_400_000 });
    expect((await host.json('--tier', 'pro', '--license', path)).json.error.code).toBe('HS-1304');
    expect((await host.json('--tier', 'core')).json.error.code).toBe('HS-1603');
    nothingOnDisk();
  });

  it('L06 an expired license allows upgrades only in the grace period, and always verify, validate and rollback', async () => {
    vendor.repository.lifetimes['timestamp'] = 400;
    vendor.repository.lifetimes['snapshot'] = 400;
    vendor.repository.lifetimes['targets'] = 400;
    vendor.publish();
    await host.run('--tier', 'pro', '--license', await license('pro', { expires: vendor.now + 10 * 86_400_000 }));
    await vendor.addPlugin('raft', '1.1.0');
    vendor.publish();
    host.clock.set(vendor.now + 12 * 86_400_000);
    expect(await host.json('upgrade')).toMatchObject({ code: 0, json: { generation: 2 } });
    const other = new Host(vendor);
    other.clock.set(host.clock.now());
    const grace = await license('pro', { expires: vendor.now + 10 * 86_400_000 });
    expect((await other.json('--tier', 'pro', '--license', grace)).json.error.code).toBe('HS-1305');
    host.clock.set(vendor.now + 60 * 86_400_000);
    expect((await host.json('upgrade')).json.error.code).toBe('HS-1303');
    for (const command of ['verify', 'validate', 'rollback', 'generations', 'prune']) {
      expect((await host.run(command)).code, command).toBe(0);
    }
  });

  it.each([
    [12, 0, undefined],
    [60, 0, undefined],
    [60, 50, 'HS-1303'],
  ])('a replacement on day %i with a license that ended %i days before day 10 gets %s', async (day, earlier, code) => {
    for (const role of ['timestamp', 'snapshot', 'targets']) vendor.repository.lifetimes[role] = 400;
    vendor.publish();
    const at = (days: number): number => vendor.now + days * 86_400_000;
    const path = await license('pro', { issuedAt: at(-99), notBefore: at(-99), expires: at(10 - earlier) });
    host.clock.set(at(day));
    const install = async (...flags: string[]) => (await host.json('--tier', 'pro', '--license', path, ...flags)).json;
    expect((await install()).error.hint).toContain('--replacement');
    expect((await install('--replacement')).error?.code).toBe(code);
  });

  it('L10 a lower tier removes plugins after confirmation', async () => {
    await host.run('--tier', 'pro', '--license', await license('pro'));
    const smaller = await license('basic', { serial: 'L-2' });
    const refused = await host.json('--tier', 'basic', '--license', smaller);
    expect(refused).toMatchObject({ code: 64, json: { error: { code: 'HS-1612' } } });
    expect(host.current).toBe('generations/1');
    host.overrides = { confirm: async (question) => question.includes('paxos') };
    expect((await host.run('--tier', 'basic', '--license', smaller)).code).toBe(0);
    expect((await host.json('verify')).json.plugins).toHaveLength(3);
  });
});

describe('a second run', () => {
  beforeEach(async () => {
    await host.run('--tier', 'core');
  });

  it('has nothing to do and changes nothing', async () => {
    vendor.requests.length = 0;
    const run = await host.run('--tier', 'CORE');
    expect(run).toMatchObject({ code: 0, stdout: expect.stringContaining('Nothing to do') });
    expect(vendor.requests).toEqual(['metadata/2.root.json', 'metadata/timestamp.json']);
    expect(host.current).toBe('generations/1');
  });

  it('fetches only what changed', async () => {
    await vendor.addPlugin('gossip', '1.1.0');
    vendor.publish();
    vendor.requests.length = 0;
    const run = await host.json('upgrade');
    expect(run.json.changes.find((change: { id: string }) => change.id === 'gossip')).toMatchObject({
      action: 'upgrade',
      from: '1.0.0',
      to: '1.1.0',
    });
    expect(new Set(vendor.requests.filter((path) => path.startsWith('@')))).toEqual(
      new Set(['@hypersync/mechanism-gossip@1.1.0']),
    );
    expect((await host.json('verify', '--generation', '1')).code).toBe(0);
  });

  it('repairs damaged files', async () => {
    const [digest] = host.disk.readDirectory(`${ROOT}/store`);
    const path = `${ROOT}/store/${digest}/README.md`;
    const other = host.disk.stat(path) === null ? `${ROOT}/store/${digest}/LICENSE` : path;
    host.disk.remove(other);
    expect((await host.json('verify')).json.error.code).toBe('HS-1503');
    expect(
      (await host.json('--tier', 'core')).json.changes.filter(
        (change: { action: string }) => change.action === 'repair',
      ),
    ).toHaveLength(1);
    expect((await host.run('verify')).code).toBe(0);
    expect((await host.run('verify', '--generation', '1')).code).toBe(0);
  });

  it('writes a generation for a yank even if no plugin changed', async () => {
    vendor.revocations.push({
      package: '@hypersync/mechanism-gossip',
      version: '1.0.0',
      level: 'warn',
      reason: 'slow',
      replacement: null,
      at: '2030-01-01T00:00:00Z',
    });
    vendor.publish();
    const run = await host.json('upgrade');
    expect(run).toMatchObject({ code: 0, json: { changed: true, generation: 2 } });
    expect(run.stderr).toContain('was recalled (level warn): slow');
  });
});

describe('plans', () => {
  it('can be shown, saved and applied exactly', async () => {
    const shown = await host.run('plan', '--tier', 'core', '--out', 'p.json');
    expect(shown).toMatchObject({ code: 0, stdout: expect.stringContaining('3 to add') });
    expect(host.disk.stat(ROOT)).toBeNull();
    expect((await host.run('plan', '--tier', 'core', '--detailed-exitcode')).code).toBe(2);
    expect(await host.json('apply', 'p.json')).toMatchObject({ code: 0, json: { generation: 1 } });
    expect((await host.run('plan', '--detailed-exitcode')).code).toBe(0);
  });

  it('are refused once the release, the installation or the file changed', async () => {
    await host.run('plan', '--tier', 'core', '--out', '/tmp/p.json');
    const saved = Buffer.from(host.disk.readFile('/tmp/p.json', 1e6)).toString();
    await vendor.addPlugin('gossip', '1.1.0');
    vendor.publish();
    expect(await host.json('apply', 'p.json')).toMatchObject({ code: 65, json: { error: { code: 'HS-1606' } } });
    await host.run('--tier', 'core');
    await host.run('plan', '--out', '/tmp/p.json');
    host.file('/tmp/p.json', saved);
    expect((await host.json('apply', 'p.json')).json.error.code).toBe('HS-1606');
    for (const text of ['', '{}', 'no', '{"kind":"plan","schemaVersion":1}', saved.replace('"plan"', '"x"')]) {
      host.file('/tmp/p.json', text);
      expect((await host.json('apply', 'p.json')).json.error.code, text).toBe('HS-1607');
    }
    expect((await host.json('apply', 'none.json')).json.error.code).toBe('HS-1004');
    host.file('/tmp/p.json', saved.replace('/var/lib/hypersync', '/srv/x'));
    expect((await host.json('apply', 'p.json')).json.error.code).toBe('HS-1606');
    expect(host.current).toBe('generations/1');
  });
});

describe('preflight and download failures', () => {
  it('copies the Node.js of the installer into a new or existing installation', async () => {
    const bare = new Host(vendor);
    bare.overrides = { nodePath: bare.file('/tmp/system-node', '') };
    await bare.run('--tier', 'core');
    bare.overrides = { bringsNode: true, nodePath: bare.file('/tmp/node', 'x'.repeat(20_000_000)) };
    bare.disk.freeBytes = () => 15_000_000;
    expect(await bare.json('--tier', 'core')).toMatchObject({ code: 73, json: { error: { code: 'HS-1602' } } });
    bare.disk.freeBytes = () => 50_000_000;
    expect((await bare.run('--tier', 'core')).code).toBe(0);
    expect(bare.disk.stat(`${ROOT}/bin/nodejs`)?.size).toBe(20_000_000);
    expect(new TextDecoder().decode(bare.disk.readFile(`${ROOT}/bin/hypersync`, 10_000))).toContain('bin/nodejs');
  });

  it('checks disk space, Node.js and interface versions; memory and cores are only warnings', async () => {
    const full = new Host(vendor);
    full.disk.freeBytes = () => 1000;
    expect(await full.json('--tier', 'core')).toMatchObject({ code: 73, json: { error: { code: 'HS-1602' } } });
    expect(full.disk.stat(ROOT)).toBeNull();
    const machine = { node: 'v26.15.1', cores: 64, memoryBytes: 2 ** 40, home: '/home/u', isAdministrator: true };
    host.overrides = { machine: { ...machine, node: 'v24.21.0' } };
    expect(await host.json('--tier', 'core')).toMatchObject({ code: 78, json: { error: { code: 'HS-1601' } } });
    host.overrides = { machine: { ...machine, cores: 0, memoryBytes: 1 } };
    expect(await host.run('--tier', 'core')).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/memory: 1 B, but .*need/),
    });
    vendor.publish({
      manifest: (manifest) => ({ ...manifest, runtime: { ...manifest.runtime, interfaceRange: '^2.0.0' } }),
    });
    expect((await new Host(vendor).json('--tier', 'core')).json.error.code).toBe('HS-1605');
  });

  it('a digest mismatch keeps the old generation and leaves no tree', async () => {
    await host.run('--tier', 'core');
    const before = host.disk.readDirectory(`${ROOT}/store`);
    const made = await vendor.addPlugin('gossip', '1.1.0');
    vendor.publish();
    vendor.artifacts.set('@hypersync/mechanism-gossip@1.1.0', { ...made, tarball: made.tarball.with(30, 7) });
    expect(await host.json('upgrade')).toMatchObject({ code: 80, json: { error: { code: 'HS-1211' } } });
    vendor.artifacts.set('@hypersync/mechanism-gossip@1.1.0', { ...made, bundle: made.bundle.with(30, 7) });
    expect((await host.run('upgrade')).code).toBe(80);
    expect(host.disk.readDirectory(`${ROOT}/store`)).toEqual(before);
    expect(host.current).toBe('generations/1');
  });

  it('T29 one unavailable artifact leaves the whole tier unchanged', async () => {
    await host.run('--tier', 'core');
    await vendor.addPlugin('gossip', '1.1.0');
    await vendor.addPlugin('crdt', '1.1.0');
    vendor.publish();
    vendor.artifacts.delete('@hypersync/mechanism-gossip@1.1.0');
    expect((await host.run('upgrade')).code).not.toBe(0);
    expect(host.current).toBe('generations/1');
    expect((await host.run('verify')).code).toBe(0);
  });
});

describe('registry kind', () => {
  it('is assumed for the compiled-in URL, and detected for any other', async () => {
    await host.run('plan', '--tier', 'core');
    expect(host.opened.map(({ kind }) => kind)).toEqual(['hypersync', 'hypersync']);
    host.opened.length = 0;
    await host.run('plan', '--tier', 'core', '--registry', 'http://127.0.0.1:1');
    expect(host.opened[0]?.kind).toBe('auto');
  });

  it('is detected if the compiled-in URL has no metadata', async () => {
    const honest = host.registry;
    host.registry = (options) =>
      options.kind === 'hypersync' && host.opened.length <= 2
        ? { ...honest(options), metadata: async () => null }
        : { ...honest(options), kind: 'npm' };
    const run = await host.run('--tier', 'core');
    expect(run).toMatchObject({ code: 0, stderr: expect.stringContaining('is an npm registry') });
    expect(host.opened.map(({ kind }) => kind)).toEqual(['hypersync', 'hypersync', 'auto', 'npm']);
  });
});

it('L01 no flag, variable or file can replace the trust anchor', async () => {
  host.overrides = { anchor: null };
  for (const command of [
    ['--tier', 'core'],
    ['verify'],
    ['validate'],
    ['rollback', '--to', '1'],
    ['plan', '--tier', 'core'],
  ]) {
    expect(await host.json(...command), command.join(' ')).toMatchObject({ json: { error: { code: 'HS-1201' } } });
  }
  host.overrides = {};
  const otherVendor = await createFakeVendor();
  host.registry = () => new Host(otherVendor).registry({} as never);
  expect((await host.json('--tier', 'core')).json.error.code).toMatch(/^HS-12/);
  nothingOnDisk();
});
