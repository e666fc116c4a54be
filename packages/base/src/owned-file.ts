import fs from 'node:fs';
import { dirname } from 'node:path';

const { O_CREAT, O_EXCL, O_NOFOLLOW, O_WRONLY } = fs.constants;

/** Creates a file that does not exist yet, with exactly this mode and the owner that {@link otherOwner} chooses. */
export function createOwnedFile(path: string, chunks: Iterable<Uint8Array>, mode: number): void {
  const handle = fs.openSync(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, 0o600);
  try {
    for (const bytes of chunks) {
      for (let offset = 0; offset < bytes.length;) offset += fs.writeSync(handle, bytes, offset, bytes.length - offset);
    }
    const owner = otherOwner(path);
    if (owner !== null) fs.fchownSync(handle, owner.uid, owner.gid);
    fs.fchmodSync(handle, mode);
  } finally {
    fs.closeSync(handle);
  }
}

/**
 * Returns the owner to give a new file, or null if no change is needed. Files that root creates in another user's
 * directory go to that user, so that one command run as root does not lock them out.
 */
export function otherOwner(path: string): fs.Stats | null {
  if (process.getuid?.() !== 0) return null;
  const folder = fs.statSync(dirname(path));
  return folder.uid === 0 ? null : folder;
}
