import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fixedClock } from '@hypersync/base';
import { writeVendorTree } from '@hypersync/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { runProgram } from '../src/index.ts';
import { makeTree, openBench } from './fixture.ts';

function unreadable(tree: string): readonly string[] {
  return ['.', ...readdirSync(tree, { recursive: true, encoding: 'utf8' })].filter((path) => {
    const stats = statSync(join(tree, path));
    return (stats.mode & 0o777) !== (stats.isDirectory() ? 0o755 : path.startsWith('.') ? 0o600 : 0o644);
  });
}

test('a backup is private, and a tree that is restored under umask 077 is readable by every user', async () => {
  const box = mkdtempSync(join(tmpdir(), 'restore-'));
  mkdirSync(join(box, 'unpacked'), { mode: 0o755 });
  const umask = process.umask(0o022);
  onTestFinished(() => void process.umask(umask));
  const { vendor, tree } = await makeTree();
  onTestFinished(() => [box, tree].forEach((path) => rmSync(path, { recursive: true })));
  const output = { write: () => {} };
  const run = (...argv: string[]): Promise<number> =>
    runProgram({ argv, stdout: output, stderr: output, clock: fixedClock(vendor.now), stop: async () => {} });
  const archive = join(box, 'backup.tar');
  expect(await run('backup', '--tree', tree, '--to', join(box, 'copy'))).toBe(0);
  expect(await run('backup', '--tree', tree, '--to', archive)).toBe(0);
  expect([archive, join(box, 'copy')].map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o700]);
  const empty = join(box, 'unpacked');
  expect(await run('verify', '--tree', empty)).toBe(65);
  expect(await run('backup', '--tree', empty, '--to', join(box, 'nothing.tar'))).toBe(65);
  expect(await run('restore', '--from', empty, '--tree', join(box, 'nothing'))).toBe(65);
  expect(await run('verify', '--tree', tree, '--endpoint', 'http://127.0.0.1:1')).toBe(64);
  process.umask(0o077);
  expect(await run('restore', '--from', archive, '--tree', join(box, 'restored/'))).toBe(0);
  expect(await run('restore', '--from', archive, '--tree', join(box, 'restored'))).toBe(64);
  execFileSync('tar', ['-xpf', archive, '-C', join(box, 'unpacked')]);
  expect([unreadable(join(box, 'copy')), unreadable(join(box, 'restored'))]).toEqual([['.'], []]);
  expect(unreadable(join(box, 'unpacked')).filter((path) => path !== '.')).toEqual([]);
});

test('a server that cannot load the changed tree is not healthy until it can', async () => {
  await using bench = await openBench();
  const health = async (): Promise<unknown[]> => {
    const plain = await bench.get('/-/health');
    return [plain.json()['status'], plain.status, (await bench.get('/-/health?strict')).status];
  };
  const before = await health();
  writeFileSync(join(bench.tree, 'access.json'), '{');
  expect(await health()).toEqual(['stale', 200, 503]);
  await writeVendorTree(bench.vendor, bench.tree);
  expect(await health()).toEqual(before);
  expect(before[2]).toBe(200);
});
