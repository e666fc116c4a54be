import { chmodSync, mkdtempSync, readFileSync, statfsSync } from 'node:fs';
import { freemem } from 'node:os';
import { join } from 'node:path';

const MEMORY_DISK = '/dev/shm';
const MIN_SPACE_BYTES = 2 * 2 ** 30;
const MIN_MEMORY_BYTES = 6 * 2 ** 30;

/**
 * Creates a folder in memory for temporary files, where the tests' many flushes cost nothing. Returns null if the user
 * has chosen a folder, or if the machine has no such file system that is large enough and can run programs.
 */
export function createMemoryFolder(): string | null {
  if (process.env['TMPDIR'] !== undefined || process.platform !== 'linux') return null;
  const mounts = readFileSync('/proc/self/mounts', 'utf8').split('\n');
  const mount = mounts.findLast((line) => line.includes(` ${MEMORY_DISK} tmpfs rw`));
  if (mount === undefined || mount.includes('noexec')) return null;
  const { bavail, bsize } = statfsSync(MEMORY_DISK);
  if (bavail * bsize < MIN_SPACE_BYTES || freemem() < MIN_MEMORY_BYTES) return null;

  const folder = mkdtempSync(join(MEMORY_DISK, 'test-'));
  // Some tests run programs as another user.
  chmodSync(folder, 0o1777);
  return folder;
}
