import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { fallbackIf, isMissingFile, isSystemCallError, unlessMissing } from '../src/system-error.ts';

const FOLDER = import.meta.dirname;

it.each([join(FOLDER, 'none'), join(import.meta.filename, 'below-a-file')])('%s counts as missing', async (path) => {
  expect(unlessMissing(() => readFileSync(path))).toBeNull();
  expect(await readFile(path).catch(fallbackIf(isMissingFile, 'absent'))).toBe('absent');
});

it('a path that exists but cannot be read does not count as missing', async () => {
  expect(() => unlessMissing(() => readFileSync(FOLDER))).toThrow('EISDIR');
  await expect(readFile(FOLDER).catch(fallbackIf(isMissingFile, null))).rejects.toThrow('EISDIR');
});

it('an invalid argument is not a failed system call', async () => {
  expect(await readFile(FOLDER).catch(isSystemCallError)).toBe(true);
  expect(await readFile('\0').catch(isSystemCallError)).toBe(false);
});
