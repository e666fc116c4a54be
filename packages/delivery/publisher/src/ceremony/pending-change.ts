/** @file The part of a ceremony that stays in the workspace: the prepared files, and the state that they build on. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { codes, fromUtf8, HyperSyncError, LIMITS, sha512Hex, toUtf8 } from '@hypersync/base';
import { Metadata, MetadataKind } from '@tufjs/models';
import { readState, type CatalogState } from '../tree/catalog-state.ts';
import { readBounded, writeDurably } from '../durable-files.ts';
import { readKeys, type KeyRecord } from '../keyring.ts';
import { namesIn, type TreeFile } from '../tree/tree-transaction.ts';
import { indexDigestsIn, readHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import type { CeremonyFile } from './ceremony-file.ts';
import type { PlannedBundle } from './deferral.ts';
import { ceremoniesFolder, type Reservations } from './reservations.ts';

/** A change that waits for the holders' signatures, as stored in `ceremonies/<id>.json`. */
export interface PendingChange {
  /** The {@link baseDigest} at the start. */
  readonly base: string;
  readonly ceremony: CeremonyFile;
  readonly keys: readonly KeyRecord[];
  /** The files for the tree, or those of the bundle. */
  readonly files: readonly TreeFile[];
  /** Present if the ceremony signs an offline bundle. */
  readonly bundle?: PlannedBundle;
  /** Absent in a ceremony that release 0.2.0 started. */
  readonly reserved?: Reservations;
  /** The state at the start. Absent in a ceremony that release 0.2.0 started, and in a recovery. */
  readonly baseState?: CatalogState;
}

/**
 * Digests everything that a change builds on: the state, the key list and the indexes. No metadata renewal alters them.
 */
export function baseDigest(workspace: Workspace): string {
  const { tree } = workspace.paths;
  return digestOf([readState(tree, workspace.vendor), readKeys(workspace), indexDigestsIn(readHeads(tree).snapshot)]);
}

/** Checks that nothing but metadata renewals has been published since a ceremony started. */
export function isOnlyRenewed(workspace: Workspace, { base, ceremony }: PendingChange): boolean {
  if (baseDigest(workspace) === base) return true;
  // Release 0.2.0 also digested the version of every role, so find the snapshot that was current at the start.
  const content = [readState(workspace.paths.tree, workspace.vendor), readKeys(workspace)];
  const folder = join(workspace.paths.tree, 'tuf', 'metadata');
  const snapshots = namesIn(folder).filter((name) => name.endsWith('.snapshot.json'));
  const listings = new Set(['[]', ...snapshots.map((name) => JSON.stringify(listedVersions(join(folder, name))))]);
  return listings
    .values()
    .some((listing) => digestOf([ceremony.roots.length, JSON.parse(listing), ...content]) === base);
}

function listedVersions(snapshot: string): readonly string[] {
  const text = fromUtf8(readBounded(snapshot, LIMITS.tufTargetsBytes) ?? new Uint8Array());
  const { meta } = Metadata.fromJSON(MetadataKind.Snapshot, JSON.parse(text)).signed;
  return Object.entries(meta)
    .map(([name, { version }]) => `${version}.${name}`)
    .sort();
}

function digestOf(parts: readonly unknown[]): string {
  return sha512Hex(toUtf8(JSON.stringify(parts)));
}

/** Stores a pending change under the ID of its ceremony. */
export function writePending(workspace: Workspace, change: PendingChange): void {
  const files = change.files.map(({ path, bytes }) => ({ path, base64: Buffer.from(bytes).toString('base64') }));
  writeDurably(pendingPath(workspace, change.ceremony.id), toUtf8(JSON.stringify({ ...change, files })), 0o600);
}

/**
 * Reads the pending change of a ceremony.
 * @throws HS-1742 if it is missing or damaged.
 */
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

/** Deletes the pending change of a finished ceremony. */
export function removePending(workspace: Workspace, id: string): void {
  rmSync(pendingPath(workspace, id), { force: true });
}

/** Returns the TUF role of a metadata file, or undefined for any other file. */
export function roleOf({ path }: TreeFile): string | undefined {
  return /^tuf\/metadata\/(?:\d+\.)?(root|targets|snapshot|timestamp|tier-[a-z-]+)\.json$/.exec(path)?.[1];
}

function pendingPath(workspace: Workspace, id: string): string {
  return join(ceremoniesFolder(workspace.directory), `${id}.json`);
}
