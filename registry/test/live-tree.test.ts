import { fixedClock } from '@hypersync/base';
import { writeVendorTree } from '@hypersync/testkit';
import { mkdirSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createRegistryServer } from '../src/index.ts';
import { makeTree, openBench, type Bench } from './fixture.ts';

const RAFT = '@hypersync/mechanism-raft';
const BUNDLE = '/-/hypersync/bundles/mechanism-raft-1.0.0.sigstore.json';

function listening(): { errors: string[]; logger: NonNullable<Parameters<typeof createRegistryServer>[0]['logger']> } {
  const errors: string[] = [];
  const error = (facts: object): void => void errors.push(JSON.stringify(facts));
  return { errors, logger: { info: () => undefined, warn: () => undefined, error } };
}

async function publishRevocation(bench: Bench): Promise<void> {
  bench.vendor.revokedSerials.push('L-0001');
  bench.vendor.publish();
  await writeVendorTree(bench.vendor, bench.tree);
}

test('the first request after a publication sees it, however recently the tree was checked', async () => {
  await using bench = await openBench({ server: { recheckMs: 3_600_000 } });
  const token = await bench.vendor.license('pro');
  const journal = join(bench.tree, '.publish/journal.json');
  mkdirSync(join(bench.tree, '.publish'));
  writeFileSync(journal, '{}');
  await publishRevocation(bench);
  expect((await bench.get('/-/whoami', { token })).status).toBe(200);
  rmSync(journal);
  const answers = await Promise.all([1, 2, 3].map(() => bench.get('/-/whoami', { token })));
  expect(answers.map(({ status }) => status)).toEqual([401, 401, 401]);
});

test('an inaccessible journal is an error, not an endless publication', async () => {
  const { errors, logger } = listening();
  await using bench = await openBench({ server: { logger } });
  const token = await bench.vendor.license('pro');
  // This fails for every user, in the same way as a directory that belongs to another user.
  const folder = join(bench.tree, '.publish');
  symlinkSync('.publish', folder);
  await publishRevocation(bench);
  for (let i = 0; i < 3; i++) expect((await bench.get('/-/whoami', { token })).status).toBe(200);
  expect(errors).toEqual([expect.stringContaining('.publish/journal.json')]);
  await expect(createRegistryServer({ tree: bench.tree, clock: fixedClock(bench.vendor.now) })).rejects.toMatchObject({
    code: 'HS-1808',
  });
  rmSync(folder);
  expect((await bench.get('/-/whoami', { token })).status).toBe(401);
});

test('a publication whose last file arrives late is served as soon as it is complete', async () => {
  const { errors, logger } = listening();
  await using bench = await openBench({ server: { logger } });
  const token = await bench.vendor.license('pro');
  await publishRevocation(bench);
  const targets = join(bench.tree, 'tuf/targets');
  renameSync(targets, `${targets}.late`);
  for (let i = 0; i < 3; i++) expect((await bench.get('/-/whoami', { token })).status).toBe(200);
  expect(errors).toHaveLength(1);
  renameSync(`${targets}.late`, targets);
  expect((await bench.get('/-/whoami', { token })).status).toBe(401);
});

test('bundles, the timestamp and roots are served from the same snapshot of the tree as everything else', async () => {
  await using bench = await openBench();
  const { vendor, tree } = bench;
  const token = await vendor.license('pro');
  const addresses = [BUNDLE, '/-/hypersync/tuf/metadata/timestamp.json', '/-/hypersync/tuf/metadata/2.root.json'];
  const answers = async (): Promise<readonly string[]> =>
    Promise.all(addresses.map(async (address) => (await bench.get(address, { token })).body.toString()));
  const before = await answers();
  mkdirSync(join(tree, '.publish'));
  writeFileSync(join(tree, '.publish/journal.json'), '{}');
  await vendor.addPlugin('raft', '1.0.0');
  vendor.publish();
  vendor.repository.rotateRoot();
  await writeVendorTree(vendor, tree);
  expect(await answers()).toEqual(before);
  rmSync(join(tree, '.publish/journal.json'));
  const { files } = vendor.repository;
  const published = [
    vendor.artifacts.get(`${RAFT}@1.0.0`)?.bundle,
    files.get('metadata/timestamp.json'),
    files.get('metadata/2.root.json'),
  ];
  expect(await answers()).toEqual(published.map((bytes) => Buffer.from(bytes ?? []).toString()));
});

test.each([
  [`packages/${RAFT}/-`, BUNDLE, 'mechanism-raft-1.0.0.sigstore.json'],
  ['tuf/metadata', '/-/hypersync/tuf/metadata/2.root.json', '2.root.json'],
])('a change to only %s is picked up', async (folder, address, name) => {
  await using bench = await openBench();
  const { vendor, tree } = bench;
  const token = await vendor.license('pro');
  const before = (await bench.get(address, { token })).body;
  await vendor.addPlugin('raft', '1.0.0');
  vendor.repository.rotateRoot();
  const other = await makeTree(vendor);
  expect(readdirSync(join(other.tree, folder))).toContain(name);
  renameSync(join(other.tree, folder, name), join(tree, folder, name));
  rmSync(other.tree, { recursive: true });
  const after = await bench.get(address, { token });
  expect(after.status).toBe(200);
  expect(after.body).not.toEqual(before);
  if (address === BUNDLE) expect(after.headers['cache-control']).toBe('private, no-cache');
});
