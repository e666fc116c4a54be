import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { codes } from '@hypersync/base';
import { ceremoniesFolder, isReserved } from '../../src/ceremony/reservations.ts';

describe('the reservations of open ceremonies', () => {
  let directory: string;
  let file: string;

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'hypersync-reservations-'));
    mkdirSync(ceremoniesFolder(directory));
    file = join(ceremoniesFolder(directory), 'one.json');
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  it('hold for the named role until the given time', () => {
    writeFileSync(file, '{"reserved":{"root":100}}');
    expect(isReserved(directory, 'root', 99)).toBe(true);
    expect(isReserved(directory, 'root', 100)).toBe(false);
    expect(isReserved(directory, 'targets', 99)).toBe(false);
  });

  it.each(['{"reserved":', 'null', '{}', '{"reserved":{"root":"100"}}'])('ignore a file with %s', (text) => {
    writeFileSync(file, text);
    expect(isReserved(directory, 'root', 99)).toBe(false);
  });

  it('ignore other entries of the folder', () => {
    mkdirSync(join(ceremoniesFolder(directory), 'archive'));
    expect(isReserved(directory, 'root', 99)).toBe(false);
  });

  it('report a file that cannot be read', () => {
    symlinkSync(file, file);
    expect(() => isReserved(directory, 'root', 99)).toThrow(expect.objectContaining({ code: codes.fileUnreadable }));
  });
});
