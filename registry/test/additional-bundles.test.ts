// @module-tag slow
import { copyFileSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, onTestFinished, test, vi } from 'vitest';
import { runSigning } from '../../packages/delivery/publisher/test/run-cli.ts';
import { vendorThat } from '../../packages/delivery/publisher/test/test-vendor.ts';
import { createRegistryServer, fsck } from '../src/index.ts';
import { bundlePath } from '../src/tree/tree-files.ts';

const RAFT = bundlePath('@hypersync/mechanism-raft', '1.0.0', 'ml-dsa');

vi.setConfig({ testTimeout: 120_000 });

async function open() {
  const vendor = await vendorThat('published every tier');
  onTestFinished(() => vendor.remove());
  return { vendor, tree: vendor.workspace.paths.tree, clock: vendor.clock };
}

test('an additional bundle is served and mirrored under the access rules of its package', async () => {
  const { vendor, tree, clock } = await open();
  const out = join(vendor.box, 'license.jwt');
  await runSigning(vendor, 'license', 'issue', '--customer', 'Globex', '--tier', 'Basic', '--out', out);
  await runSigning(vendor, 'yank', 'quorum@1.0.0', '--level', 'quarantine', '--reason', 'loses writes');
  const server = await createRegistryServer({ tree, clock });
  onTestFinished(() => server.close());
  const address = await server.listen();
  const licensed = { authorization: `Bearer ${readFileSync(out, 'utf8').trim()}` };
  const get = (path: string, headers: Record<string, string> = licensed) => fetch(`${address}${path}`, { headers });
  const url = (id: string, kind = 'ml-dsa') => `/-/hypersync/bundles/mechanism-${id}-1.0.0.${kind}.sigstore.json`;
  expect(await (await get(url('raft'))).text()).toBe(readFileSync(join(tree, RAFT), 'utf8'));
  const refused = [get(url('raft'), {}), get(url('paxos')), get(url('raft', 'witnessed')), get(url('quorum'))];
  expect((await Promise.all(refused)).map(({ status }) => status)).toEqual([401, 403, 404, 410]);
  const { latest } = (await (await get('/-/package/@hypersync/metadata/dist-tags')).json()) as { latest: string };
  const mirrored = gunzipSync(await (await get(`/@hypersync/metadata/-/metadata-${latest}.tgz`)).arrayBuffer());
  const has = (id: string): boolean => mirrored.includes(`bundles/mechanism-${id}-1.0.0.ml-dsa.sigstore.json`);
  expect(['raft', 'paxos', 'quorum'].map(has)).toEqual([true, false, false]);
});

test('fsck accepts additional bundles, and reports one that is swapped or missing', async () => {
  const { tree, clock } = await open();
  const faults = async () => new Set((await fsck(tree, clock)).faults.map(({ kind, path }) => `${kind} ${path}`));
  expect(await faults()).toEqual(new Set());
  copyFileSync(join(tree, bundlePath('@hypersync/mechanism-paxos', '1.0.0', 'ml-dsa')), join(tree, RAFT));
  expect(await faults()).toEqual(new Set([`unsigned ${RAFT}`]));
  rmSync(join(tree, RAFT));
  expect(await faults()).toEqual(new Set([`missing ${RAFT}`]));
});
