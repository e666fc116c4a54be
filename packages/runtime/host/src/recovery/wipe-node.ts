import { readdirSync } from 'node:fs';
import { open, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { flush } from '@hypersync/base/durable-write';
import { pathExists } from '@hypersync/base/platform';
import type { NodeId } from '@hypersync/interface';
import { storageError } from '@hypersync/storage';
import { nodeAuditPaths } from '../audit/files.ts';
import { openAuditLog } from '../audit/open-audit-log.ts';
import { lockDataFolder } from '../datadir/durable-storage.ts';
import { readExclusion } from '../datadir/exclusion-file.ts';
import { OwnerFile } from '../datadir/owner-file.ts';

/**
 * The folders that a wipe empties. Nothing else is touched, because the directory may also hold the operator's files.
 */
const FOLDERS = [
  'epochs',
  'state',
  'before-recovery',
  'before-raise',
  'before-raise.new',
  'after-raise',
  'set-aside',
  'dropped',
];
/** The files that a wipe deletes. The exclusion comes last, so that an interrupted wipe can be repeated. */
const FILES = [
  'checkpointed',
  'lives',
  'lives.copy',
  'upgrade',
  'license',
  'etcd-members',
  'etcd-term',
  'application',
  'application.copy',
  'node',
  'endorsements',
  'excluded',
];

export interface WipeOptions {
  readonly nodeId: NodeId;
  readonly dataDir: string;
  /** The directory of the data keys of personal data. */
  readonly keyDir: string;
  /** Wipes a node that does not know that it was removed. */
  readonly force: boolean;
}

/**
 * Destroys the data and the data keys of a stopped node. Its audit log stays, and records this.
 *
 * @returns Whether the node had a key file.
 * @throws HS-1002 if it was not removed, and `force` is not set.
 * @throws HS-2026 if it is running, and HS-2051 if the directory belongs to another node.
 */
export async function wipeNode({
  nodeId,
  dataDir,
  keyDir,
  force,
}: WipeOptions): Promise<{ readonly hadKeys: boolean }> {
  await using opened = new AsyncDisposableStack();
  opened.defer(await lockDataFolder(dataDir));
  await OwnerFile.open(join(dataDir, 'node'), nodeId);
  const wasRemoved = (await readExclusion(dataDir))?.kind === 'removed';
  const hadKeys = pathExists(join(keyDir, 'keys'));
  const isFilled = (folder: string): boolean => pathExists(folder) && readdirSync(folder).length > 0;
  const hasData = hadKeys || FILES.some((name) => pathExists(join(dataDir, name))) || isFilled(join(dataDir, 'epochs'));
  if (hasData && !wasRemoved && !force)
    throw new HyperSyncError(
      codes.invalidUsage,
      `Node "${nodeId}" is a member or has missed its removal, so nothing was wiped.`,
      {
        hint: 'It may have writes that no other member has. To discard them, add --force.',
      },
    );
  if (!hasData && !force) return { hadKeys };

  const audit = await openAuditLog({ ...nodeAuditPaths(dataDir), node: nodeId });
  opened.defer(() => audit.close());
  await audit.record({ by: 'local', event: 'node.wiping', facts: { wasRemoved, hadKeys } });
  try {
    if (hadKeys) await destroyKeys(keyDir);
    for (const name of FOLDERS) await emptyFolder(join(dataDir, name));
    for (const name of FILES) await rm(join(dataDir, name), { force: true });
    await flush(dataDir);
  } catch (thrown) {
    throw storageError(thrown, `Cannot wipe ${dataDir}`);
  }
  return { hadKeys };
}

/**
 * Destroys the data keys. They are overwritten first, as in an erasure, because deleting a file leaves its blocks on
 * the disk.
 */
async function destroyKeys(keyDir: string): Promise<void> {
  const path = join(keyDir, 'keys');
  await using file = await open(path, 'r+');
  await file.writeFile(Buffer.alloc((await file.stat()).size));
  await file.sync();
  await rm(join(keyDir, 'tally'), { force: true });
  await rm(path);
  await flush(keyDir);
}

/**
 * Deletes a folder's contents. The folder itself stays, because it may be a mount point or a link to another volume.
 */
async function emptyFolder(folder: string): Promise<void> {
  if (!pathExists(folder)) return;
  for (const name of await readdir(folder)) await rm(join(folder, name), { recursive: true });
  await flush(folder);
}
