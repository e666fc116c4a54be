/** @file Clones of a vendor's workspace, as CI jobs have them. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { openWorkspace } from '../../src/index.ts';
import type { VendorBox } from '../test-vendor.ts';

export const GIT_ENV = {
  PATH: process.env['PATH'],
  GIT_AUTHOR_NAME: 'CI',
  GIT_COMMITTER_NAME: 'CI',
  EMAIL: 'ci@acme.example',
};

export function git(cwd: string, ...args: readonly string[]): string {
  return execFileSync('git', args, { cwd, env: GIT_ENV, encoding: 'utf8', stdio: 'pipe' });
}

/** Commits a workspace, and returns a fresh clone of it that has been given the keys. */
export function cloneOf(vendor: VendorBox, ...flags: readonly string[]): VendorBox {
  const { directory: origin, paths, env, clock } = vendor.workspace;
  git(origin, 'init');
  git(origin, 'add', '--all');
  git(origin, 'commit', '--allow-empty', '--message', 'Save');
  const directory = mkdtempSync(join(vendor.box, 'clone-'));
  git(origin, 'clone', ...flags, origin, directory);
  cpSync(paths.keys, join(directory, 'keys'), { recursive: true });
  return { ...vendor, workspace: openWorkspace({ directory, clock, env }) };
}

const MAIN = fileURLToPath(new URL('../../src/main.ts', import.meta.url));
/** A `hyper-publish` whose clock is the variable NOW, because the toy vendor lives in the future. */
export const PROGRAM = `#!/bin/sh\nexec '${process.execPath}' "--import=data:text/javascript,Date.now=()=>$NOW" '${MAIN}' "$@"`;
