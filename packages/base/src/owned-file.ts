import fs from 'node:fs';
import { dirname } from 'node:path';
import { hasSystemCode } from './system-error.ts';

const { O_CREAT, O_EXCL, O_NOFOLLOW, O_WRONLY } = fs.constants;

/**
 * Creates a file that does not exist yet, with exactly this mode and the owner that {@link otherOwner} chooses. A file
 * that its group may read and others may not gets the group of its directory, or else stays private.
 */
export function createOwnedFile(path: string, chunks: Iterable<Uint8Array>, mode: number): void {
  const handle = fs.openSync(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, 0o600);
  try {
    for (const bytes of chunks) {
      for (let offset = 0; offset < bytes.length;) offset += fs.writeSync(handle, bytes, offset, bytes.length - offset);
    }
    const owner = otherOwner(path);
    if (owner !== null) fs.fchownSync(handle, owner.uid, owner.gid);
    const isForGroup = (mode & 0o044) === 0o040;
    fs.fchmodSync(handle, isForGroup && !takeGroupOf(dirname(path), handle) ? mode & 0o700 : mode);
  } finally {
    fs.closeSync(handle);
  }
}

/** Gives an open file the group of a folder. Returns false if this user may not give a file to that group. */
function takeGroupOf(folder: string, handle: number): boolean {
  try {
    fs.fchownSync(handle, -1, fs.statSync(folder).gid);
    return true;
  } catch (thrown) {
    if (hasSystemCode(thrown, 'EPERM', 'EINVAL')) return false;
    throw thrown;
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
