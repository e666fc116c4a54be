import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { createFileSync, flush, replaceFileSync } from '../src/durable-write.ts';

/** Replaces fsync for modules that are already loaded too, which `vi.mock` cannot do in a shared worker. */
function replaceFsync(replacement: (handle: number) => void): void {
  vi.spyOn(fs, 'fsyncSync').mockImplementation(replacement);
  syncBuiltinESMExports();
}

let directory: string;
let path: string;
beforeEach(() => {
  directory = fs.mkdtempSync(join(tmpdir(), 'durable-write-'));
  path = join(directory, 'file');
  fs.writeFileSync(path, 'old');
});
afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  fs.rmSync(directory, { recursive: true });
});

it('fsyncs the file before the rename and the directory after it', () => {
  const synced: string[] = [];
  replaceFsync((handle) => {
    synced.push(`${fs.fstatSync(handle).isDirectory() ? 'directory' : 'file'}: ${fs.readFileSync(path, 'utf8')}`);
  });
  replaceFileSync(path, 'new');
  expect(synced).toEqual(['file: old', 'directory: new']);
});

it('keeps the old content if fsync fails', () => {
  replaceFsync(() => {
    throw new Error('EIO');
  });
  expect(() => replaceFileSync(path, 'new')).toThrow('EIO');
  expect(fs.readFileSync(path, 'utf8')).toBe('old');
});

it('does not inherit the mode of a leftover temporary file', () => {
  fs.writeFileSync(`${path}.new`, 'leftover', { mode: 0o644 });
  replaceFileSync(path, 'new', { mode: 0o600 });
  expect(fs.statSync(path).mode & 0o777).toBe(0o600);
  expect(fs.readdirSync(directory)).toEqual(['file']);
});

it('refuses to create a file that exists', () => {
  expect(() => createFileSync(path, 'new')).toThrow('EEXIST');
});

it('flushes a directory, and reports a missing path', async () => {
  await flush(directory);
  await expect(flush(join(directory, 'missing'))).rejects.toThrow('ENOENT');
});
