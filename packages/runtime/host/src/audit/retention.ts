import { endOfTurn } from '@hypersync/base/event-loop';
import { nodeLogFiles, storageError, type LogFiles } from '@hypersync/storage';
import type { AuditLog } from './audit-log.ts';
import { readEntry, type AuditEntry } from './entry.ts';
import { auditFiles, lastEntry, linesOf } from './files.ts';
import { checkLink } from './verify-audit.ts';

const DAY_MS = 86_400_000;
/** Entries to verify per turn of the event loop, which the node shares. */
const ENTRIES_PER_TURN = 128;

export interface RetentionOptions {
  readonly directory: string;
  readonly retentionDays: number;
  /** The time in ms since the Unix epoch. */
  readonly now: number;
  /** Whether a legal hold is in force. It is asked before each removal. */
  readonly isHeld: () => boolean;
  readonly files?: LogFiles;
}

/**
 * Removes the oldest files of an audit log while all their entries have expired, and returns their number. Each removal
 * is first recorded with the hash that the rest of the chain starts from. The newest file is never removed, so it is
 * closed once it is a day old.
 *
 * @throws HS-2081 if an expired file was modified. It is kept as evidence.
 * @throws HS-2027 on an I/O error.
 */
export async function applyRetention(log: AuditLog, options: RetentionOptions): Promise<number> {
  const { directory, retentionDays, now, isHeld, files = nodeLogFiles } = options;
  const paths = await auditFiles(directory, files);
  const newest = paths.length === 0 ? null : await firstEntry(paths.at(-1)!, files);
  if (newest !== null && Date.parse(newest.at) <= now - DAY_MS) log.rotate();
  const isExpired = ({ at }: AuditEntry): boolean => Date.parse(at) < now - retentionDays * DAY_MS;
  let removed = 0;
  for (const path of paths.slice(0, -1)) {
    const { lines } = await linesOf(path, files);
    const [last, next] = [lastEntry(lines, path), await firstEntry(paths[removed + 1]!, files)];
    if (last === null || next === null || !isExpired(last) || isHeld()) break;
    checkLink(last, next, `${paths[removed + 1]}:1`);
    if (!(await verifyAll(lines, path, isExpired)) || isHeld()) break;
    const facts = { from: last.number - lines.length + 1, through: last.number, hash: last.hash, retentionDays };
    await log.record({ by: 'node', event: 'audit.pruned', facts });
    if (isHeld()) break;
    await log.release(path);
    try {
      await files.remove(path);
      await files.syncFolder(directory);
    } catch (thrown) {
      throw storageError(thrown, `Cannot remove ${path}`);
    }
    removed++;
  }
  return removed;
}

async function firstEntry(path: string, files: LogFiles): Promise<AuditEntry | null> {
  const [line] = (await linesOf(path, files)).lines;
  return line === undefined ? null : readEntry(line, `${path}:1`);
}

/** Verifies the chain within a file, and tests every entry, because the clock may have been set back. */
async function verifyAll(
  lines: readonly Uint8Array[],
  path: string,
  test: (entry: AuditEntry) => boolean,
): Promise<boolean> {
  let previous: AuditEntry | null = null;
  for (const [i, line] of lines.entries()) {
    const entry = readEntry(line, `${path}:${i + 1}`);
    if (previous !== null) checkLink(previous, entry, `${path}:${i + 1}`);
    if (!test(entry)) return false;
    previous = entry;
    if (i % ENTRIES_PER_TURN === 0) await endOfTurn();
  }
  return true;
}
