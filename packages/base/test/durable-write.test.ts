import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { createFileSync, flush, replaceFileSync } from '../src/durable-write.ts';

vi.mock('node:fs', { spy: true });

let directory: string;
let path: string;
beforeEach(() => {
  directory = fs.mkdtempSync(join(tmpdir(), 'durable-write-'));
  path = join(directory, 'file');
  fs.writeFileSync(path, 'old');
});
afterEach(() => {
  vi.mocked(fs.fsyncSync).mockReset();
  fs.rmSync(directory, { recursive: true });
});

it('fsyncs the file before the rename and the directory after it', () => {
  const synced: string[] = [];
  vi.mocked(fs.fsyncSync).mockImplementation((handle) => {
    synced.push(`${fs.fstatSync(handle).isDirectory() ? 'directory' : 'file'}: ${fs.readFileSync(path, 'utf8')}`);
  });
  replaceFileSync(path, 'new');
  expect(synced).toEqual(['file: old', 'directory: new']);
});

it('keeps the old content if fsync fails', () => {
  vi.mocked(fs.fsyncSync).mockImplementation(() => {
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
