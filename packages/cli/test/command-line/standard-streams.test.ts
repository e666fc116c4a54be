// @module-tag slow
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { installedProgram } from '../shared-installation.ts';

const MAIN = await installedProgram();
const cwd = mkdtempSync(join(tmpdir(), 'hypersync-streams-'));
afterAll(() => rmSync(cwd, { recursive: true }));

/** Runs a shell script in which `"$@"` is the program. */
const shell = (script: string) =>
  spawnSync('bash', ['-o', 'pipefail', '-c', script, 'bash', process.execPath, MAIN], { cwd, encoding: 'utf8' });

it.for([
  ['a full device', '"$@" explain HS-1004 >/dev/full'],
  ['a file that takes only part of it', 'ulimit -f 1; "$@" --help >help.txt'],
])('a command fails if its output goes to %s', ([, script]) => {
  expect(shell(script!)).toMatchObject({ status: 73, stderr: expect.stringContaining('the output is incomplete') });
});

it('a command succeeds if its output goes to a file, or to a reader that has gone away', () => {
  expect(shell('"$@" --help >help.txt && cat help.txt').stdout).toBe(shell('"$@" --help').stdout);
  expect(shell('"$@" --help | true')).toMatchObject({ status: 0, stderr: '' });
});

it.for(['<.', '0>write-only', '<&-'])(
  'a command does not take the unreadable input %s for empty input',
  (redirection) => {
    const { status, stderr } = shell(`"$@" snapshot verify - ${redirection}`);
    expect([status, stderr]).toEqual([78, expect.stringContaining('Standard input cannot be read')]);
  },
);
