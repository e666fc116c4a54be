import { basename, join } from 'node:path';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { storageError, type LogFiles } from '@hypersync/storage';
import { readEntry, type AuditEntry } from './entry.ts';

const SUFFIX = '.ndjson';
const NEWLINE = 0x0a;

/** A write ends with the line that reaches this size, which bounds how much a crash can tear. */
export const WRITE_BYTES = 64 * 1024;

/** Returns where a node keeps its audit log and the inventory of it. */
export function nodeAuditPaths(dataDir: string): { readonly directory: string; readonly inventory: string } {
  return { directory: join(dataDir, 'audit'), inventory: join(dataDir, 'audit.inventory') };
}

/** Returns the path of an audit file. Files are named after their first entry's number, so names sort in log order. */
export function auditFile(directory: string, first: number): string {
  return join(directory, `${String(first).padStart(12, '0')}${SUFFIX}`);
}

/**
 * Lists the paths of the audit files, oldest first.
 *
 * @throws HS-2027 on an I/O error.
 */
export async function auditFiles(directory: string, files: LogFiles): Promise<readonly string[]> {
  try {
    const names = await files.list(directory);
    return names
      .filter((name) => /^\d{12}\.ndjson$/.test(name))
      .sort()
      .map((name) => join(directory, name));
  } catch (thrown) {
    throw storageError(thrown, `Cannot read ${directory}`);
  }
}

/**
 * Reads the complete lines of an audit file, and reports whether a torn write follows them.
 *
 * @throws HS-2027 on an I/O error.
 * @throws HS-2081 if the file is too large, or has a hole that a torn write cannot explain.
 */
export async function linesOf(
  path: string,
  files: LogFiles,
): Promise<{ readonly lines: readonly Uint8Array[]; readonly size: number; readonly torn: boolean }> {
  let bytes: Uint8Array;
  try {
    bytes = await files.read(path, LIMITS.auditFileBytes + LIMITS.auditLineBytes);
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'EFBIG')
      throw new HyperSyncError(codes.auditLogModified, `${path} exceeds the maximum size of an audit log file.`, {
        cause: thrown,
      });
    throw storageError(thrown, `Cannot read ${path}`);
  }
  // After a power loss, a later part of a write may be on disk without an earlier part. The gap reads as zeros.
  const hole = bytes.indexOf(0);
  if (hole >= 0 && bytes.length - hole > WRITE_BYTES + LIMITS.auditLineBytes)
    throw new HyperSyncError(
      codes.auditLogModified,
      `${path} has lost data at byte ${hole}, too far from its end to be a torn write.`,
      {
        hint: 'Check the disk. Keep the file as evidence, and archive it with the older ones, so that the rest of the log verifies.',
      },
    );
  if (hole >= 0) bytes = bytes.subarray(0, hole);
  const lines: Uint8Array[] = [];
  let start = 0;
  for (let end = bytes.indexOf(NEWLINE); end >= 0; end = bytes.indexOf(NEWLINE, start)) {
    lines.push(bytes.subarray(start, end));
    start = end + 1;
  }
  return { lines, size: start, torn: hole >= 0 || start < bytes.length };
}

/** The least size of an entry. No entry is shorter, because it has two hashes in hex. */
const MIN_LINE_BYTES = 128;

/** Returns a number that no entry in a damaged file exceeds. */
export async function highestNumberIn(path: string, files: LogFiles): Promise<number> {
  const maxBytes = LIMITS.auditFileBytes + LIMITS.auditLineBytes;
  // A file that cannot be read counts as having the maximum size, which still gives an upper bound.
  const { length } = await files.read(path, maxBytes).catch(() => ({ length: maxBytes }));
  return Number(basename(path, SUFFIX)) + Math.floor(length / MIN_LINE_BYTES);
}

/** Parses the last line of a file. Returns null if the file has no lines. */
export function lastEntry(lines: readonly Uint8Array[], path: string): AuditEntry | null {
  const line = lines.at(-1);
  return line === undefined ? null : readEntry(line, `${path}:${lines.length}`);
}
