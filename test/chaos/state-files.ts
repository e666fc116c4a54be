/** @file Finds and damages the files in a member's `state` directory. */
import { createHash } from 'node:crypto';
import { closeSync, existsSync, openSync, readFileSync, rmSync, truncateSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import type { Prng } from '@hypersync/consensus-kit';
import { decodeCheckpoint } from '@hypersync/state';
import { readDurable } from '@hypersync/storage';
import { decodeHead } from '../../packages/runtime/state/src/checkpoint/checkpoint.ts';

export const FILE_KINDS = ['segment', 'head', 'checkpoint', 'index.sqlite', 'index.sqlite-wal'] as const;
export type FileKind = (typeof FILE_KINDS)[number];

export const DAMAGE_KINDS = ['flipped bit', 'zeroed page', 'truncation', 'deletion', 'older copy'] as const;
export type DamageKind = (typeof DAMAGE_KINDS)[number];

const PAGE_BYTES = 4096;
const MAX_CHECKPOINT_BYTES = 1024;

/** The names of the files of a member's latest checkpoint, by kind. Segments are listed oldest first. */
export type FilesInUse = Readonly<Record<FileKind, readonly string[]>>;

/**
 * Lists the files that a member's latest checkpoint uses. Returns null if it has none.
 * @throws If the `checkpoint` file or the head is damaged.
 */
export async function filesInUse(directory: string): Promise<FilesInUse | null> {
  const descriptor = await readDurable(join(directory, 'checkpoint'), MAX_CHECKPOINT_BYTES);
  if (descriptor === null) return null;
  const { head } = decodeCheckpoint(descriptor);
  const { blobs } = decodeHead(readBlob(directory, head.hash));
  const ifPresent = (name: string): string[] => (existsSync(join(directory, name)) ? [name] : []);
  return {
    segment: blobs.map(({ hash }) => hash),
    head: [head.hash],
    checkpoint: ['checkpoint'],
    'index.sqlite': ifPresent('index.sqlite'),
    'index.sqlite-wal': ifPresent('index.sqlite-wal'),
  };
}

/** Throws unless the member has a checkpoint, and its head and all its segments match their hashes. */
export async function assertCheckpointIntact(directory: string): Promise<void> {
  const files = await filesInUse(directory);
  if (files === null) throw new Error(`${directory} has no checkpoint`);
  for (const hash of files.segment) readBlob(directory, hash);
}

function readBlob(directory: string, hash: string): Buffer {
  const bytes = readFileSync(join(directory, hash));
  if (createHash('sha256').update(bytes).digest('hex') !== hash) throw new Error(`${hash} does not match its hash`);
  return bytes;
}

/**
 * Damages a file in place, so that a process that has it open sees the damage. Returns a description of it. A file that
 * this kind of damage would not change, such as an empty one, is deleted instead.
 * @param older The earlier content of the file, or for a file that never changes, that of its predecessor.
 */
export function damageFile(path: string, kind: DamageKind, older: Buffer | null, random: Prng): string {
  const bytes = readFileSync(path);
  const offset = bytes.length === 0 ? null : nonzeroOffset(bytes, random);
  if (kind === 'older copy' && older !== null && !older.equals(bytes)) {
    writeFileSync(path, older);
    return 'replaced by an older copy';
  }
  if (kind === 'deletion' || kind === 'older copy' || offset === null) {
    rmSync(path);
    return 'deleted';
  }
  if (kind === 'truncation') {
    truncateSync(path, offset);
    return `truncated to ${offset} of ${bytes.length} bytes`;
  }
  if (kind === 'flipped bit') {
    overwrite(path, offset, Uint8Array.of(bytes.readUInt8(offset) ^ (1 << random.nextInt(8))));
    return `bit flipped at byte ${offset}`;
  }
  const start = offset - (offset % PAGE_BYTES);
  overwrite(path, start, new Uint8Array(Math.min(PAGE_BYTES, bytes.length - start)));
  return `page zeroed at byte ${start}`;
}

/** Picks the offset of a byte that is not zero, since padding holds no data. Returns null if there is none. */
function nonzeroOffset(bytes: Buffer, random: Prng): number | null {
  const start = random.nextInt(bytes.length);
  for (let i = 0; i < bytes.length; i++) {
    const offset = (start + i) % bytes.length;
    if (bytes[offset] !== 0) return offset;
  }
  return null;
}

export function overwrite(file: string, at: number, bytes: Uint8Array): void {
  const handle = openSync(file, 'r+');
  writeSync(handle, bytes, 0, bytes.length, at);
  closeSync(handle);
}
