/** @file Finds the repository and the commit of the sources of a build. */
import { spawnSync } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import { join, sep } from 'node:path';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { anyText, decode, flag, nullable, oneOf, record } from '@hypersync/base/shape';
import { readBounded } from '../durable-files.ts';

/** Where one part of a package's sources came from. */
export interface SourceRevision {
  /** `mechanism` is the folder of a vendor's own mechanism. */
  readonly name: 'hypersync' | 'mechanism';
  /** The URL of the remote without credentials, or null if there is none or it is a local path. */
  readonly repository: string | null;
  /** The commit that was checked out, or null if the sources were not in Git. */
  readonly commit: string | null;
  /** Whether the sources differed from that commit. */
  readonly uncommittedChanges: boolean;
}

export const isSourceRevision = record<SourceRevision>({
  name: oneOf('hypersync', 'mechanism'),
  repository: nullable(anyText),
  commit: nullable(anyText),
  uncommittedChanges: flag,
});

/** The revision from which the npm package was packed, relative to the package's root. */
export const REVISION_FILE = 'deployment/dist/revision.json';

/** The folders of a checkout in which a file that Git does not track can change a build. */
const SOURCE_FOLDERS = /^(deployment|installer|manifests|packages|registry|schemas)\//;

/**
 * Returns the revision of a HyperSync checkout, or the one that the installed npm package was packed from.
 * @throws HS-1713 if the package's record is damaged.
 */
export function checkoutRevision(source: string): SourceRevision {
  const root = realpathSync(source);
  const path = join(root, REVISION_FILE);
  // A checkout in which `npm pack` has run has that file too, but may have moved on.
  const packed = existsSync(join(root, 'packages', 'mechanisms')) ? null : readBounded(path, LIMITS.configBytes);
  if (packed === null) {
    const isSource = (file: string, isTracked: boolean): boolean =>
      isWithin(file, root) && (isTracked || SOURCE_FOLDERS.test(`${file.slice(root.length + 1)}/`));
    return revisionOf('hypersync', root, isSource);
  }
  const revision = decode(packed, isSourceRevision);
  if (revision !== null) return revision;
  throw new HyperSyncError(codes.invalidPackageSource, `${path} is damaged.`, { hint: 'Install the package again.' });
}

/**
 * Returns the revision of a vendor's own mechanism. It may import any file of its repository, so every change counts,
 * except in installed libraries and in what the publisher writes to the workspace.
 */
export function mechanismRevision(directory: string, workspace: string): SourceRevision {
  const root = realpathSync(workspace);
  const isWritten = (file: string): boolean =>
    isWithin(directory, root)
      ? ['builds', 'manifests', 'tree'].some((name) => isWithin(file, join(root, name)))
      : isWithin(file, root) && !isWithin(file, directory);
  return revisionOf('mechanism', directory, (file) => !isWritten(file) && !file.split(sep).includes('node_modules'));
}

/** Describes a revision in a few words. */
export function describeRevision({ repository, commit, uncommittedChanges }: SourceRevision): string {
  if (commit === null) return 'no repository or commit';
  const changes = uncommittedChanges ? 'uncommitted changes to ' : '';
  return `${changes}commit ${commit} of ${repository ?? 'a repository without a remote'}`;
}

function revisionOf(
  name: SourceRevision['name'],
  directory: string,
  isSource: (file: string, isTracked: boolean) => boolean,
): SourceRevision {
  // A folder that merely lies in another repository's work tree, as in its node_modules, is not in that commit.
  const found = git(directory, 'rev-parse', '--show-toplevel', 'HEAD', 'HEAD:./package.json');
  const [top, commit] = found?.split('\n') ?? [];
  if (top === undefined || commit === undefined)
    return { name, repository: null, commit: null, uncommittedChanges: false };
  const status = git(directory, 'status', '--porcelain', '-z', '--no-renames', '--untracked-files=normal');
  const changes = status?.split('\0').filter((entry) => entry !== '');
  const remotes = git(directory, 'remote')?.split('\n') ?? [];
  const remote = remotes.includes('origin') ? 'origin' : remotes[0];
  return {
    name,
    repository: remote ? publicUrl(git(directory, 'remote', 'get-url', '--', remote)?.trim() ?? '') : null,
    commit,
    uncommittedChanges: changes?.some((entry) => isSource(join(top, entry.slice(3)), !entry.startsWith('??'))) ?? true,
  };
}

/** Returns a remote as a URL without its user, password and query, or null if it is a path on this machine. */
function publicUrl(remote: string): string | null {
  const url = URL.parse(remote.includes('://') ? remote : remote.replace(/^([^/:]+):(?!:)\/?/, 'ssh://$1/'));
  if (url === null || !['https:', 'http:', 'ssh:', 'git:'].includes(url.protocol)) return null;
  // A password with a slash is parsed as a port and a path.
  if (remote.includes('://') && url.username === '' && remote.includes('@')) return null;
  return `${url.protocol}//${url.host}${url.pathname}`;
}

function isWithin(path: string, folder: string): boolean {
  return `${path}${sep}`.startsWith(`${folder}${sep}`);
}

/** Returns Git's output, or null if Git is missing or fails. */
function git(cwd: string, ...args: readonly string[]): string | null {
  // In a hook, these variables name the hook's repository.
  const { GIT_DIR: _dir, GIT_WORK_TREE: _tree, GIT_INDEX_FILE: _index, ...env } = process.env;
  const options = { cwd, env, encoding: 'utf8', maxBuffer: Infinity } as const;
  const { status, stdout } = spawnSync('git', ['--no-optional-locks', ...args], options);
  return status === 0 ? stdout : null;
}
