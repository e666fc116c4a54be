/** @file Records who changed the tree, when, and with which command. Like the state, the log is never served. */
import { hostname, userInfo } from 'node:os';
import { join } from 'node:path';
import { codes, fromUtf8, HyperSyncError, redact, toUtf8 } from '@hypersync/base';
import { anyText, clip, count, decode, list, nullable, record } from '@hypersync/base/shape';
import { gitIdentity } from '../clone/git.ts';
import { readBounded } from '../durable-files.ts';
import type { Workspace } from '../workspace.ts';
import { namesIn, type TreeFile } from './tree-transaction.ts';

const FOLDER = '.publish/changes';
const MAX_DETAILS = 20;

/** One change of the tree. */
export interface LoggedChange {
  readonly time: string;
  readonly publishedBy: string;
  /** The command without its arguments, such as `channel set`. Null if a program called the library. */
  readonly command: string | null;
  /** The numbers of the releases that it made. */
  readonly releases: readonly number[];
  /** What else it did, as its plan said. */
  readonly details: readonly string[];
}

const isLoggedChange = record<LoggedChange>({
  time: anyText,
  publishedBy: anyText,
  command: nullable(anyText),
  releases: list(count),
  details: list(anyText),
});

/** Whether a path, relative to the tree, is a file of the log. */
export function isLogPath(path: string): boolean {
  return path.startsWith(`${FOLDER}/`);
}

/** Returns the month's file with one more line. The other lines are not parsed, so they cannot block a recall. */
export function logFile(tree: string, change: LoggedChange): TreeFile {
  const path = `${FOLDER}/${change.time.slice(0, 7)}.jsonl`;
  const omitted = change.details.length - MAX_DETAILS;
  const details = [...change.details.slice(0, MAX_DETAILS), ...(omitted > 0 ? [`And ${omitted} more.`] : [])];
  const line = toUtf8(`${JSON.stringify({ ...change, details })}\n`);
  return { path, bytes: Buffer.concat([readBounded(join(tree, path), Infinity) ?? new Uint8Array(), line]) };
}

/**
 * Reads the log, oldest change first.
 * @throws HS-1710 if a line is damaged.
 */
export function readLog(tree: string): readonly LoggedChange[] {
  return namesIn(join(tree, FOLDER)).flatMap((name) => {
    const path = join(tree, FOLDER, name);
    const lines = fromUtf8(readBounded(path, Infinity) ?? new Uint8Array()).split('\n');
    return lines.flatMap((line, index) => {
      const change = line === '' ? [] : decode(toUtf8(line), isLoggedChange, Infinity);
      if (change !== null) return change;
      const hint = 'Restore the file from Git, from the bucket or from a backup.';
      throw new HyperSyncError(codes.treeInconsistent, `Line ${index + 1} of ${path} is damaged.`, { hint });
    });
  });
}

/** Names who runs the publisher: the actor and the run of a CI job, or else Git's identity, or else the account. */
export function publisherOf(workspace: Workspace): string {
  const { env = process.env } = workspace;
  const [actor, run] = jobOf(env);
  const who = actor || gitIdentity(workspace) || `${accountName()}@${hostname()}`;
  return clip(redact(run ? `${who} (${run})` : who), 300);
}

type Variable = string | undefined;

function jobOf(env: NonNullable<Workspace['env']>): readonly [actor: Variable, run: Variable] {
  const url = (...parts: readonly Variable[]): Variable => (parts.every(Boolean) ? parts.join('') : undefined);
  if (env['GITHUB_RUN_ID'] || env['GITHUB_ACTOR']) {
    const run = url(env['GITHUB_SERVER_URL'], '/', env['GITHUB_REPOSITORY'], '/actions/runs/', env['GITHUB_RUN_ID']);
    return [env['GITHUB_TRIGGERING_ACTOR'] || env['GITHUB_ACTOR'], run ?? url('run ', env['GITHUB_RUN_ID'])];
  }
  if (env['TF_BUILD']) {
    const project = url(env['SYSTEM_COLLECTIONURI'], env['SYSTEM_TEAMPROJECT']);
    return [env['BUILD_REQUESTEDFOR'], url(project, '/_build/results?buildId=', env['BUILD_BUILDID'])];
  }
  return [
    env['GITLAB_USER_LOGIN'] || env['CIRCLE_USERNAME'] || env['BUILDKITE_BUILD_CREATOR'] || env['BUILD_USER_ID'],
    env['CI_JOB_URL'] || env['CIRCLE_BUILD_URL'] || env['BUILDKITE_BUILD_URL'] || env['BUILD_URL'],
  ];
}

function accountName(): string {
  try {
    return userInfo().username;
  } catch {
    // The only failure is a user ID without an entry in the password database, as in many containers.
    return `user ${process.getuid?.()}`;
  }
}
