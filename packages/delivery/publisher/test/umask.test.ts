import { chmodSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { toUtf8 } from '@hypersync/base';
import { expect, it, onTestFinished } from 'vitest';
import { issueWorkspaceLicense, publish } from '../src/index.ts';
import { commitFiles, recoverTree } from '../src/tree/tree-transaction.ts';
import { makeVendorBox } from './test-vendor.ts';

const modeOf = (path: string): number => statSync(path).mode & 0o777;

function unreadable(tree: string): readonly string[] {
  return readdirSync(tree, { recursive: true, encoding: 'utf8' }).filter((path) => {
    const wanted = statSync(join(tree, path)).isDirectory() ? 0o755 : 0o644;
    return !path.startsWith('.publish/') && modeOf(join(tree, path)) !== wanted;
  });
}

it('under umask 022, the files that name customers are private', async () => {
  const umask = process.umask(0o022);
  onTestFinished(() => void process.umask(umask));
  const vendor = await makeVendorBox();
  onTestFinished(() => vendor.remove());
  const { workspace, passphrase } = vendor;
  await issueWorkspaceLicense(workspace, passphrase, { customer: 'Globex', tier: 'core', days: 1 });
  const naming = readdirSync(workspace.directory, { recursive: true, encoding: 'utf8' })
    .map((path) => join(workspace.directory, path))
    .filter((path) => statSync(path).isFile() && readFileSync(path, 'utf8').includes('Globex'));
  expect(new Set(naming.map(modeOf))).toEqual(new Set([0o600]));
});

it('under umask 077, the served files are readable and all others stay private', async () => {
  const umask = process.umask(0o077);
  onTestFinished(() => void process.umask(umask));
  const vendor = await makeVendorBox();
  onTestFinished(() => vendor.remove());
  const { workspace, passphrase } = vendor;
  const { tree, keys, licenses } = workspace.paths;
  await vendor.build();
  await publish(workspace, passphrase);
  const { file } = await issueWorkspaceLicense(workspace, passphrase, { customer: 'Globex', tier: 'core', days: 1 });
  expect(unreadable(tree)).toEqual([]);
  expect([tree, keys, licenses].map(modeOf)).toEqual([0o755, 0o700, 0o700]);
  expect([file, join(tree, '.publish/catalog.json'), join(tree, '.publish/lock')].map(modeOf)).toEqual([
    0o600, 0o600, 0o600,
  ]);

  chmodSync(tree, 0o750);
  const crash = (step: string): void => {
    if (step.startsWith('place')) throw new RangeError('crash');
  };
  expect(() => commitFiles(tree, [{ path: 'packages/@new/one/file', bytes: toUtf8('x') }], crash)).toThrow('crash');
  expect(recoverTree(tree)).toBe(true);
  expect(unreadable(tree)).toEqual([]);
  expect(modeOf(tree), "the vendor's restriction of the whole tree").toBe(0o750);
});
