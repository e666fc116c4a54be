import { readFileSync, writeFileSync } from 'node:fs';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SHORT_SELF_TEST } from './harness/node-flags.ts';
import { NodeHost, type Served } from './harness/nodes.ts';
import { run, Vendor } from './harness/vendor.ts';
import { versionsOf } from './harness/versions.ts';

let vendor: Vendor;
let host: NodeHost;
let registry: readonly string[];
let configuration = '';
let node: Served;

const install = (...args: string[]) =>
  run(process.execPath, [vendor.installer[1], ...args, ...registry, '--root', `${host.folder}/root`], SHORT_SELF_TEST);
const command = (...args: string[]) => host.hypersync(...args, '--api', node.first.api);
const metrics = async () => (await fetch(`${node.first.api}/metrics`)).text();

beforeAll(async () => {
  [vendor, host] = await Promise.all([Vendor.create(), NodeHost.withOwnInstallation()]);
  [configuration = ''] = await host.configure('cluster', { ids: ['n1'] });
  node = await host.serve(configuration);
  expect(await metrics()).toMatch(/^hypersync_quarantined 0$/m);
  await vendor.publish(
    'yank',
    `raft@${versionsOf('raft').current}`,
    '--level',
    'quarantine',
    '--reason',
    'loses writes',
  );
  registry = await vendor.serveAt('127.0.0.1');
  // A plan changes no generation, but it tells the host of the quarantine.
  expect((await install('plan')).stdout).toContain('(level quarantine): loses writes');
});
afterAll(() => Promise.all([host?.remove(), vendor?.close()]));

describe('a host that has learned of a quarantine', () => {
  it('refuses to start that plugin, and starts the others', async () => {
    expect(await host.hypersync('run', '--mechanism', 'raft', '--propose', 'x')).toMatchObject({
      code: 81,
      json: { error: { code: 'HS-1212', details: { reason: 'loses writes' } } },
    });
    expect(await host.hypersync('run', '--mechanism', 'paxos', '--propose', 'x')).toMatchObject({ code: 0 });
  });

  it('keeps a node running that already uses it, and reports it in status, log and metrics', async () => {
    const status = await command('status', '--wait', '30');
    expect(status).toMatchObject({ code: 0, json: { running: { quarantined: [{ reason: 'loses writes' }] } } });
    checkOutput(status.json);
    expect(await metrics()).toMatch(/^hypersync_quarantined 1$/m);
    await node.until('package.quarantined');
    expect(await host.hypersync('propose', 'color', 'blue', '--config', configuration)).toMatchObject({ code: 0 });
  });

  it('lets the cluster migrate away from it, but not back', async () => {
    expect(await command('migrate', 'start', '--to', 'paxos')).toMatchObject({ code: 0 });
    expect(await metrics()).toMatch(/^hypersync_quarantined 0$/m);
    const back = await command('migrate', 'start', '--to', 'raft');
    expect(back.code).not.toBe(0);
    expect(back.json.error.message).toContain('quarantined');
  });

  it('upgrades without the plugin, and still says why it is missing', async () => {
    expect(await install('upgrade')).toMatchObject({ code: 0, stderr: expect.stringContaining('left out') });
    expect((await host.hypersync('run', '--mechanism', 'raft')).json.error).toMatchObject({ code: 'HS-1212' });
    await node.end('SIGTERM');
    node = await host.serve(configuration);
    const read = await host.hypersync('read', 'color', '--config', configuration);
    expect(read.stdout).toContain('blue');
  });
});

it('refuses a migration to a mechanism that was uninstalled after the node had started', async () => {
  await vendor.publish('tiers', 'export');
  const mapping = vendor.path('vendor/manifests/tier-mapping.json');
  writeFileSync(mapping, readFileSync(mapping, 'utf8').replace(/("id": "quorum".*)"basic"/, '$1"qm-imperium"'));
  await vendor.publish('publish');
  expect(await install('--tier', 'pro', '--channel', 'stable', '--yes')).toMatchObject({ code: 0 });
  const { json } = await command('migrate', 'start', '--to', 'quorum', '--allow-weaker');
  expect(json.error.message).toContain('has no plugin for quorum, so the node could not restart');
});
