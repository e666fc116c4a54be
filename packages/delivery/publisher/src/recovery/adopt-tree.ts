/** @file Brings a restored workspace up to the registry tree that has survived. */
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { bytesEqual, fromUtf8, LIMITS } from '@hypersync/base';
import { inParallel, openStore, readObject, readVersion } from '@hypersync/object-store';
import { writeBucketLocation, type BucketLocation } from '../bucket/location.ts';
import { workingFiles } from '../bucket/working-copy.ts';
import { readBounded } from '../durable-files.ts';
import { adoptKeys, algorithmOf, readKeys, type KeyRecord } from '../keyring.ts';
import { preserveRecords } from '../licenses/records.ts';
import { successorPathsIn } from '../successors/superseded.ts';
import { readState, STATE_PATH } from '../tree/catalog-state.ts';
import { isLogPath } from '../tree/change-log.ts';
import { supersededInstallers } from '../tree/superseded-files.ts';
import { lockTree } from '../tree/tree-lock.ts';
import { commitFiles, forgetUpload, recoverTree, type TreeFile } from '../tree/tree-transaction.ts';
import { readHeads } from '../tree/tuf-author.ts';
import type { Workspace } from '../workspace.ts';
import { unusedId, withPublishedKeys } from './published-keys.ts';
import { forked, readSeenMetadata, recoveryRefused, type SeenMetadata } from './seen-metadata.ts';
import { verifyState } from './verify-state.ts';

/** A surviving tree that has been verified. */
export interface AdoptedTree {
  readonly seen: SeenMetadata;
  /** The key list as the tree shows it. It has not been written. */
  readonly records: readonly KeyRecord[];
  /** The number of files that the workspace lacked. */
  readonly files: number;
}

/**
 * Verifies a tree in a folder or a bucket, and copies what is new into the workspace's tree.
 * @param beforeImport Runs after the verification. If it throws, nothing is imported.
 * @throws HS-1746 if it is not a continuation of the workspace's tree.
 */
export async function adoptTree(
  workspace: Workspace,
  source: string | BucketLocation,
  dryRun: boolean,
  beforeImport: (tree: AdoptedTree) => void,
): Promise<AdoptedTree> {
  const { tree } = workspace.paths;
  const name = typeof source === 'string' ? source : source.location;
  const unlock = await lockTree(tree);
  // Only this copy is verified and imported, because the source may change meanwhile.
  const copy = mkdtempSync(join(tree, '.publish', 'recovery-'));
  try {
    if (!dryRun) recoverTree(tree);
    await download(workspace, source, copy);
    const seen = await readSeenMetadata(workspace, copy, name);
    const files = newFiles(tree, copy, seen, name);
    if (!dryRun) adoptKeys(workspace, readState(copy, workspace.vendor).keys);
    const now = workspace.clock.now();
    const records = withNpmKeys(withPublishedKeys(readKeys(workspace), seen.keys, now), copy, now);
    await verifyState({ ...workspace, paths: { ...workspace.paths, tree: copy } }, records, seen, name);
    const adopted = { seen, records, files: files.length };
    beforeImport(adopted);
    if (!dryRun) {
      preserveRecords(workspace, copy);
      // The backup may hold the successors of licenses that have been revoked since.
      const remove = [
        ...successorPathsIn(tree).difference(successorPathsIn(copy)),
        ...supersededInstallers(tree, readState(copy, workspace.vendor), files),
      ];
      if (files.length + remove.length > 0) commitFiles(tree, files, undefined, remove);
      forgetUpload(tree);
      if (typeof source !== 'string') writeBucketLocation(workspace.directory, source);
    }
    return adopted;
  } finally {
    rmSync(copy, { recursive: true, force: true });
    unlock();
  }
}

async function download(
  { env = process.env }: Workspace,
  source: string | BucketLocation,
  copy: string,
): Promise<void> {
  const save = (path: string, bytes: Uint8Array): void => {
    mkdirSync(dirname(join(copy, path)), { recursive: true });
    writeFileSync(join(copy, path), bytes);
  };
  if (typeof source === 'string') {
    if (!existsSync(join(source, 'tuf'))) throw recoveryRefused(`${source} is not a registry tree.`);
    for (const file of workingFiles(source)) save(file.path, file.read());
    return;
  }
  const store = await openStore({ ...source, env });
  const { files } = await readVersion(store);
  await inParallel([...files], async ([path, ref]) => save(path, await readObject(store, ref, path)));
}

/** Lists the files that the workspace's tree lacks, in the order in which they must become visible. */
function newFiles(tree: string, copy: string, seen: SeenMetadata, name: string): readonly TreeFile[] {
  if (!existsSync(join(copy, STATE_PATH))) {
    const hint = `Its signed metadata can still be used: hyper-publish recover --lost --seen ${name}`;
    throw recoveryRefused(`${name} lacks the publisher’s state, ${STATE_PATH}.`, hint);
  }
  const { root, timestamp } = readHeads(tree);
  if (seen.timestamp.version < (timestamp?.version ?? 0) || seen.root.version < (root?.document.signed.version ?? 0))
    throw recoveryRefused(`${name} is older than this workspace’s tree.`, 'Name the tree that hosts were served last.');
  const files = workingFiles(copy).flatMap((file) => {
    const [bytes, own] = [file.read(), readBounded(join(tree, file.path), LIMITS.storedFileBytes)];
    if (own !== null && bytesEqual(own, bytes)) return [];
    if (own !== null && /^tuf\/metadata\/\d/.test(file.path)) throw forked(name, file.path);
    // The other tree may have dropped the metadata that would show a fork.
    if (own !== null && isLogPath(file.path) && !bytesEqual(own, bytes.subarray(0, own.length)))
      throw forked(name, file.path);
    return [{ path: file.path, bytes }];
  });
  const last = [STATE_PATH, 'tuf/metadata/timestamp.json', ...seen.newRoots.map(({ path }) => path)];
  // A root that the chain does not reach has not been verified.
  const isStray = (path: string): boolean => path.endsWith('.root.json') && !last.includes(path);
  return files.filter(({ path }) => !isStray(path)).toSorted((a, b) => last.indexOf(a.path) - last.indexOf(b.path));
}

/**
 * Adds the tree's unknown npm keys to the key list. No signed metadata lists the npm keys, so the tree's list cannot be
 * trusted. If the tree names an unknown key, all npm keys count as revoked, and a new key signs every version again.
 */
function withNpmKeys(records: readonly KeyRecord[], copy: string, now: number): readonly KeyRecord[] {
  const text = fromUtf8(readBounded(join(copy, 'keys', 'npm-keys.json'), LIMITS.policyBytes) ?? new Uint8Array());
  const listed = [...text.matchAll(/"key":"([\w+/=]+)"/g)].map(([, spki = '']) => spki);
  const unknown = listed.filter((spki) => !records.some((record) => record.spki === spki));
  if (unknown.length === 0) return records;
  const revoked = { state: 'revoked', retired: new Date(now).toISOString() } as const;
  const next = records.map((key) => (key.role === 'npm' && key.state !== 'revoked' ? { ...key, ...revoked } : key));
  for (const spki of new Set(unknown))
    next.push({
      ...revoked,
      id: unusedId('npm', next),
      role: 'npm',
      algorithm: algorithmOf('npm'),
      spki,
      created: revoked.retired,
    });
  return next;
}
