import { readdirSync, statSync } from 'node:fs';
import { codes, HyperSyncError } from '@hypersync/base';

/**
 * When run as root, switches to the directory's owner, so that the service can use the files created there. Returns a
 * function that switches back.
 */
export function actAsOwnerOf(folder: string): () => void {
  if (process.geteuid?.() !== 0) return () => {};
  const [{ uid, gid }, ownGroup] = [statSync(folder), process.getegid!()];
  process.setegid!(gid);
  process.seteuid!(uid);
  const back = (): void => {
    process.seteuid!(0);
    process.setegid!(ownGroup);
  };
  if (isListable(folder)) return back;
  back();
  throw new HyperSyncError(
    codes.storageFailed,
    `${folder} belongs to user ${uid}, who cannot access it at this path.`,
    {
      hint: 'Run this command where the node runs. For a volume, run it in a container that mounts the volume.',
    },
  );
}

function isListable(folder: string): boolean {
  try {
    readdirSync(folder);
    return true;
  } catch {
    return false;
  }
}
