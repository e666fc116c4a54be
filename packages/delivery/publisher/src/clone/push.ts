/** @file Saves a publication in the Git remote before it reaches a mirror. */
import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join, parse } from 'node:path';
import { codes, HyperSyncError, redact } from '@hypersync/base';
import { readBucketLocation } from '../bucket/location.ts';
import { readState } from '../tree/catalog-state.ts';
import { fileBase } from '../tree/npm-metadata.ts';
import type { Workspace } from '../workspace.ts';
import { isTracked } from './git.ts';

/** Nothing else is committed, because the folder may hold a secret that no rule of `.gitignore` covers. */
const PUBLISHED_PATHS = ['tree', 'vendor.json', 'mirrors.json', '.gitignore', '.gitattributes'];
const GIT_TIMEOUT_MS = 600_000;

/**
 * Commits and pushes the tree of a workspace that is a clone. A mirror cannot take a version back, so it must not get
 * what the next clone would lack: that clone would sign other metadata under the same numbers. A bucket already has the
 * publication, so a workspace with one is left alone.
 * @throws HS-1767 if Git fails.
 */
export function pushPublication(workspace: Workspace): void {
  const { directory, onProgress } = workspace;
  if (readBucketLocation(directory) !== null || !isTracked(workspace) || git(workspace, 'remote') === '') return;
  const paths = [...PUBLISHED_PATHS.filter((path) => existsSync(join(directory, path))), ...publishedBuilds(workspace)];
  if (git(workspace, 'status', '--porcelain', '--untracked-files=normal', '--', ...paths) !== '') {
    git(workspace, 'add', '--all', '--', ...paths);
    git(workspace, 'commit', '--quiet', '--message', 'Save the publication for the mirrors', '--', ...paths);
  }
  if (git(workspace, 'rev-list', '--max-count=1', 'HEAD', '--not', '--remotes', '--', ...paths) === '') return;
  onProgress({ step: 'push', detail: 'saving the workspace in Git before the mirrors get it' });
  git(workspace, 'push', '--quiet');
}

/** Lists the uncommitted files of the builds that are published. Another build must not slip into the next release. */
function publishedBuilds(workspace: Workspace): readonly string[] {
  const { packages } = readState(workspace.paths.tree, workspace.vendor);
  const published = new Set(
    Object.entries(packages).flatMap(([name, versions]) => Object.keys(versions).map((one) => fileBase(name, one))),
  );
  return git(workspace, 'ls-files', '-z', '--others', '--modified', '--exclude-standard', '--', 'builds')
    .split('\0')
    .filter((path) => published.has(parse(path).name));
}

function git({ directory: cwd, env }: Workspace, command: string, ...args: readonly string[]): string {
  const { status, stdout, stderr, error } = spawnSync('git', [command, ...args], {
    cwd,
    env: { ...process.env, ...env },
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
    maxBuffer: Infinity,
    timeout: GIT_TIMEOUT_MS,
  });
  if (status === 0) return stdout;
  const reason = redact(error?.message ?? stderr.trim()).replaceAll(/\s+/g, ' ');
  throw new HyperSyncError(codes.pushFailed, `git ${command} has failed: ${reason.slice(0, 500)}`);
}
