import { codes, HyperSyncError, LIMITS, parseJson } from '@hypersync/base';
import {
  filesOfRelease,
  indexesIn,
  INSTALL_SCRIPT_TARGET,
  listReleases,
  listSuccessorFiles,
  parseInstallScript,
  successorIndexIn,
  successorPath,
  type ReleaseFile,
} from '@hypersync/manifest';
import {
  commitChange,
  deleteUnlessLocked,
  findGarbage,
  inParallel,
  readObject,
  readVersion,
} from '@hypersync/object-store';
import type { ObjectStore, TreeIndex } from '@hypersync/object-store';

/** The result of {@link prune}. */
export interface PruneReport {
  readonly schemaVersion: 1;
  readonly kind: 'tree-prune';
  readonly tree: string;
  readonly dryRun: boolean;
  /** The metadata versions and targets that leave the tree. */
  readonly files: readonly string[];
  /** The objects that are deleted. A dry run counts only those that are already unreferenced. */
  readonly objects: number;
  readonly bytes: number;
  /** The unreferenced objects that stay because a lock protects them. It is absent if there are none. */
  readonly locked?: number;
  /** Present if the bucket keeps the deleted objects as older versions. */
  readonly versioned?: true;
}

interface TargetsDocument {
  readonly signed: { readonly targets?: Readonly<Record<string, { readonly hashes: { readonly sha512: string } }>> };
}

/**
 * Removes all but the newest `keep` versions of each TUF role, and the targets that only the removed versions listed.
 * It then deletes the objects that nothing references. Every root stays, because a client follows the chain of roots
 * from its trust anchor.
 * @throws HS-1824 if a publisher commits first. Nothing is removed then.
 */
export async function prune(store: ObjectStore, options: { keep: number; dryRun: boolean }): Promise<PruneReport> {
  const version = await readVersion(store);
  const { kept, old } = sortVersions(version.files, options.keep);
  const listed = new Set<string>();
  const read = async (path: string): Promise<Uint8Array> => {
    const object = version.files.get(path);
    if (object !== undefined) return readObject(store, object, path);
    throw new HyperSyncError(
      codes.treeFileDamaged,
      `${path} is missing from ${store.location}, so nothing was removed.`,
    );
  };
  const newestSnapshot = kept.find((path) => path.endsWith('.snapshot.json'));
  await inParallel(kept, async (path) => {
    const bytes = await read(path);
    const limits = { maxBytes: LIMITS.tufTargetsBytes, maxDepth: LIMITS.manifestDepth, source: path };
    // A snapshot has no targets. A malformed document throws here, before anything is removed.
    const { targets = {} } = (parseJson(bytes, limits) as unknown as TargetsDocument).signed;
    for (const { hashes } of Object.values(targets)) listed.add(hashes.sha512);
    const script = targets[INSTALL_SCRIPT_TARGET]?.hashes.sha512;
    if (script !== undefined) {
      const { downloads } = parseInstallScript(await read(`tuf/targets/${script}.${INSTALL_SCRIPT_TARGET}`));
      for (const { sha512 } of downloads) listed.add(sha512);
    }
    if (!path.endsWith('.snapshot.json')) return;
    const index = successorIndexIn(bytes);
    // The publisher removes the successors of earlier snapshots itself.
    const hasIndex = path === newestSnapshot || version.files.has(`tuf/${successorPath(index ?? '')}`);
    for (const sha512 of await releaseDigests(bytes, hasIndex ? index : undefined, read)) listed.add(sha512);
  });
  const unlisted = [...version.files].filter(
    ([path, { sha512 }]) => path.startsWith('tuf/targets/') && !listed.has(sha512),
  );
  const files = [...old, ...unlisted.map(([path]) => path)].sort();
  const { dryRun } = options;
  if (!dryRun && files.length > 0) await commitChange(store, version, { write: [], remove: files });
  const counts = { objects: 0, bytes: 0 };
  let locked = 0;
  await inParallel(await findGarbage(store), async ({ key, size }) => {
    if (dryRun || (await deleteUnlessLocked(store, key))) {
      counts.objects++;
      counts.bytes += size;
    } else locked++;
  });
  const staying = { ...(locked > 0 && { locked }), ...(version.isVersioned && { versioned: true as const }) };
  return { schemaVersion: 1, kind: 'tree-prune', tree: store.location, dryRun, files, ...counts, ...staying };
}

/** Lists the digests of a snapshot's successors and release indexes, and of the files of all releases, retired too. */
async function releaseDigests(
  snapshot: Uint8Array,
  successors: string | undefined,
  read: (path: string) => Promise<Uint8Array>,
): Promise<string[]> {
  const readFile = ({ path }: ReleaseFile): Promise<Uint8Array> => read(`tuf/${path}`);
  const files = [...(await listSuccessorFiles(successors, readFile))];
  for (const [tier, sha512] of indexesIn(snapshot)) {
    const { lists, releases } = await listReleases(tier, sha512, readFile);
    files.push(...lists, ...releases.flatMap((release) => filesOfRelease(tier, release)));
  }
  return files.map(({ sha512 }) => sha512);
}

/** Divides the numbered metadata files of all roles but the root into the newest ones and the others. */
function sortVersions(files: TreeIndex, keep: number): { kept: string[]; old: string[] } {
  const numbered = [...files.keys()].flatMap((path) => {
    const [, number, role] = /^tuf\/metadata\/(\d+)\.(.+)\.json$/.exec(path) ?? [];
    return role === undefined || role === 'root' ? [] : [{ path, role, number: Number(number) }];
  });
  const byRole = Map.groupBy(
    numbered.sort((a, b) => b.number - a.number),
    ({ role }) => role,
  );
  const paths = [...byRole.values()].map((versions) => versions.map(({ path }) => path));
  return { kept: paths.flatMap((all) => all.slice(0, keep)), old: paths.flatMap((all) => all.slice(keep)) };
}
