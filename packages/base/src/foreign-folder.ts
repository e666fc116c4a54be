/**
 * @file Keeps root from following a link in a folder that another user can write, such as a node's data directory.
 * `refuseForeignLinks` finds the links that are there. `actAsOwnerOf` also protects against links that appear later.
 */
import { lstatSync, readdirSync, statSync, type Stats } from 'node:fs';
import { HyperSyncError } from './error.ts';
import { codes } from './errors/codes.ts';
import { hasSystemCode } from './system-error.ts';

const isRoot = (): boolean => process.geteuid?.() === 0;

/**
 * When run as root, checks these paths and everything below them. Root's own links may lead anywhere. Another user's
 * link may lead only to something that the same user owns, such as a folder that was moved to another disk.
 *
 * @throws HS-2924 for any other link.
 */
export function refuseForeignLinks(...paths: readonly string[]): void {
  if (!isRoot()) return;
  const seen = new Set<string>();
  const pending = [...paths];
  for (let path = pending.pop(); path !== undefined; path = pending.pop()) {
    const entry = unlessUnreachable<Stats>(lstatSync, path);
    if (entry === null) continue;
    const target = entry.isSymbolicLink() ? unlessUnreachable<Stats>(statSync, path) : entry;
    if (entry.uid !== 0 && target?.uid !== entry.uid)
      throw new HyperSyncError(
        codes.foreignLink,
        `${JSON.stringify(path)} is a link of user ${entry.uid} to something that this user does not own.`,
      );
    if (target?.isDirectory() !== true || seen.has(`${target.dev}:${target.ino}`)) continue;
    seen.add(`${target.dev}:${target.ino}`);
    // A folder that only root can write belongs to no node, and is skipped because it may hold the whole system.
    if (target.uid === 0 && (target.mode & 0o022) === 0) continue;
    for (const name of unlessUnreachable((one) => readdirSync(one), path) ?? []) pending.push(`${path}/${name}`);
  }
}

/**
 * Returns null if the path is gone or out of reach. Both are normal: a running node deletes files at any time, and a
 * confined root user cannot enter every folder.
 */
function unlessUnreachable<T>(read: (path: string) => T, path: string): T | null {
  try {
    return read(path);
  } catch (thrown) {
    if (hasSystemCode(thrown, 'ENOENT', 'ENOTDIR', 'ELOOP', 'EACCES')) return null;
    throw thrown;
  }
}

/**
 * When run as root, gives the whole process the rights of a folder's owner, until the result is disposed of. Returns
 * null, and changes nothing, if the owner cannot reach the folder at this path or the process may not change its user.
 */
export function actAsOwnerOf(folder: string): Disposable | null {
  const owner = isRoot() ? unlessUnreachable<Stats>(statSync, folder) : null;
  using undo = new DisposableStack();
  if (owner === null || owner.uid === 0) return undo.move();
  const [groups, group] = [process.getgroups!(), process.getegid!()];
  try {
    process.setgroups!([owner.gid]);
    undo.defer(() => process.setgroups!(groups));
    process.setegid!(owner.gid);
    undo.defer(() => process.setegid!(group));
    process.seteuid!(owner.uid);
    undo.defer(() => process.seteuid!(0));
  } catch (thrown) {
    if (hasSystemCode(thrown, 'EPERM')) return null;
    throw thrown;
  }
  // The folder's own mode does not count, because its owner could change that to keep the process root.
  return unlessUnreachable<Stats>(statSync, folder) === null ? null : undo.move();
}

/** Does some work with the rights of a folder's owner, as far as `actAsOwnerOf` can give them. */
export async function asOwnerOf<T>(folder: string, work: () => T | Promise<T>): Promise<T> {
  using _ = actAsOwnerOf(folder);
  return await work();
}
