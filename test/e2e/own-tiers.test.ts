/** @file A vendor changes its tiers without a new runtime, and publishes an installer. All programs are real. */
import { readFileSync, writeFileSync } from 'node:fs';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { BackgroundProcess } from '../harness/process.ts';
import { SHORT_SELF_TEST } from './harness/node-flags.ts';
import { run, Vendor, type Run } from './harness/vendor.ts';

let vendor: Vendor;
let registry: readonly string[];

const hypersync = (...args: string[]): Promise<Run> => vendor.runtime('host', ...args);
const kept = (...args: string[]): Promise<Run> =>
  run(vendor.path('host/bin/hyper-install'), [...args, '--output', 'json'], SHORT_SELF_TEST);

function edit(file: string, from: string | RegExp, to: string): void {
  const path = vendor.path('vendor/manifests', file);
  writeFileSync(path, readFileSync(path, 'utf8').replace(from, to));
}

beforeAll(async () => {
  vendor = await Vendor.create();
  await vendor.publish('tiers', 'export');
  edit('tier-mapping.json', /("id": "raft".*)"basic"/, '$1"core"');
  edit('tier-mapping.json', /("id": "(gossip|crdt|merkle-tree)".*)"core"/g, '$1"pro"');
  edit('tier-mapping.json', '"maxNodes": 8', '"maxNodes": 1');
  edit('tiers/core.yaml', /^support: .*/m, 'support: None.');
  edit('defaults/raft.yaml', 'maxPending: 4096', 'maxPending: 100');
  await vendor.publish('publish');
  registry = await vendor.serveAt('127.0.0.1');
  expect(await vendor.install('host', '--tier', 'core', ...registry)).toMatchObject({ code: 0 });
});
afterAll(() => vendor?.close());

it('the command line describes the installed tier as it is signed', async () => {
  const [tier, raft, gossip, other] = await Promise.all([
    hypersync('tier-info', 'core'),
    hypersync('info', 'raft'),
    hypersync('info', 'gossip'),
    hypersync('tier-info', 'pro'),
  ]);
  const mechanisms = ['vector-clock', 'simple-bft', 'raft'];
  expect(tier).toMatchObject({ stderr: '', json: { tiers: [{ maxNodes: 1, support: 'None.', mechanisms }] } });
  expect(raft.json).toMatchObject({ firstTier: 'core', config: { maxPending: 100 } });
  expect(gossip.json.error.code).toBe('HS-2309');
  expect(other.stderr).toContain('your vendor may have changed them');
});

it('the demo stays within the limit, and its API follows the manifest', async () => {
  expect((await hypersync('demo', '--nodes', '2')).json.error.code).toBe('HS-2013');
  const runtime = vendor.path('host/current/runtime/runtime.mjs');
  const demo = new BackgroundProcess(process.execPath, [runtime, 'demo', '--output', 'json']);
  try {
    const started = JSON.parse(await demo.firstLine());
    expect(started).toMatchObject({ mechanism: 'raft', nodes: [{ id: 'n1' }] });
    const { api } = started.nodes[0];
    expect(await (await fetch(`${api}/v1/tiers/core`)).json()).toMatchObject({ maxNodes: 1, support: 'None.' });
    const migration = await fetch(`${api}/v1/cluster/migration`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ mechanism: 'gossip' }),
    });
    expect(await migration.json()).toMatchObject({ code: 'HS-2309' });
  } finally {
    await demo.stop();
  }
});

it('the installer updates to one with a newer root, which rolls back to an older generation', async () => {
  await vendor.publish('keys', 'rotate', '--role', 'timestamp', '--revoke', 'timestamp-1');
  edit('tiers/core.yaml', 'None.', 'Some.');
  await vendor.publish('publish');
  // `self-update` needs no self-extracting installer, and compressing Node.js for one takes seconds.
  checkOutput((await vendor.publish('installer', 'publish', '--platforms', 'none', '--output', 'json')).json);
  const before = readFileSync(vendor.path('host/bin/hyper-install'), 'utf8');
  expect((await kept('self-update', ...registry)).json).toMatchObject({ outcome: 'updated' });
  expect(readFileSync(vendor.path('host/bin/hyper-install'), 'utf8')).not.toBe(before);
  expect((await kept('upgrade', ...registry)).json).toMatchObject({ generation: 2 });
  expect((await kept('rollback', '--to', '1')).json).toMatchObject({ generation: 1 });
  expect((await kept('self-update', '--rollback')).json).toMatchObject({ outcome: 'rolled-back' });
  expect(readFileSync(vendor.path('host/bin/hyper-install'), 'utf8')).toBe(before);
});
