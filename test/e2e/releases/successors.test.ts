/** @file Renewals and downgrades on their way from the real publisher through the real registry to the installer. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fsck } from '@hypersync/registry';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { namesIn } from '../../../packages/delivery/publisher/src/tree/tree-transaction.ts';
import { DAY } from '../../../packages/delivery/publisher/src/tree/tuf-author.ts';
import { RAFT, World } from './world.ts';

const PAXOS = '@hypersync/mechanism-paxos';

let world: World;
let token: string;

beforeEach(async () => {
  world = await World.create();
  token = await world.license('Globex');
});
afterEach(() => world[Symbol.asyncDispose]());

const pass = (days: number): void => world.vendor.clock.set(world.vendor.clock.now() + days * DAY);
const renew = (of: string[], serial: string): Promise<unknown> =>
  world.run('license', 'renew', ...of, '--serial', serial);

it('brings a renewal through the registry, a proxy’s metadata package and the vendor’s bundle', async () => {
  const host = await world.installed(token);
  const stranger = await world.installed(await world.license('Initech'));
  pass(400);
  await world.run('publish', '--renew');
  await renew(['--customer', 'Globex'], 'L-2');
  expect(await host.ok('license', '--refresh')).toMatchObject({ changed: true, license: { serial: 'L-2' } });
  expect(await stranger.ok('license', '--refresh')).toMatchObject({ changed: false, license: { state: 'expired' } });

  // A proxy forwards only packuments and tarballs, and still has the expired token.
  await renew(['L-2'], 'L-3');
  const proxy = ['--registry-kind', 'npm', '--token-file', world.file('proxy.token', token)];
  expect(await host.ok('license', '--refresh', ...proxy)).toMatchObject({ changed: true, license: { serial: 'L-3' } });
  await world.release('raft', '1.1.0');
  expect(await host.upgrade(...proxy)).toBe(2);

  await renew(['L-3'], 'L-4');
  const file = join(world.vendor.box, 'bundle.tgz');
  await world.run('bundle', '--tier', 'core', '--out', file);
  host.disk.writeFile('/tmp/bundle.tgz', readFileSync(file), 0o644);
  expect(await host.ok('license', '--offline', '/tmp/bundle.tgz')).toMatchObject({ license: { serial: 'L-4' } });

  await world.run('license', 'revoke', (await world.run('license', 'list')).licenses[0].serial);
  expect(await world.download(RAFT, '1.1.0', token)).toBe(401);
});

it('lets the registry serve a replaced license what its successor covers, and only older files of its own tier', async () => {
  await world.run('license', 'change', '--customer', 'Globex', '--tier', 'Basic', '--serial', 'L-2');
  pass(1);
  await world.vendor.build('1.1.0', ['raft', 'paxos']);
  await world.run('publish');
  const statuses = async (): Promise<number[]> => [
    await world.download(RAFT, '1.1.0', token),
    await world.download(PAXOS, '1.0.0', token),
    await world.download(PAXOS, '1.1.0', token),
  ];
  expect(await statuses()).toEqual([200, 200, 403]);
  expect(await world.host(token).errorOf('--tier', 'pro', '--replacement')).toBe('HS-1301');
  await world.installed(token, '--replacement', '--release', '1');

  await world.run('license', 'change', 'L-2', '--tier', 'PRO');
  expect(await statuses()).toEqual([200, 200, 200]);
});

it('serves no licensed file while the tree lacks the successors, and verifying the tree says so', async () => {
  await renew(['--customer', 'Globex'], 'L-2');
  const { tree } = world.vendor.workspace.paths;
  for (const name of namesIn(join(tree, 'tuf/targets')))
    if (name.includes('successors-')) rmSync(join(tree, 'tuf/targets', name));
  expect(await world.download(RAFT, '1.0.0', token)).toBe(503);
  expect((await fsck(tree, world.vendor.clock)).faults).toMatchObject([
    { message: expect.stringContaining('successors-') },
  ]);

  await world.run('publish', '--renew');
  expect(await world.download(RAFT, '1.0.0', token)).toBe(200);
});
