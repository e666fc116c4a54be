/** @file Decides whether a new snapshot may take the place of a file. */
import { existsSync } from 'node:fs';
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { SnapshotReader, type SnapshotHead } from '@hypersync/host';
import { usageError, type Context } from '../context.ts';
import { plain } from '../report.ts';
import { detectFileKind, type FileKind } from './file-kind.ts';
import { linesIn, type SnapshotSummary } from './file.ts';
import { fileInput } from './input.ts';

/** `unproven` means that the old file does not name its cluster, so it may be the only backup of another one. */
export type Replacement = 'safe' | 'unproven';

/** @throws If a path holds something that a snapshot must never replace, not even with `--force`. */
export async function requireOrdinaryFile(path: string): Promise<FileKind> {
  const kind = await detectFileKind(path);
  const hint = 'Name another file for the snapshot.';
  if (kind === 'key-backup')
    throw usageError(
      `${path} is a backup of the data keys, which a snapshot does not contain. It was not replaced.`,
      hint,
    );
  if (kind === 'special')
    throw new HyperSyncError(codes.fileUnwritable, `${path} is not a regular file. It was not replaced.`, { hint });
  return kind;
}

/** @throws HS-1002 if a path holds anything but a snapshot of HyperSync. */
export function requireSnapshotOrNothing(path: string, kind: FileKind): void {
  if (kind === 'other') throw wouldBeLost(path, 'is not a snapshot');
  if (kind === 'etcd') throw wouldBeLost(path, 'is a snapshot of etcd');
  if (kind === 'unknown' && existsSync(path)) throw wouldBeLost(path, 'cannot be read');
}

/** @throws HS-1002 unless the new snapshot is a later state of the cluster whose snapshot the file holds. */
export async function judgeReplacement(context: Context, file: string, next: SnapshotSummary): Promise<Replacement> {
  const { head, entries } = await readStart(context, file);
  if (head === null) return 'safe';
  const { cluster } = next.head;
  if (head.partial === true) throw wouldBeLost(file, 'holds the data that a migration has dropped');
  if (head.cluster !== undefined && cluster !== undefined && head.cluster !== cluster)
    throw wouldBeLost(file, `is the backup of another cluster, from ${head.at}`);
  if (entries > 0 && next.entries === 0) throw wouldBeLost(file, `has keys from ${head.at}, and the cluster has none`);
  if (isLater(head, next.head)) throw wouldBeLost(file, `is from ${head.at}, and has a later state than this node`);
  return head.cluster === undefined && cluster !== undefined && entries > 0 ? 'unproven' : 'safe';
}

/** Reads the header and the first entry of a file, as far as it has them. */
async function readStart(context: Context, file: string): Promise<SnapshotReader> {
  const reader = new SnapshotReader(file);
  if (!existsSync(file)) return reader;
  try {
    for await (const line of linesIn(context, await fileInput(file))) if (reader.read(line) !== null) break;
  } catch (thrown) {
    const { code } = errorFrom(thrown);
    if (code !== codes.snapshotCorrupt && code !== codes.malformedJson) throw thrown;
  }
  return reader;
}

function isLater({ position: old }: SnapshotHead, { position: next }: SnapshotHead): boolean {
  if (old.epoch !== next.epoch) return old.epoch > next.epoch;
  return old.class === 'total-order' && next.class === 'total-order' && old.index > next.index;
}

function wouldBeLost(path: string, reason: string): HyperSyncError {
  return usageError(
    plain(`${path} ${reason}. It was not replaced.`),
    'Move the file away, or name another one. To give up its content, pass --force.',
  );
}
