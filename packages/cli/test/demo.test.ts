// @module-tag slow
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, expect, it, vi } from 'vitest';
import { hostWith } from '../../runtime/api/test/running.ts';
import { programWith } from './program.ts';

afterEach(() => void vi.unstubAllEnvs());

it('demo says why its nodes do not start, and leaves nothing behind', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'hypersync demo '));
  vi.stubEnv('TMPDIR', folder);
  // Run from source, a node has no trust anchor and reports that.
  const self = [process.execPath, fileURLToPath(new URL('../src/main.ts', import.meta.url))];
  const { code, err } = await programWith({ self }, hostWith('raft'), 'demo');
  expect([code, err]).toEqual([
    80,
    expect.stringMatching(/error HS-2001 [^]*Node "n\d": This runtime has no trust anchor/),
  ]);
  expect(readdirSync(folder)).toEqual([]);
  rmSync(folder, { recursive: true });
});
