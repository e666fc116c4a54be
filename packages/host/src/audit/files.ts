import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { LogFiles } from '../storage/log-files.ts';
import { storageError } from '../storage/storage-error.ts';
import { readEntry, type AuditEntry } from './entry.ts';

const SUFFIX = '.ndjson';
const NEWLINE = 0x0a;

/** A write ends with the line that reaches so many bytes: no more than that can be torn. */
export const WRITE_BYTES = 64 * 1024;

/** A file is named by the number of its first entry, so that names are in order. */
export function auditFile(directory: string, first: number): string {
  return join(directory, `${String(first).padStart(12, '0')}${SUFFIX}`);
}

/** Paths, oldest first. Throws HS-2027. */
export async function auditFiles(directory: string, files: LogFiles): Promise<readonly string[]> {
  try {
    const names = await files.list(directory);
    return names
      .filter((name) => /^\d{12}\.ndjson$/.test(name))
      .sort()
      .map((name) => join(directory, name));
  } catch (thrown) {
    throw storageError(thrown, `Reading ${directory}`);
  }
}

/** The whole lines of a file, and what a crash left of one more. Throws HS-2027, HS-2081 for a file that is too large or has a hole. */
export async function linesOf(
  path: string,
  files: LogFiles,
): Promise<{ readonly lines: readonly Uint8Array[]; readonly size: number; readonly torn: boolean }> {
  let bytes: Uint8Array;
  try {
    bytes = await files.read(path, LIMITS.auditFileBytes + LIMITS.auditLineBytes);
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code === 'EFBIG')
      throw new HyperSyncError(codes.auditLogModified, `${path} is larger than any file of an audit log.`, {
        cause: thrown,
      });
    throw storageError(thrown, `Reading ${path}`);
  }
  // Of a write that a power cut tore, a later part may be there without an earlier one: then there are zeros between.
  const hole = bytes.indexOf(0);
  if (hole >= 0 && bytes.length - hole > WRITE_BYTES + LIMITS.auditLineBytes)
    throw new HyperSyncError(
      codes.auditLogModified,
      `${path} has lost what was at byte ${hole}, long before its end.`,
      {
        hint: 'Check the disk. Move the folder audit aside and keep it; the node then begins a new log.',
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

export function lastEntry(lines: readonly Uint8Array[], path: string): AuditEntry | null {
  const line = lines.at(-1);
  return line === undefined ? null : readEntry(line, `${path}:${lines.length}`);
}
