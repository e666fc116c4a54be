/**
 * @file Measures what a long history costs, for the benchmark group `releases`. It prints one line of JSON.
 * The argument is the number of releases, which is also the number of customers.
 */
import { once } from 'node:events';
import { cpSync, mkdtempSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { systemClock } from '@hypersync/base';
import { secretOf } from '@hypersync/registry-client';
import {
  buildPackages,
  issueWorkspaceLicense,
  openWorkspace,
  ownCheckout,
  publish,
  setChannel,
  type Workspace,
} from '../../../packages/delivery/publisher/src/index.ts';
import { changeCatalog } from '../../../packages/delivery/publisher/src/publication/change-catalog.ts';
import { withChannelAt } from '../../../packages/delivery/publisher/src/releases/advance-channel.ts';
import { readLineup, withRelease } from '../../../packages/delivery/publisher/src/releases/draft.ts';
import { requireRelease } from '../../../packages/delivery/publisher/src/releases/history.ts';
import { artifactOf } from '../../../packages/delivery/publisher/src/tree/catalog-state.ts';
import { removeTree, setup } from '../harness/shared.ts';
import { PASSPHRASE, Vendor } from '../harness/vendor.ts';

const RAFT = '@hypersync/mechanism-raft';
const COUNT = Number(process.argv[2]);
const ROUNDS = 3;
const passphrase = secretOf(PASSPHRASE);

const build = (workspace: Workspace, version: string) =>
  buildPackages(workspace, { source: ownCheckout(), only: ['raft'], version });

async function timed(action: () => Promise<unknown>): Promise<number> {
  const start = performance.now();
  await action();
  return performance.now() - start;
}

/** Times the first publication of a new vendor, which signs every package. */
async function firstPublication(builds: string): Promise<number> {
  const fresh = await Vendor.empty();
  cpSync(builds, fresh.path('vendor/builds'), { recursive: true });
  const ms = await timed(() => fresh.publish('publish'));
  await fresh.close();
  return ms;
}

/** Adds named releases that each have a new version of one plugin. One change writes them all, to save time. */
async function addHistory(workspace: Workspace): Promise<void> {
  const versions = Array.from({ length: COUNT - 1 }, (_, index) => `2.${index}.0`);
  for (const version of versions) await build(workspace, version);
  await publish(workspace, passphrase, { stage: 'candidate' });
  await changeCatalog(workspace, passphrase, {}, async (state, context) => {
    let { draft } = context;
    const first = readLineup(draft, requireRelease(state, 1));
    for (const version of versions) {
      const plugins = new Map(first.plugins).set(RAFT, {
        ...first.plugins.get(RAFT)!,
        artifact: artifactOf(state, RAFT, version),
      });
      draft = withRelease(
        draft,
        { ...first, plugins },
        { name: `v${version}`, notes: Buffer.from(`"Raft ${version}"`) },
      );
      draft = withChannelAt(draft, 'stable', requireRelease(draft.state, draft.state.release));
    }
    return draft;
  });
}

/** Counts the bytes that the registry sends for one command of the installer, headers included. */
async function transferred(vendor: Vendor, ...args: string[]): Promise<number> {
  let bytes = 0;
  const proxy = createServer((client) => {
    const server = connect(Number(new URL(vendor.address).port), '127.0.0.1');
    server.on('data', (chunk) => (bytes += chunk.length));
    pipeline(client, server, client, () => {});
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const { port } = proxy.address() as AddressInfo;
  const { code, stdout } = await vendor.install(args[0]!, ...args.slice(1), '--registry', `http://127.0.0.1:${port}`);
  proxy.close();
  if (code !== 0) throw new Error(stdout);
  return bytes;
}

const removeShared = setup();
const [young, old] = [await Vendor.create(), await Vendor.create()];
const open = (vendor: Vendor) => openWorkspace({ directory: vendor.path('vendor'), clock: systemClock });
const initialBuilds = mkdtempSync(join(tmpdir(), 'builds-'));
cpSync(young.path('vendor/builds'), initialBuilds, { recursive: true });
const customers = Array.from({ length: COUNT }, (_, index) => `Customer ${index}`);
for (const customer of customers)
  await issueWorkspaceLicense(open(old), passphrase, { customer, tier: 'pro', days: 365 });

await addHistory(open(old));

const times = { first: [] as number[], second: [] as number[], late: [] as number[] };
for (let round = 0; round < ROUNDS; round++) {
  for (const vendor of [young, old]) await build(open(vendor), `3.${round}.0`);
  times.first.push(await firstPublication(initialBuilds));
  times.second.push(await timed(() => young.publish('publish')));
  times.late.push(await timed(() => old.publish('publish')));
}

await old.serve();
const license = await old.license('pro');
await transferred(old, 'follower', '--tier', 'pro', '--license', license);
await transferred(old, 'pinned', '--tier', 'pro', '--license', license, '--release', '7');
const unchanged = await transferred(old, 'follower', 'plan');
await build(open(old), '4.0.0');
await old.publish('publish', '--channel', 'beta', '--name', 'next');
await setChannel(open(old), passphrase, { channel: 'stable', release: 'next', customers: ['Customer', ...customers] });
const bytes = {
  unchanged,
  rollout: await transferred(old, 'follower', 'plan'),
  pinned: await transferred(old, 'pinned', 'plan'),
};
console.log(JSON.stringify({ times, bytes }));
for (const vendor of [young, old]) await vendor.close();
removeTree(initialBuilds);
removeShared();
