/** @file Small files that both root and a service read and write. */
import { chownSync, renameSync, rmSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { cannotWrite, codes, HyperSyncError, LIMITS, readUserFile } from '@hypersync/base';
import { flushSync } from '@hypersync/base/durable-write';
import { createOwnedFile } from '@hypersync/base/owned-file';
import { pathExists } from '@hypersync/base/platform';
import { decode, type Shape } from '@hypersync/base/shape';

/** A flat directory with files named `<kind>-<id>.json`. */
export interface RecordFolder {
  file(name: string): string;
  readAll<T>(kind: string, shape: Shape<T>): readonly T[];
}

/**
 * Replaces a file atomically and durably. It gets the owner and the group of its directory, so that what root writes
 * stays readable for the service.
 */
export function writeOwned(path: string, content: string, mode: number): void {
  const [directory, temporary] = [dirname(path), `${path}.${process.pid}.new`];
  try {
    rmSync(temporary, { force: true });
    createOwnedFile(temporary, [Buffer.from(content)], mode);
    const { uid, gid } = statSync(directory);
    if (uid === 0 && process.geteuid?.() === 0) chownSync(temporary, uid, gid);
    flushSync(temporary);
    renameSync(temporary, path);
    flushSync(directory);
  } catch (cause) {
    throw cannotWrite(path, cause);
  }
}

/** Writes a JSON file with {@link writeOwned}. */
export function writeRecord(path: string, value: object, mode = 0o600): void {
  writeOwned(path, `${JSON.stringify(value, null, 2)}\n`, mode);
}

/**
 * Reads a JSON file; null if it does not exist.
 * @throws HS-1004 if it is unreadable or damaged.
 */
export function readRecord<T>(path: string, shape: Shape<T>): T | null {
  if (!pathExists(path)) return null;
  const value = decode(readUserFile(path, LIMITS.enrollmentMessageBytes), shape, LIMITS.enrollmentMessageBytes);
  if (value !== null) return value;
  throw new HyperSyncError(codes.fileUnreadable, `${path} is damaged.`, { hint: 'Restore it from a copy.' });
}
