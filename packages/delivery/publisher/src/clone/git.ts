/** @file What Git knows about a workspace. */
import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { STATE_PATH } from '../tree/catalog-state.ts';
import type { Workspace } from '../workspace.ts';

/** The exit code of `git ls-files --error-unmatch` for a file that Git does not track. */
const NOT_TRACKED = 1;

/**
 * Checks whether a workspace is kept in Git, and so may be one of several copies. If Git fails inside a work tree, the
 * workspace is assumed to be tracked.
 */
export function isTracked({ directory }: Workspace): boolean {
  return isInWorkTree(directory) && listFiles(directory, '--error-unmatch', 'vendor.json').status !== NOT_TRACKED;
}

/** Checks whether the workspace is the checkout of a CI job, whose ignored files are lost when the job ends. */
export function isJobCheckout(workspace: Workspace): boolean {
  const { env = process.env } = workspace;
  return Boolean(env['CI']) && isTracked(workspace);
}

/**
 * Finds a file of the tree that was committed with LF and checked out with CRLF. A few files stand for all, because Git
 * reads each one.
 */
export function findConvertedFile({ directory }: Workspace): string | undefined {
  if (!isInWorkTree(directory)) return undefined;
  const { status, stdout } = listFiles(directory, '--eol', '--', `tree/${STATE_PATH}`, ':(glob)tree/*');
  return status === 0 ? /^i\/lf +w\/crlf .*\t(.+)$/m.exec(stdout)?.[1] : undefined;
}

/** Returns the name and the address with which Git would commit in the workspace, if they are configured. */
export function gitIdentity({ directory, env = process.env }: Workspace): string | undefined {
  const args = ['-c', 'user.useConfigOnly=true', 'var', 'GIT_AUTHOR_IDENT'];
  const { status, stdout } = spawnSync('git', args, { cwd: directory, env, encoding: 'utf8' });
  return status === 0 ? /^.*>/.exec(stdout)?.[0] : undefined;
}

function isInWorkTree(directory: string): boolean {
  const parent = dirname(directory);
  return existsSync(join(directory, '.git')) || (parent !== directory && isInWorkTree(parent));
}

function listFiles(cwd: string, ...args: readonly string[]): SpawnSyncReturns<string> {
  return spawnSync('git', ['ls-files', ...args], { cwd, encoding: 'utf8', maxBuffer: Infinity });
}
