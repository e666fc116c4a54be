/** @file Writes that survive a power cut. They throw the system's errors, which each caller gives its own code. */
import { closeSync, fsyncSync, mkdirSync, openSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { dirname } from 'node:path';

export interface ReplaceOptions {
  /** @default 0o644 */
  readonly mode?: number;
  /** The temporary file, which must be in the same directory. The default is the path with `.new` appended. */
  readonly temporary?: string;
}

/** Replaces a file atomically and durably: writes a temporary file, fsyncs it, renames it and fsyncs the directory. */
export function replaceFileSync(path: string, content: Uint8Array | string, options: ReplaceOptions = {}): void {
  const { mode, temporary = `${path}.new` } = options;
  const directory = dirname(path);
  mkdirSync(directory, { recursive: true });
  rmSync(temporary, { force: true });
  createFileSync(temporary, content, mode);
  renameSync(temporary, path);
  flushSync(directory);
}

/** Creates and fsyncs a file that does not exist yet. The caller must flush the directory. */
export function createFileSync(path: string, content: Uint8Array | string, mode = 0o644): void {
  const file = openSync(path, 'wx', mode);
  try {
    writeFileSync(file, content);
    fsyncSync(file);
  } finally {
    closeSync(file);
  }
}

/** Fsyncs a file or a directory. */
export function flushSync(path: string): void {
  const handle = openSync(path, 'r');
  try {
    fsyncSync(handle);
  } finally {
    closeSync(handle);
  }
}

/** Fsyncs a file or a directory without blocking the thread. */
export async function flush(path: string): Promise<void> {
  const handle = await open(path, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}
