import { statSync } from 'node:fs';
import { codes, HyperSyncError } from '@hypersync/base';
import { actAsOwnerOf } from '@hypersync/base/foreign-folder';

/** Like `actAsOwnerOf`, for a command that creates files which the service must be able to use. */
export function requireOwnerOf(folder: string): Disposable {
  const acting = actAsOwnerOf(folder);
  if (acting !== null) return acting;
  const { uid } = statSync(folder);
  throw new HyperSyncError(
    codes.storageFailed,
    `${folder} belongs to user ${uid}, who cannot access it at this path.`,
    {
      hint: 'Run this command where the node runs. For a volume, run it in a container that mounts the volume.',
    },
  );
}

/**
 * Makes a node that root starts by hand on a service's data run as the service's user, for good.
 * @throws HS-1002 if the service has not created its directory yet, so that its user is not known.
 */
export function becomeOwnerOf(dataDir: string, unit: string): void {
  if (process.geteuid?.() !== 0) return;
  const owner = statSync(dataDir, { throwIfNoEntry: false });
  if (owner === undefined)
    throw new HyperSyncError(
      codes.invalidUsage,
      `This node belongs to ${unit}, which has not created ${dataDir} yet.`,
      {
        hint: `Run systemctl start ${unit}.`,
      },
    );
  if (owner.uid === 0) return;
  process.setgroups!([owner.gid]);
  process.setgid!(owner.gid);
  process.setuid!(owner.uid);
}
