/** @file The kinds of file in a data directory. */
import { readdirSync } from 'node:fs';
import { join, relative, sep } from 'node:path';

/** The paths of each kind. Heads and segments are both named by their hash. */
const PATHS = {
  segment: /^state\/[0-9a-f]{64}$/,
  head: /^state\/[0-9a-f]{64}$/,
  checkpoint: /^state\/checkpoint$/,
  'index.sqlite': /^state\/index\.sqlite$/,
  'index.sqlite-wal': /^state\/index\.sqlite-wal$/,
  node: /^node$/,
  lives: /^lives$/,
  'lives.copy': /^lives\.copy$/,
  checkpointed: /^checkpointed$/,
  begin: /^epochs\/\d+\/begin$/,
  used: /^epochs\/\d+\/used$/,
  length: /^epochs\/\d+\/length$/,
  'log segment': /^epochs\/\d+\/log\/\d+\.log$/,
  'log image': /^epochs\/\d+\/log\/\d+\.image$/,
  lock: /^(epochs\/\d+\/log\/)?lock$/,
} as const;

export type FileKind = keyof typeof PATHS;

export const FILE_KINDS = Object.keys(PATHS) as readonly FileKind[];

/** Files that are being written, and that a node removes when it starts. */
const TEMPORARY = /\.new$|-journal$/;

export interface DataFile {
  readonly kind: FileKind;
  readonly path: string;
}

/**
 * Lists a data directory. A file of an unknown kind is an error, so that a new kind cannot go untested.
 *
 * @param heads The hashes of the heads of its checkpoints.
 */
export function listDataFiles(directory: string, heads: ReadonlySet<string>): DataFile[] {
  const files: DataFile[] = [];
  for (const entry of readdirSync(directory, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile() || TEMPORARY.test(entry.name)) continue;
    const path = join(entry.parentPath, entry.name);
    const name = relative(directory, path).replaceAll(sep, '/');
    const kind = heads.has(entry.name) ? 'head' : FILE_KINDS.find((candidate) => PATHS[candidate].test(name));
    if (kind === undefined) throw new Error(`${name} is a file of an unknown kind`);
    files.push({ kind, path });
  }
  return files.sort((a, b) => (a.path < b.path ? -1 : 1));
}
