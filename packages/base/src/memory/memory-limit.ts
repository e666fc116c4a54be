/** @file The memory limit of this process. */
import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { dirname, join } from 'node:path';
import { formatSize, parseSize } from '../encoding/size.ts';
import { HyperSyncError } from '../error.ts';
import { codes } from '../errors/codes.ts';
import { orElse } from '../platform/proc.ts';

const MIB = 2 ** 20;

/** The lowest limit within which a node stays under any load. */
export const MIN_MEMORY_LIMIT = 256 * MIB;

/**
 * Returns the lower of `HYPERSYNC_MEMORY_LIMIT` and the memory that the system allows.
 * @throws HS-1002 if the variable is invalid.
 */
export function memoryLimit(variable = process.env['HYPERSYNC_MEMORY_LIMIT'], allowed = allowedMemory()): number {
  if (variable === undefined || variable === '') return allowed;
  const bytes = parseSize(variable);
  if (bytes !== null && bytes >= MIN_MEMORY_LIMIT) return Math.min(bytes, allowed);
  throw new HyperSyncError(
    codes.invalidUsage,
    `HYPERSYNC_MEMORY_LIMIT must be a size of at least ${formatSize(MIN_MEMORY_LIMIT)}, with the unit MiB or GiB.`,
    { hint: 'Set it to a size such as 512MiB or 2GiB, or unset it.' },
  );
}

/**
 * Returns the machine's memory, or the limit of this process's control groups if that is lower.
 * `process.constrainedMemory()` is not used, because under cgroup v1 it takes a reservation for a limit.
 */
export function allowedMemory(systemRoot = '/'): number {
  return Math.min(totalmem(), controlGroupLimit(systemRoot));
}

/** Returns the lowest memory limit of this process's control group and its ancestors, or Infinity if none has one. */
export function controlGroupLimit(systemRoot = '/'): number {
  const groups = readIfPresent(join(systemRoot, 'proc/self/cgroup'));
  const inVersion1 = /^\d+:memory:(\/.*)$/m.exec(groups)?.[1];
  const mount = join(systemRoot, 'sys/fs/cgroup', inVersion1 === undefined ? '' : 'memory');
  const files = inVersion1 === undefined ? ['memory.max', 'memory.high'] : ['memory.limit_in_bytes'];
  let lowest = Infinity;
  for (let group = inVersion1 ?? /^0::(\/.*)$/m.exec(groups)?.[1] ?? '/'; ; group = dirname(group)) {
    // A missing file and the value `max` both mean that the group sets no limit.
    for (const file of files) lowest = Math.min(lowest, Number(readIfPresent(join(mount, group, file))) || Infinity);
    if (group === '/') return lowest;
  }
}

/** Other systems, and containers that hide the groups above their own, lack some of these files. */
function readIfPresent(path: string): string {
  return orElse(() => readFileSync(path, 'utf8'), '');
}
