import { join } from 'node:path';
import { LIMITS } from '@hypersync/base';
import { BUNDLE_KINDS, bundleExtension, type ArtifactEntry, type BundleKind } from '@hypersync/manifest';
import type { AdditionalBundles } from '@hypersync/trust';
import { readBounded } from '../durable-files.ts';
import { packagePath } from '../tree/npm-metadata.ts';
import type { TreeFile } from '../tree/tree-transaction.ts';

/** Reads a version's main bundle, or its additional bundle of a kind. Returns null if there is none. */
export type BundleReader = (entry: ArtifactEntry, kind?: BundleKind) => Uint8Array | null;

/** Reads bundles from a tree as it will be once `pending` is written. */
export function bundlesIn(tree: string, pending: readonly TreeFile[] = []): BundleReader {
  const overlay = new Map(pending.map(({ path, bytes }) => [path, bytes]));
  return ({ name, version }, kind) => {
    const path = packagePath(name, version, bundleExtension(kind));
    return overlay.get(path) ?? readBounded(join(tree, path), LIMITS.bundleBytes);
  };
}

/** Reads the additional bundles that a version has, of the given kinds. */
export function additionalBundlesOf(
  read: BundleReader,
  entry: ArtifactEntry,
  kinds: readonly BundleKind[] = BUNDLE_KINDS,
): AdditionalBundles {
  const found = kinds.map((kind) => [kind, read(entry, kind)] as const);
  return Object.fromEntries(found.filter(([, bytes]) => bytes !== null));
}
