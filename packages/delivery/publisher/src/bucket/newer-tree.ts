import { codes, fromUtf8, HyperSyncError } from '@hypersync/base';
import { findVersion, isDamage, readObject, type ObjectStore } from '@hypersync/object-store';
import { Metadata, MetadataKind, type Root } from '@tufjs/models';
import { readHeads } from '../tree/tuf-author.ts';

/**
 * Refuses to overwrite a bucket with an older working copy. Only metadata that this vendor's keys have signed counts,
 * so a damaged or tampered bucket can still be replaced.
 * @throws HS-1745 if the bucket has a later root or timestamp.
 */
export async function checkNotNewer(store: ObjectStore, tree: string): Promise<void> {
  const heads = readHeads(tree);
  const root = heads.root?.document;
  if (root === undefined) return;
  const own = { root: root.signed.version, timestamp: heads.timestamp?.version ?? 0 };
  const paths = { root: `tuf/metadata/${own.root + 1}.root.json`, timestamp: 'tuf/metadata/timestamp.json' };
  for (const role of ['root', 'timestamp'] as const) {
    const version = signedVersion(root, role, await readIfIntact(store, paths[role]));
    if (version === null || version <= own[role]) continue;
    throw new HyperSyncError(
      codes.workspaceOutdated,
      `${store.location} has version ${version} of the ${role} metadata, and this workspace only version ${own[role]}.`,
    );
  }
}

async function readIfIntact(store: ObjectStore, path: string): Promise<Uint8Array | null> {
  try {
    const ref = (await findVersion(store))?.files.get(path);
    return ref === undefined ? null : await readObject(store, ref, path);
  } catch (thrown) {
    if (isDamage(thrown)) return null;
    throw thrown;
  }
}

/** Returns the version of a document that the role's keys have signed, or null for any other bytes. */
export function signedVersion(
  root: Metadata<Root>,
  role: 'root' | 'timestamp',
  bytes: Uint8Array | null,
): number | null {
  if (bytes === null) return null;
  try {
    const json = JSON.parse(fromUtf8(bytes)) as Parameters<typeof Metadata.fromJSON>[1];
    const document =
      role === 'root' ? Metadata.fromJSON(MetadataKind.Root, json) : Metadata.fromJSON(MetadataKind.Timestamp, json);
    root.verifyDelegate(role, document);
    return document.signed.version;
  } catch {
    // The block does no I/O, so any error means that the bytes are malformed or are not signed by the role's keys.
    return null;
  }
}
