// @module-tag slow
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { sha512Hex, toUtf8 } from '@hypersync/base';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { createFakeVendor, type FakeVendor } from '@hypersync/testkit';
import { Header } from 'tar';
import { beforeEach, expect, it } from 'vitest';
import about from '../package.json' with { type: 'json' };
import { RealHost } from './real-host.ts';

let vendor: FakeVendor;
let host: RealHost;

beforeEach(async () => {
  vendor = await createFakeVendor({ mechanisms: ['gossip'], tiers: ['core'] });
  host = new RealHost(vendor);
  await host.run('--tier', 'core');
});

interface Edits {
  /** Changes what the installer reports in its trial. */
  readonly probe?: object;
  readonly list?: object;
  readonly prelude?: string;
}

/** Publishes a stand-in that prints `name`. It has the version and release of the installer that the host ran first. */
function publish(name: string, sequence: number, { probe, list, prelude = '' }: Edits = {}): void {
  const identity = { version: about.version, release: 0 };
  const answer = JSON.stringify({ ...identity, root: vendor.anchor.root, generations: [1], ...probe });
  const code = toUtf8(
    `${prelude}console.log(process.argv.includes('--probe') ? ${JSON.stringify(answer)} : '${name}');`,
  );
  const header = Buffer.alloc(512);
  new Header({ path: 'package/hyper-install.mjs', mode: 0o644, size: code.length, type: 'File' }).encode(header, 0);
  const archive = gzipSync(Buffer.concat([header, code, Buffer.alloc(1024 + ((512 - (code.length % 512)) % 512))]));
  const listed = { schemaVersion: 1, sequence, ...identity, files: { 'hyper-install.mjs': sha512Hex(code) }, ...list };
  vendor.publish({
    top: (targets) => {
      targets.set('installers.json', toUtf8(JSON.stringify(listed)));
      targets.set('installer-archive.json', toUtf8(JSON.stringify(archive.toString('base64'))));
    },
  });
}

const launcher = (): string => join(host.root, 'bin/hyper-install');
const kept = (): string | undefined => execFileSync(launcher(), { encoding: 'utf8' }).split(/\s/)[0];

async function update(...flags: string[]): Promise<string> {
  const { json } = await host.json('self-update', ...flags);
  checkOutput(json);
  return json.outcome ?? json.error.code;
}

it('switches to the published installer, and keeps it when the earlier one runs again', async () => {
  expect(await update()).toBe('not-published');
  publish('second', 1);
  expect((await host.run('self-update', '--check')).code).toBe(2);
  expect(kept()).toBe('first');
  expect([await update(), await update()]).toEqual(['updated', 'up-to-date']);
  for (const command of ['upgrade', 'prune']) expect((await host.run(command)).code).toBe(0);
  expect(kept()).toBe('second');
  expect(await update('--rollback')).toBe('rolled-back');
  expect(kept()).toBe('first');
});

it('offers an installer that was rolled back only with --force, and offers the next one', async () => {
  expect(await update('--rollback')).toBe('HS-1633');
  publish('second', 1);
  await update();
  expect([await update('--rollback'), await update('--rollback'), await update()]).toEqual([
    'rolled-back',
    'already-rolled-back',
    'declined',
  ]);
  expect(await update('--force')).toBe('updated');
  await update('--rollback');
  publish('third', 2);
  expect([await update(), kept()]).toEqual(['updated', 'third']);
  await host.run('uninstall', '--yes');
  expect(existsSync(host.root)).toBe(false);
});

it('checks without writing, and labels two builds of one version differently', async () => {
  const trust = (): string[] =>
    readdirSync(join(host.root, 'trust')).map((name) => readFileSync(join(host.root, 'trust', name), 'utf8'));
  const build = async (...flags: string[]): Promise<string | undefined> =>
    /build (\w{8})/.exec((await host.run('self-update', ...flags)).stdout)?.[1];
  publish('second', 1);
  const before = trust();
  const offered = await build('--check');
  expect(trust()).toEqual(before);
  expect(await build()).toBe(offered);
  expect(await build('--rollback')).not.toBe(offered);
});

it('refuses a list that is older than one it has accepted', async () => {
  publish('third', 2);
  await update();
  publish('second', 1);
  expect([await update(), kept()]).toEqual(['HS-1630', 'third']);
});

it('gives way to a newer installer that is run by hand, and does not replace that one', async () => {
  publish('second', 1);
  await update();
  host.overrides = {
    ...host.overrides,
    programDirectory: host.installer('newer'),
    anchor: { ...vendor.anchor, floor: 1 },
  };
  await host.run('prune');
  expect([await update(), kept()]).toEqual(['up-to-date', 'newer']);
});

it('completes a switch that was interrupted before the launcher was replaced', async () => {
  const script = readFileSync(launcher());
  publish('second', 1);
  await update();
  writeFileSync(launcher(), script);
  expect([await update(), kept()]).toEqual(['up-to-date', 'second']);
});

it.each<[string, string, () => Edits | Promise<Edits>]>([
  ['crashes', 'HS-1631', () => ({ prelude: 'process.exit(70);' })],
  ['cannot verify the installation', 'HS-1631', () => ({ probe: { generations: [] } })],
  ['is not the listed version', 'HS-1631', () => ({ probe: { version: '9.0.0' } })],
  ["has another vendor's root", 'HS-1632', async () => ({ probe: { root: (await createFakeVendor()).anchor.root } })],
  ['differs from its digests', 'HS-1634', () => ({ list: { files: { 'hyper-install.mjs': '0'.repeat(128) } } })],
  ['has a path as its version', 'HS-1634', () => ({ list: { version: '../1.0.0' } })],
])('changes nothing if the new installer %s', async (_name, code, edits) => {
  publish('second', 1, await edits());
  expect([await update(), kept()]).toEqual([code, 'first']);
  expect(readdirSync(join(host.root, 'installer'))).toHaveLength(1);
});
