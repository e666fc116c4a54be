/** @file The install script of containers and cloud hosts, with the real installer and registry. */
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { NODE_FLAGS, SHORT_SELF_TEST } from '../harness/node-flags.ts';
import { run, Vendor } from '../harness/vendor.ts';

const SCRIPT = fileURLToPath(new URL('../../../deployment/container/install.sh', import.meta.url));

let vendor: Vendor;
let settings: Record<string, string>;

beforeAll(async () => {
  vendor = await Vendor.create();
  // These become releases 2 and 3.
  await vendor.publishAdvancedWith(['raft']);
  await vendor.publishAdvancedWith(['gossip', 'raft']);
  const [license, flags] = await Promise.all([vendor.license('Advanced'), vendor.serveAt('127.0.0.1')]);
  const program = vendor.path('installer');
  const [node, bundle] = vendor.installer;
  writeFileSync(program, `#!/bin/sh\nexec '${node}' ${NODE_FLAGS.join(' ')} '${bundle}' "$@"\n`, { mode: 0o755 });
  settings = {
    ...SHORT_SELF_TEST,
    HYPERSYNC_INSTALLER_PROGRAM: program,
    HYPERSYNC_REGISTRY: flags[1]!,
    HYPERSYNC_CA: flags[3]!,
    HYPERSYNC_LICENSE: license,
    HYPERSYNC_TIER: 'Advanced',
    HYPERSYNC_REVISION: '1',
  };
});
afterAll(() => vendor?.close());

/** Runs the script on a volume. Returns the release that it reports, and its warnings. */
async function start(volume: string, env: Record<string, string>) {
  const files = { HYPERSYNC_ROOT: vendor.path(volume), HYPERSYNC_RELEASE_FILE: vendor.path(`${volume} release`) };
  const { code, stderr } = await run('sh', [SCRIPT], { ...settings, ...files, ...env });
  expect(code, stderr).toBe(0);
  return { release: Number(readFileSync(files.HYPERSYNC_RELEASE_FILE, 'utf8')), stderr };
}

const pinOf = async (volume: string): Promise<number | null> => (await vendor.install(volume, 'status')).json.pin;

it('installs a named release, and follows the channel again without one', async () => {
  expect(await start('pinned', { HYPERSYNC_RELEASE: '2' })).toMatchObject({ release: 2 });
  expect(await pinOf('pinned')).toBe(2);
  expect(await start('pinned', {})).toMatchObject({ release: 3 });
  expect(await pinOf('pinned')).toBe(null);
  expect(await start('pinned', { HYPERSYNC_RELEASE: '2' })).toMatchObject({ release: 2 });
});

it('installs the release of the channel with a warning, if that of the cluster is not available', async () => {
  const { release, stderr } = await start('late', { HYPERSYNC_CLUSTER_RELEASE: '99' });
  expect(release).toBe(3);
  expect(stderr).toContain("The cluster's release 99 cannot be installed");
});

const NO_REGISTRY = { HYPERSYNC_REGISTRY: 'http://127.0.0.1:1', HYPERSYNC_RETRIES: '0' };

async function damage(volume: string, command: string): Promise<void> {
  const { code, stderr } = await run('sh', ['-ec', `cd "$0"; ${command}`, vendor.path(volume)], {});
  expect(code, stderr).toBe(0);
}

describe('a volume whose channel has moved on', () => {
  it('gets the release of the other members while it is empty', async () => {
    expect(await start('old', { HYPERSYNC_REVISION_RELEASE: '2' })).toMatchObject({ release: 2 });
    expect(await pinOf('old')).toBe(null);
  });

  it.each([
    ['a plugin', 'f=current/plugins/raft/package.json; chmod u+w $f; echo >$f'],
    ['its generations and trust metadata', 'chmod -R u+w generations; rm -r generations trust'],
  ])('fetches its release again after damage to %s', async (_, command) => {
    await damage('old', command);
    expect(await start('old', { HYPERSYNC_LICENSE: SCRIPT })).toMatchObject({ release: 2 });
    expect(await pinOf('old')).toBe(null);
  });

  it.each([
    ['the link to the active generation', 'rm current'],
    ['the launcher and the records', 'for f in bin/hypersync container-*; do echo damaged >$f; done'],
  ])('restores %s without a registry', async (_, command) => {
    await damage('old', command);
    expect(await start('old', NO_REGISTRY)).toMatchObject({ release: 2 });
    expect((await run(vendor.path('old/bin/hypersync'), ['--version'], {})).code).toBe(0);
  });

  it('saves a renewed license without a registry, and starts despite an unusable one', async () => {
    const renewed = readFileSync(await vendor.license('QM Venture'), 'utf8').trim();
    await start('old', { ...NO_REGISTRY, HYPERSYNC_LICENSE: renewed });
    expect((await start('old', { ...NO_REGISTRY, HYPERSYNC_LICENSE: SCRIPT })).stderr).toContain('was not saved');
    expect(readFileSync(vendor.path('old/license/license.jwt'), 'utf8').trim()).toBe(renewed);
  });

  it('follows the channel at the next revision, and rolls back to a generation that was collected', async () => {
    const next = { HYPERSYNC_REVISION: '2', HYPERSYNC_CLUSTER_RELEASE: '2', HYPERSYNC_LICENSE: '' };
    expect(await start('old', next)).toMatchObject({ release: 3 });
    expect(await pinOf('old')).toBe(null);
    await vendor.install('old', 'prune', '--keep', '0');
    expect(await start('old', {})).toMatchObject({ release: 2 });
  });
});
