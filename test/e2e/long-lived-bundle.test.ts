/** @file Offline bundles that the real publisher signs, installed by the real installer on an in-memory host. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { unpackTarball } from '../../installer/src/sources/unpack.ts';
import { Host, ROOT, writeSecret, type Run } from '../../installer/test/fixture.ts';
import { fromUtf8, toUtf8 } from '../../packages/base/src/index.ts';
import { readBounded } from '../../packages/delivery/publisher/src/durable-files.ts';
import {
  currentAnchor,
  issueWorkspaceLicense,
  publish,
  renew,
  revokeLicense,
  rotateKeys,
  yank,
} from '../../packages/delivery/publisher/src/index.ts';
import { openKeyring, type KeyRole } from '../../packages/delivery/publisher/src/keyring.ts';
import { packagePath } from '../../packages/delivery/publisher/src/tree/npm-metadata.ts';
import { DAY, isoSeconds, signDocument } from '../../packages/delivery/publisher/src/tree/tuf-author.ts';
import { runSigning } from '../../packages/delivery/publisher/test/run-cli.ts';
import { NOW, readTree, vendorThat, type VendorBox } from '../../packages/delivery/publisher/test/test-vendor.ts';
import type { Registry } from '../../packages/delivery/registry-client/src/index.ts';
import { loadGeneration } from '../../packages/delivery/store/src/index.ts';
import { createFakeVendor, fakeTarball } from '../../packages/sdk/testkit/src/index.ts';
import {
  OFFLINE_PERMIT,
  signablePermit,
  type OfflinePermit,
  type TrustAnchor,
} from '../../packages/delivery/trust/src/index.ts';

type Files = Map<string, Uint8Array>;

const PERMIT = `tuf/${OFFLINE_PERMIT}`;

let vendor: VendorBox;
let anchor: TrustAnchor;
let host: Host;

beforeEach(async () => {
  vendor = await vendorThat('published');
  anchor = currentAnchor(vendor.workspace);
  host = new Host(await createFakeVendor());
  host.overrides = { anchor };
  host.registry = () => treeRegistry();
  setDay(0);
});
afterEach(() => vendor.remove());

function setDay(day: number): void {
  for (const { clock } of [vendor, host]) clock.set(NOW + day * DAY);
}

/** Serves the vendor's tree, and any extra TUF files. */
function treeRegistry(extra: Files = new Map()): Registry {
  const read = (path: string) => readBounded(join(vendor.workspace.paths.tree, path), Infinity);
  return {
    address: anchor.registry,
    kind: 'hypersync',
    metadata: async (path) => extra.get(`tuf/${path}`) ?? read(`tuf/${path}`),
    tarball: async ({ name, version }) => read(packagePath(name, version, 'tgz'))!,
    bundle: async ({ name, version }) => read(packagePath(name, version, 'sigstore.json'))!,
    close: async () => {},
  };
}

const sign = (days: number, tier = 'core') =>
  runSigning(
    vendor,
    'bundle',
    '--tier',
    tier,
    '--valid-for',
    `${days}d`,
    '--out',
    join(vendor.box, 'out.tgz'),
    '--output',
    'json',
  );

async function bundle(days = 365, tier = 'core'): Promise<Uint8Array> {
  expect(await sign(days, tier)).toMatchObject({ code: 0 });
  return readFileSync(join(vendor.box, 'out.tgz'));
}

function offline(bytes: Uint8Array, ...more: readonly string[]): Promise<Run> {
  if (host.disk.stat('/tmp/in.tgz') !== null) host.disk.remove('/tmp/in.tgz');
  host.disk.writeFile('/tmp/in.tgz', bytes, 0o644);
  return host.json('--tier', 'core', '--offline', '/tmp/in.tgz', '--yes', ...more);
}

const online = (): Promise<Run> =>
  host.json('--tier', 'core', '--yes', '--registry', host.environment().anchor!.registry);
const filesOf = (bytes: Uint8Array): Files => new Map(unpackTarball(bytes, 'the bundle'));
const INSTALLED = { code: 0, json: { kind: 'apply' } };
const refused = (code: string) => ({ json: { error: { code } } });
const outdated = (code: string) => ({
  json: {
    error: {
      code,
      message: expect.stringContaining('make a new bundle'),
      hint: expect.stringContaining('Make a new bundle'),
    },
  },
});

async function release(version: string): Promise<void> {
  await vendor.build(version, ['gossip']);
  await publish(vendor.workspace, vendor.passphrase);
}

const quarantine = (id: string) =>
  yank(vendor.workspace, vendor.passphrase, { package: id, level: 'quarantine', reason: 'unsafe', replacement: null });

describe('a long-lived bundle', () => {
  it('installs on its last day, after every role has expired, and not later', async () => {
    setDay(10);
    const before = readTree(vendor.workspace.paths.tree);
    expect((await sign(365)).json()).toMatchObject({ release: 1, artifacts: 6, expires: '2031-01-11T00:00:00.000Z' });
    expect(readTree(vendor.workspace.paths.tree)).toEqual(before);
    const bytes = await bundle();
    setDay(375);
    expect(await offline(bytes)).toMatchObject(outdated('HS-1207'));
    setDay(374.9);
    expect(await offline(bytes)).toMatchObject(INSTALLED);
  });

  it('gives generations that verify, roll back and load after it has expired', async () => {
    const first = await bundle();
    await release('1.1.0');
    await rotateKeys(vendor.workspace, vendor.passphrase, { role: 'root' });
    const second = await bundle();
    setDay(300);
    for (const bytes of [first, second]) expect(await offline(bytes)).toMatchObject(INSTALLED);
    setDay(800);
    expect((await host.json('verify')).code).toBe(0);
    expect((await host.json('rollback')).code).toBe(0);
    expect(await loadGeneration({ root: ROOT, anchor, fs: host.disk })).toMatchObject({ id: 1, plugins: { size: 5 } });
  });

  it('keeps its validity when a host copies it with hyper-install bundle', async () => {
    await offline(await bundle());
    setDay(100);
    const copy = await host.json('bundle', '--offline', '/tmp/in.tgz', '--out', '/tmp/copy.tgz');
    expect(copy.json.expires).toBe('2031-01-01T00:00:00.000Z');
    expect(await offline(host.disk.readFile('/tmp/copy.tgz', 1e9))).toMatchObject(INSTALLED);
  });

  it('is an ordinary bundle without its permit, and its expiry error suggests making a new one', async () => {
    const files = filesOf(await bundle());
    files.delete(PERMIT);
    expect(await offline(fakeTarball(files))).toMatchObject(INSTALLED);
    setDay(40);
    expect(await offline(fakeTarball(files))).toMatchObject(outdated('HS-1207'));
  });

  it('still needs a license that is valid today and is not revoked', async () => {
    const { workspace, passphrase } = vendor;
    const { missing } = (await publish(workspace, passphrase)).plan.tiers.find(({ tier }) => tier === 'basic')!;
    for (const id of missing) vendor.addMechanism(id);
    await vendor.build(undefined, missing);
    await publish(workspace, passphrase);
    const license = async (serial: string, days: number): Promise<readonly string[]> => {
      const { token } = await issueWorkspaceLicense(workspace, passphrase, {
        serial,
        customer: serial,
        tier: 'basic',
        days,
      });
      return ['--license', writeSecret(token.reveal())];
    };
    const [short, revoked, long] = [
      await license('short', 50),
      await license('revoked', 365),
      await license('long', 365),
    ];
    await revokeLicense(workspace, passphrase, 'revoked');
    const bytes = await bundle(365, 'basic');
    setDay(200);
    for (const flags of [[], short, revoked]) expect((await offline(bytes, '--tier', 'basic', ...flags)).code).toBe(77);
    expect(await offline(bytes, '--tier', 'basic', ...long)).toMatchObject(INSTALLED);
  });

  it('leaves out a quarantined plugin that has no replacement', async () => {
    await quarantine('gossip@1.0.0');
    const bytes = await bundle();
    expect([...filesOf(bytes).keys()].filter((name) => name.includes('gossip'))).toEqual([]);
    setDay(200);
    expect(await offline(bytes)).toMatchObject(INSTALLED);
    expect((await loadGeneration({ root: ROOT, anchor, fs: host.disk })).plugins.has('gossip')).toBe(false);
  });
});

describe('an online host', () => {
  it('is not frozen by a registry that serves the permit, even after it has used the bundle', async () => {
    const bytes = await bundle();
    host.registry = () => treeRegistry(filesOf(bytes));
    setDay(40);
    expect(await online()).toMatchObject(refused('HS-1207'));
    expect(await offline(bytes)).toMatchObject(INSTALLED);
    expect(await online()).toMatchObject(refused('HS-1207'));
  });

  it('alternates between the registry and a bundle, also after renewals', async () => {
    const bytes = await bundle();
    expect(await online()).toMatchObject(INSTALLED);
    for (const day of [40, 100, 200, 300]) {
      setDay(day);
      expect(await offline(bytes)).toMatchObject(INSTALLED);
      await renew(vendor.workspace, vendor.passphrase);
      expect(await online()).toMatchObject(INSTALLED);
    }
  });

  it('rejects a bundle of an older release than it has accepted', async () => {
    const old = await bundle();
    await release('1.1.0');
    await online();
    expect(await offline(old)).toMatchObject(outdated('HS-1206'));
  });

  it('does not forget a quarantine when it is given an older bundle', async () => {
    await release('1.1.0');
    const old = await bundle();
    await offline(old);
    await quarantine('gossip@1.0.0');
    await online();
    setDay(100);
    expect(await offline(old)).toMatchObject({ code: 0, json: { selfTest: null } });
    expect(fromUtf8(host.disk.readFile(`${ROOT}/trust/revocations.json`, 1e6))).toContain('unsafe');
  });

  it('upgrades to packages that were re-signed after a revocation', async () => {
    await online();
    for (const id of ['plugins-1', 'plugins-2', 'plugins-3']) {
      await rotateKeys(vendor.workspace, vendor.passphrase, { role: 'plugins', revoke: [id] });
      expect(await online(), id).toMatchObject(INSTALLED);
    }
  });

  it('rejects the permits of targets keys that the vendor has revoked', async () => {
    const old = await bundle();
    await rotateKeys(vendor.workspace, vendor.passphrase, { role: 'targets', revoke: ['targets-1'] });
    await online();
    expect(await offline(old)).toMatchObject(outdated('HS-1205'));
  });
});

describe('a permit', () => {
  const permitOf = (files: Files) => (JSON.parse(fromUtf8(files.get(PERMIT)!)) as { signed: OfflinePermit }).signed;

  it.for<[string, Partial<OfflinePermit>, KeyRole, string]>([
    ['signed by the online timestamp key', {}, 'timestamp', 'HS-1205'],
    ['valid for more than a year', { expires: isoSeconds(NOW + 367 * DAY) }, 'targets', 'HS-1210'],
    ['issued after the metadata expired', { issued: isoSeconds(NOW + 31 * DAY) }, 'targets', 'HS-1207'],
    ['for a newer root than the bundle has', { rootVersion: 2 }, 'targets', 'HS-1204'],
    ['for other metadata', { timestampSha512: '0'.repeat(128) }, 'targets', 'HS-1208'],
    ['for another manifest', { manifestSha512: '0'.repeat(128) }, 'targets', 'HS-1206'],
  ])('is rejected if it is %s', async ([, change, role, code]) => {
    const files = filesOf(await bundle());
    const signers = openKeyring(vendor.workspace, vendor.passphrase).signersOf(role);
    files.set(PERMIT, await signDocument(signablePermit({ ...permitOf(files), ...change }), signers));
    setDay(40);
    expect(await offline(fakeTarball(files))).toMatchObject(refused(code));
  });

  it('cannot be edited, garbled or replaced by TUF metadata of the same keys', async () => {
    const files = filesOf(await bundle(50));
    const edited = toUtf8(fromUtf8(files.get(PERMIT)!).replace('2030-02-20', '2030-12-20'));
    const substitutes = [edited, toUtf8('null'), files.get('tuf/metadata/1.targets.json')!];
    for (const substitute of substitutes)
      expect((await offline(fakeTarball(new Map([...files, [PERMIT, substitute]])))).code).toBe(80);
  });
});

describe('hyper-publish bundle', () => {
  const failure = (code: string, hint = '') => ({ error: { code, hint: expect.stringContaining(hint) } });

  it('rejects an invalid period and an unpublished tier', async () => {
    for (const days of [0, 367]) expect((await sign(days)).json()).toMatchObject(failure('HS-1002'));
    expect((await sign(30, 'pro')).json()).toMatchObject(failure('HS-1209', 'CORE'));
  });

  it('does not extend metadata that has already expired', async () => {
    setDay(31);
    expect((await sign(30)).json()).toMatchObject(failure('HS-1207', '--renew'));
  });

  it('needs the targets keys', async () => {
    rmSync(join(vendor.workspace.paths.keys, 'targets-2.pem'));
    expect((await sign(30)).json()).toMatchObject(failure('HS-1705', 'Mount'));
  });
});
