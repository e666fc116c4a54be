import { rmSync } from 'node:fs';
import { Readable } from 'node:stream';
import { gunzipSync, gzipSync } from 'node:zlib';
import { sha512Hex } from '@hypersync/base';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { storeBuild } from '../../src/builds.ts';
import { publish, readBuilds, rotateKeys, runPublisher } from '../../src/index.ts';
import { checkOutput } from '../output-schema.ts';
import { readTree, vendorThat, type VendorBox } from '../test-vendor.ts';

const CHANGE = 'plugin.changed = 1;\n';

let vendor: VendorBox;
beforeEach(async () => {
  vendor = await vendorThat('published');
});
afterEach(() => vendor.remove());

const builds = () => readTree(vendor.workspace.paths.builds);

async function build(...args: string[]) {
  let [stdout, stderr] = ['', ''];
  const code = await runPublisher(['build', ...args, '--source', vendor.checkout], {
    clock: vendor.clock,
    stdout: { write: (text) => (stdout += text) },
    stderr: { write: (text) => (stderr += text) },
    stdin: Readable.from([]),
    env: { HYPERSYNC_WORKSPACE: vendor.workspace.directory },
  });
  return { code, stdout, stderr };
}

describe('the build of a published version', () => {
  it('is kept when it is named, and the error asks for a new version', async () => {
    const before = builds();
    vendor.addMechanism('gossip', CHANGE);
    expect(await build('gossip')).toMatchObject({
      code: 65,
      stderr: expect.stringMatching(/HS-1703.*mechanism-gossip@1\.0\.0.*--version/s),
    });
    expect(builds()).toEqual(before);
    expect(await build('gossip', '--version', '1.0.1')).toMatchObject({ code: 0 });
  });

  it('is skipped by a plain build, which builds the rest', async () => {
    vendor.addMechanism('gossip', CHANGE);
    vendor.addMechanism('raft');
    const run = await build('--output', 'json');
    expect(run).toMatchObject({ code: 0, stderr: expect.stringContaining('hyper-publish build gossip --version') });
    const output = JSON.parse(run.stdout) as Record<string, never>;
    checkOutput(output);
    expect(output['skipped']).toEqual([{ name: '@hypersync/mechanism-gossip', version: '1.0.0' }]);
    const { plan } = await publish(vendor.workspace, vendor.passphrase);
    expect(plan.added).toEqual([expect.stringContaining('mechanism-raft')]);
  });

  it('is restored from unchanged sources, but not from changed ones', async () => {
    const before = readBuilds(vendor.workspace);
    rmSync(vendor.workspace.paths.builds, { recursive: true });
    vendor.addMechanism('gossip', CHANGE);
    await build();
    expect(readBuilds(vendor.workspace)).toEqual(before.filter(({ mechanism }) => mechanism !== 'gossip'));
  });

  it('is restored if it was published with another zlib', async () => {
    const [built] = await vendor.build('1.1.0', ['gossip']);
    const tarball = gzipSync(gunzipSync(built!.tarball), { level: 1 });
    storeBuild(vendor.workspace, { ...built!, tarball, sha512: sha512Hex(tarball) });
    await publish(vendor.workspace, vendor.passphrase);
    rmSync(vendor.workspace.paths.builds, { recursive: true });
    expect(await build('gossip', '--version', '1.1.0')).toMatchObject({ code: 0 });
    expect(readBuilds(vendor.workspace).map(({ sha512 }) => sha512)).toEqual([sha512Hex(tarball)]);
  });

  it('survives a root rotation and a build, so that a package key can still be revoked', async () => {
    await rotateKeys(vendor.workspace, vendor.passphrase, { role: 'root' });
    const before = builds();
    await build();
    expect(builds()).toEqual(before);
    await expect(
      rotateKeys(vendor.workspace, vendor.passphrase, { role: 'plugins', revoke: ['plugins-1'] }),
    ).resolves.toMatchObject({ written: true });
  });

  it('is protected as soon as its publication is committed', async () => {
    await vendor.build('1.1.0', ['gossip']);
    const onStep = (step: string): void => {
      if (step === 'place .publish/catalog.json') throw new Error('power loss');
    };
    await expect(publish(vendor.workspace, vendor.passphrase, { onStep })).rejects.toThrow('power loss');
    vendor.addMechanism('gossip', CHANGE);
    expect(await build('gossip', '--version', '1.1.0')).toMatchObject({ code: 65 });
  });
});

it('replaces the build of an unpublished version', async () => {
  const [first] = await vendor.build('2.0.0', ['gossip']);
  vendor.addMechanism('gossip', CHANGE);
  const [second] = await vendor.build('2.0.0', ['gossip']);
  expect(second?.sha512).not.toBe(first?.sha512);
  expect(readBuilds(vendor.workspace).map(({ sha512 }) => sha512)).toContain(second?.sha512);
});
