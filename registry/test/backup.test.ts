// @module-tag slow
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { fixedClock } from '@hypersync/base';
import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { FakeVendor } from '@hypersync/testkit';
import { backup, createRegistryServer } from '../src/index.ts';
import { makeTree } from './fixture.ts';

let tree: string;
let vendor: FakeVendor;
let folder: string;
beforeEach(async () => {
  ({ tree, vendor } = await makeTree());
  folder = mkdtempSync(join(tmpdir(), 'backup-'));
});
afterEach(() => {
  for (const path of [tree, folder]) rmSync(path, { recursive: true, force: true });
});

const clock = () => ({ clock: fixedClock(vendor.now), wait: async () => undefined });

function contents(root: string): Record<string, string> {
  const files = readdirSync(root, { recursive: true, encoding: 'utf8' }).filter((path) =>
    statSync(join(root, path)).isFile(),
  );
  return Object.fromEntries(files.sort().map((path) => [path, readFileSync(join(root, path)).toString('base64')]));
}

test('a directory backup has the same files, passes fsck and can be served', async () => {
  const to = join(folder, 'copy');
  const report = await backup(tree, to, clock());
  checkOutput(report);
  expect(contents(to)).toEqual(contents(tree));
  expect(report).toMatchObject({
    form: 'directory',
    files: Object.keys(contents(tree)).length,
    check: { ok: true, tree: expect.stringContaining(to) },
  });
  const server = await createRegistryServer({ tree: to, clock: fixedClock(vendor.now) });
  await server.close();
});

test('a tar backup is reproducible, and the tar program unpacks it to the same files', async () => {
  for (const name of ['one.tar', 'two.tar']) await backup(tree, join(folder, name), clock());
  expect(readFileSync(join(folder, 'one.tar'))).toEqual(readFileSync(join(folder, 'two.tar')));
  mkdirSync(join(folder, 'unpacked'));
  execFileSync('tar', ['-xf', join(folder, 'one.tar'), '-C', join(folder, 'unpacked')]);
  expect(contents(join(folder, 'unpacked'))).toEqual(contents(tree));
});

test('a tar does not depend on modes, times or hard links, and ends with registry.json', async () => {
  const large = new Uint8Array(3 * 1024 * 1024 + 1).fill(7);
  mkdirSync(join(tree, '.publish'));
  for (const name of ['a', 'b']) writeFileSync(join(tree, '.publish', name), large);
  await backup(tree, join(folder, 'one.tar'), clock());
  rmSync(join(tree, '.publish/b'));
  linkSync(join(tree, '.publish/a'), join(tree, '.publish/b'));
  chmodSync(join(tree, 'access.json'), 0o600);
  utimesSync(join(tree, 'access.json'), 1, 1);
  await backup(tree, join(folder, 'two.tar'), clock());
  expect(readFileSync(join(folder, 'one.tar')).equals(readFileSync(join(folder, 'two.tar')))).toBe(true);
  const names = execFileSync('tar', ['-tf', join(folder, 'two.tar')], { encoding: 'utf8' })
    .trim()
    .split('\n');
  expect(names.slice(-2)).toEqual(['tuf/metadata/timestamp.json', 'registry.json']);
});

test('includes the state of the publisher, but not its lock or staging area', async () => {
  mkdirSync(join(tree, '.publish/staging'), { recursive: true });
  for (const name of ['lock', 'lock-journal', 'staging/0', 'catalog.json'])
    writeFileSync(join(tree, '.publish', name), '{}');
  await backup(tree, join(folder, 'copy'), clock());
  expect(readdirSync(join(folder, 'copy/.publish'))).toEqual(['catalog.json']);
});

/** Simulates a publication during the copy. */
function publishAgain(): void {
  writeFileSync(join(tree, 'registry.json.new'), readFileSync(join(tree, 'registry.json')));
  renameSync(join(tree, 'registry.json.new'), join(tree, 'registry.json'));
}

test('restarts the copy until no publication interferes', async () => {
  let publications = 2;
  let reads = 0;
  const racing = { now: () => (reads++, publications-- > 0 && publishAgain(), vendor.now) };
  const report = await backup(tree, join(folder, 'copy'), { clock: racing, wait: async () => undefined });
  expect(report.check.ok).toBe(true);
  expect(reads).toBeGreaterThan(2);
  expect(contents(join(folder, 'copy'))).toEqual(contents(tree));
});

test('starts again if a publication deletes a file that it has listed', async () => {
  const [to, superseded] = [join(folder, 'copy'), join(tree, 'tuf/targets/superseded.json')];
  writeFileSync(superseded, '{}');
  let waits = 0;
  const running = backup(tree, to, { ...clock(), wait: async () => waits++ });
  // The copy makes its folders after it has listed the tree, and then awaits each file in turn.
  while (!existsSync(`${to}.unfinished`)) await setImmediate();
  rmSync(superseded);
  utimesSync(join(tree, 'tuf/metadata/timestamp.json'), 1, 1);
  expect([(await running).check.ok, waits]).toEqual([true, 1]);
});

test('gives up on a publication that never ends, and leaves nothing behind', async () => {
  mkdirSync(join(tree, '.publish'));
  writeFileSync(join(tree, '.publish/journal.json'), '{}');
  let waits = 0;
  const wait = async (): Promise<void> => {
    waits++;
  };
  await expect(backup(tree, join(folder, 'copy'), { clock: fixedClock(vendor.now), wait })).rejects.toThrow(
    expect.objectContaining({ code: 'HS-1810', exitCode: 75 }),
  );
  expect(waits).toBe(4);
  expect(readdirSync(folder)).toEqual([]);
});

test.each(['copy', 'copy.tar'])('a backup does not present a damaged tree as intact: %s', async (name) => {
  rmSync(join(tree, 'packages/@hypersync/mechanism-raft/-/mechanism-raft-1.0.0.tgz'));
  await expect(backup(tree, join(folder, name), clock())).rejects.toThrow(
    expect.objectContaining({
      code: 'HS-1809',
      message: expect.stringContaining('mechanism-raft-1.0.0.tgz: is missing'),
    }),
  );
  expect(readdirSync(folder)).toEqual([]);
});

test('a backup succeeds with expired metadata, and reports it', async () => {
  const report = await backup(tree, join(folder, 'copy'), { clock: fixedClock(vendor.now + 1000 * 86_400_000) });
  expect(report.check.faults.map((fault) => fault.kind)).toEqual(['stale']);
  expect(existsSync(join(folder, 'copy/registry.json'))).toBe(true);
});

test('a backup overwrites nothing, and is not blocked by the remains of a killed one', async () => {
  mkdirSync(join(folder, 'there'));
  await expect(backup(tree, join(folder, 'there'), clock())).rejects.toThrow(
    expect.objectContaining({ code: 'HS-1005' }),
  );
  mkdirSync(join(folder, 'copy.unfinished'));
  writeFileSync(join(folder, 'copy.unfinished/x'), '');
  await backup(tree, join(folder, 'copy'), clock());
  expect(readdirSync(folder).sort()).toEqual(['copy', 'there']);
  expect(existsSync(join(folder, 'copy/x'))).toBe(false);
});

test('a destination that cannot be created is named in the error', async () => {
  await expect(backup(tree, join(tree, 'access.json/copy'), clock())).rejects.toThrow(
    expect.objectContaining({ code: 'HS-1005', message: expect.stringContaining('access.json/copy') }),
  );
});
