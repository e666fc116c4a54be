/** @file The lock and the status in a member's own backup folder. */
import { chmodSync, chownSync, mkdirSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { codes, HyperSyncError } from '@hypersync/base';
import { replaceFileSync } from '@hypersync/base/durable-write';
import { nodeLockFiles } from '@hypersync/base/lock-files';
import type { BackupStatus } from '@hypersync/server/configuration';
import type { Context } from '../../context.ts';
import { writing } from './local-files.ts';
import type { BackupPaths } from './paths.ts';
import type { BackupSettings } from './settings.ts';

const LOCK_WAIT_MS = 120_000;
const LOCK_POLL_MS = 250;

/**
 * Creates the folder, and takes the lock that keeps two runs from numbering or pruning at once.
 * @throws HS-2946 if another process keeps it for two minutes.
 */
export async function lockHome({ environment, report }: Context, { home }: BackupPaths): Promise<Disposable> {
  await writing(home, async () => {
    // The node's user must reach the status, whatever the umask is, and nobody else may list the folder.
    if (mkdirSync(dirname(home), { recursive: true }) !== undefined) chmodSync(dirname(home), 0o755);
    mkdirSync(home, { recursive: true });
    chmodSync(home, 0o711);
  });

  const lock = join(home, 'lock');
  for (let waitedMs = 0; waitedMs < LOCK_WAIT_MS; waitedMs += LOCK_POLL_MS) {
    const release = await writing(lock, async () => tryLock(lock));
    if (release !== null) return { [Symbol.dispose]: release };
    if (waitedMs === 0) report.note('Waiting for another backup command of this member.');
    await delay(LOCK_POLL_MS, undefined, { signal: environment.interrupted });
  }
  throw new HyperSyncError(codes.backupRunning, `Another process holds ${lock}.`);
}

/** Returns the function that releases the lock, or null if another process holds the lock. */
function tryLock(file: string): (() => void) | null {
  const release = nodeLockFiles.acquire(file, 'exclusive');
  // Any user who can read the file can hold a shared lock on it.
  chmodSync(file, 0o600);
  return release;
}

/** Writes the status for the owner and the group of the node's configuration, so that the node can export it. */
export function writeStatus({ status: file, configuration }: BackupPaths, status: BackupStatus): Promise<void> {
  return writing(file, async () => {
    replaceFileSync(file, `${JSON.stringify(status)}\n`, { mode: 0o600 });
    const { uid, gid } = statSync(configuration);
    chmodSync(file, 0o640);
    if (process.geteuid?.() === 0) chownSync(file, uid, gid);
  });
}

/** Returns the status under these settings. What was recorded about another destination does not count. */
export function statusUnder({ target, intervalSeconds }: BackupSettings, recorded: BackupStatus | null): BackupStatus {
  const { last = null, failure = null } = recorded?.destination === target.location ? recorded : {};
  return { destination: target.location, intervalSeconds, last, failure };
}
