import { appendFile, mkdir, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { nodeLogFiles } from '@hypersync/storage';

/**
 * Limit on the size of a file to read, because a recording may come from an untrusted source. Nodes write much smaller
 * files.
 */
const MAX_PART_BYTES = 1024 * 1024 * 1024;

/**
 * The file operations that recording needs. Nothing is fsynced, because losing a recording in a power failure is
 * acceptable.
 */
export interface RecordFiles {
  makeFolder(path: string): Promise<void>;
  list(folder: string): Promise<readonly string[]>;
  size(path: string): Promise<number>;
  append(path: string, bytes: Uint8Array): Promise<void>;
  read(path: string): Promise<Uint8Array>;
  remove(path: string): Promise<void>;
}

/** The file operations that a replay needs. */
export type RecordReader = Pick<RecordFiles, 'list' | 'read'>;

/** The recorded inputs of one node in one epoch. */
export interface EpochRecord {
  readonly files: RecordReader;
  readonly directory: string;
}

/** The file operations of Node.js. */
export const nodeRecordFiles: RecordFiles = {
  makeFolder: async (path) => {
    await mkdir(path, { recursive: true, mode: 0o700 });
  },
  list: (folder) => readdir(folder),
  size: async (path) => (await stat(path)).size,
  append: (path, bytes) => appendFile(path, bytes, { mode: 0o600 }),
  read: (path) => nodeLogFiles.read(path, MAX_PART_BYTES),
  remove: (path) => rm(path),
};

/** One file of a run's recording, named `<run>-<part>.record`. */
export interface RecordPart {
  readonly run: number;
  readonly part: number;
  readonly path: string;
}

/** Returns the file that holds one part of a run's recording. */
export function partOf(folder: string, run: number, part: number): RecordPart {
  const name = `${String(run).padStart(6, '0')}-${String(part).padStart(6, '0')}.record`;
  return { run, part, path: join(folder, name) };
}

/** Lists a recording's files in the order in which they were written. */
export async function partsIn(files: RecordReader, folder: string): Promise<RecordPart[]> {
  const parts = (await files.list(folder)).flatMap((name) => {
    const [, run, part] = /^(\d{6,15})-(\d{6,15})\.record$/.exec(name) ?? [];
    return run === undefined ? [] : [partOf(folder, Number(run), Number(part))];
  });
  return parts.sort((a, b) => a.run - b.run || a.part - b.part);
}
