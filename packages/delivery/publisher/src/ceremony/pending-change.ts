/** @file The part of a ceremony that stays in the workspace: the prepared files, and the state that they build on. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { codes, fromUtf8, HyperSyncError, LIMITS, sha512Hex, toUtf8 } from '@hypersync/base';
import { readState } from '../tree/catalog-state.ts';
import { readBounded, writeDurably } from '../durable-files.ts';
import { readKeys, type KeyRecord } from '../keyring.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';
import { readHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import type { CeremonyFile } from './ceremony-file.ts';

export interface PendingChange {
  /** The {@link baseDigest} at the start. */
  readonly base: string;
  readonly ceremony: CeremonyFile;
  readonly keys: readonly KeyRecord[];
  readonly files: readonly TreeFile[];
}

/** Digests everything that a change builds on. A renewal of the snapshot or the timestamp does not alter it. */
export function baseDigest(workspace: Workspace): string {
  const { root, snapshot } = readHeads(workspace.paths.tree);
  const meta = Object.entries(snapshot?.meta ?? {}).map(([name, { version }]) => `${version}.${name}`);
  const state = readState(workspace.paths.tree, workspace.vendor);
  return sha512Hex(toUtf8(JSON.stringify([root?.document.signed.version, meta.sort(), state, readKeys(workspace)])));
}

export function writePending(workspace: Workspace, change: PendingChange): void {
  const files = change.files.map(({ path, bytes }) => ({ path, base64: Buffer.from(bytes).toString('base64') }));
  writeDurably(pendingPath(workspace, change.ceremony.id), toUtf8(JSON.stringify({ ...change, files })));
}

export function readPending(workspace: Workspace, id: string): PendingChange {
  const path = pendingPath(workspace, id);
  const bytes = readBounded(path, LIMITS.pendingCeremonyBytes);
  if (bytes === null)
    throw new HyperSyncError(
      codes.ceremonyStale,
      `The ceremony ${id} is finished, or was started in another workspace.`,
    );
  try {
    const stored = JSON.parse(fromUtf8(bytes)) as Omit<PendingChange, 'files'> & {
      files: { path: string; base64: string }[];
    };
    return {
      ...stored,
      files: stored.files.map((file) => ({ path: file.path, bytes: Buffer.from(file.base64, 'base64') })),
    };
  } catch (cause) {
    throw new HyperSyncError(codes.ceremonyStale, `${path} is damaged.`, { cause });
  }
}

export function removePending(workspace: Workspace, id: string): void {
  rmSync(pendingPath(workspace, id), { force: true });
}

/** Returns the top-level role whose metadata a file is, if any. */
export function roleOf({ path }: TreeFile): string | undefined {
  return /^tuf\/metadata\/(?:\d+\.)?(root|targets|snapshot|timestamp)\.json$/.exec(path)?.[1];
}

function pendingPath(workspace: Workspace, id: string): string {
  return join(workspace.directory, 'ceremonies', `${id}.json`);
}
