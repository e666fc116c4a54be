/** @file The part of a ceremony that stays in the workspace: the prepared files, and the state that they build on. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import {
  canonicalJson,
  codes,
  fromUtf8,
  HyperSyncError,
  LIMITS,
  sha512Hex,
  toUtf8,
  type JsonValue,
} from '@hypersync/base';
import { Metadata, MetadataKind } from '@tufjs/models';
import { readState, type CatalogState } from '../tree/catalog-state.ts';
import { readBounded, writeDurably } from '../durable-files.ts';
import { readKeys, type KeyRecord } from '../keyring.ts';
import { isStatePath, stateDigest } from '../tree/state-files.ts';
import { namesIn, type TreeFile } from '../tree/tree-transaction.ts';
import { indexDigestsIn, readHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import type { CeremonyFile } from './ceremony-file.ts';
import type { PlannedBundle } from './deferral.ts';
import { ceremoniesFolder, type Reservations } from './reservations.ts';

/** Tells a {@link baseDigest} from those of releases up to 0.5.0. */
const DIGEST_PREFIX = 'v2:';

/** More than the JSON around one file of a pending change. */
const ENTRY_BYTES = 32;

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
  /** The texts of the `stateFiles` at the start, by path. Absent in a recovery. */
  readonly baseFiles?: Readonly<Record<string, string>>;
  /** The state at the start, in a ceremony that releases 0.3.0 to 0.5.0 started. */
  readonly baseState?: CatalogState;
}

/**
 * Digests everything that a change builds on: the state, the key list and the indexes. No metadata renewal alters them.
 */
export function baseDigest(workspace: Workspace): string {
  const { tree } = workspace.paths;
  const state = stateDigest(readState(tree, workspace.vendor));
  return `${DIGEST_PREFIX}${digestOf([state, readKeys(workspace), indexDigestsIn(readHeads(tree).snapshot)])}`;
}

/** Returns the state on which a ceremony builds, if it is known, and the state that the ceremony has prepared. */
export function statesOf(
  { paths, vendor }: Workspace,
  { files, baseFiles, baseState }: PendingChange,
  current: CatalogState,
): { readonly base: CatalogState | undefined; readonly prepared: CatalogState } {
  const before = Object.entries(baseFiles ?? {}).map(([path, text]) => [path, toUtf8(text)] as const);
  const changed = files.filter(({ path }) => isStatePath(path)).map(({ path, bytes }) => [path, bytes] as const);
  const base = baseFiles === undefined ? baseState : readState(paths.tree, vendor, new Map(before));
  if (changed.length === 0) return { base, prepared: base ?? current };
  return { base, prepared: readState(paths.tree, vendor, new Map([...before, ...changed])) };
}

/** Checks that nothing but metadata renewals has been published since a ceremony started. */
export function isOnlyRenewed(workspace: Workspace, { base, ceremony }: PendingChange): boolean {
  if (base.startsWith(DIGEST_PREFIX)) return baseDigest(workspace) === base;
  // Releases up to 0.5.0 digested the state as they stored it.
  const { tree } = workspace.paths;
  const stored = canonicalJson(readState(tree, workspace.vendor) as unknown as JsonValue);
  const content = [JSON.parse(stored), readKeys(workspace)];
  if (digestOf([...content, indexDigestsIn(readHeads(tree).snapshot)]) === base) return true;
  // Release 0.2.0 also digested the version of every role, so find the snapshot that was current at the start.
  const folder = join(tree, 'tuf', 'metadata');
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

/**
 * Stores a pending change under the ID of its ceremony.
 * @throws HS-1008 if it would be too large to be read again.
 */
export function writePending(workspace: Workspace, change: PendingChange): void {
  const texts = Object.values(change.baseFiles ?? {}).map((text) => JSON.stringify(text).length);
  const sizes = change.files.map(({ path, bytes }) => path.length + (bytes.length * 4) / 3 + ENTRY_BYTES);
  if ([...texts, ...sizes].reduce((sum, size) => sum + size, 2 * LIMITS.ceremonyBytes) > LIMITS.pendingCeremonyBytes) {
    throw new HyperSyncError(codes.limitExceeded, 'This change is too large for a ceremony. Nothing was changed.', {
      hint: 'Run hyper-publish publish --renew, and try again. If that does not help, mount the offline keys, and run the command without a ceremony.',
    });
  }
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
