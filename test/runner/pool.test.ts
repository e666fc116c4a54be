// @module-tag slow
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { runToCompletion } from '../harness/process.ts';

const pathOf = (relative: string): string => fileURLToPath(new URL(relative, import.meta.url));

it('a worker is replaced after a file that left something behind, and reused after any other', async () => {
  const root = mkdtempSync(join(tmpdir(), 'pool-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  // There are two workers, so each of them gets one of the first two files.
  for (const [index, fixture] of ['untidy', 'untidy', 'tidy', 'tidy', 'tidy'].entries())
    copyFileSync(pathOf(`fixtures/${fixture}.js`), join(root, `${index}.test.ts`));

  const vitest = [pathOf('../../node_modules/vitest/vitest.mjs'), 'run', '--reporter=default'];
  const options = ['--root', root, '--config', pathOf('fixtures/vitest.config.ts'), '--configLoader', 'native'];
  const { code, stdout, stderr } = await runToCompletion(process.execPath, [...vitest, ...options]);

  expect(code, stdout + stderr).toBe(0);
  const reports = [...stdout.matchAll(/(\d)\.test\.ts left (.+) in its worker/g)];
  expect(reports.map(([, file]) => file!).sort()).toEqual(['0', '1']);
  expect(reports[0]![2]!.split(', ')).toEqual(
    expect.arrayContaining([
      'an active Timeout',
      expect.stringMatching(/^an active interval of \d\.test\.ts.*:8$/),
      'an active TCPServerWrap',
      'an active ProcessWrap',
      'a replaced Math.random',
      'a changed $LEFT_BEHIND',
      'another working directory',
    ]),
  );
  const workers = stdout.match(/^worker \d+$/gm)!;
  expect(workers).toHaveLength(3);
  expect(new Set(workers).size).toBeLessThan(3);
});
