import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes } from '@hypersync/base';
import { expect, it, onTestFinished } from 'vitest';
import { hasEpochs } from '../src/configuration/data-directory.ts';

function newDataDir(): string {
  const dataDir = mkdtempSync(join(tmpdir(), 'hypersync data '));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  return dataDir;
}

it('a node has been part of a cluster only if its directory holds an epoch', () => {
  const dataDir = newDataDir();
  expect(hasEpochs(dataDir)).toBe(false);
  mkdirSync(join(dataDir, 'epochs'));
  expect(hasEpochs(dataDir)).toBe(false);
  mkdirSync(join(dataDir, 'epochs', '1'));
  expect(hasEpochs(dataDir)).toBe(true);
});

it('a directory that cannot be read is not taken for that of a new node', () => {
  const dataDir = newDataDir();
  // Unlike a missing permission, a loop also stops root.
  symlinkSync('epochs', join(dataDir, 'epochs'));
  expect(() => hasEpochs(dataDir)).toThrow(expect.objectContaining({ code: codes.fileUnreadable }));
});
