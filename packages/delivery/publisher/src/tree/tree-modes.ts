/**
 * @file Keeps the served files of a tree readable whatever the umask, because the registry may run as another user.
 * A vendor who wants to restrict access changes the mode of the tree's own directory.
 */
import { chmodSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** Whether a path, relative to the tree, is served. The publisher's own files name customers, and are private. */
export function isServed(path: string): boolean {
  return !path.startsWith('.');
}

/** Lets every user read a file, or list and enter a directory. Its other mode bits are kept. */
export function makeReadable(path: string): void {
  const stats = statSync(path);
  const wanted = stats.isDirectory() ? 0o555 : 0o444;
  if ((stats.mode & wanted) !== wanted) chmodSync(path, (stats.mode & 0o7777) | wanted);
}

/** Creates the directories between the tree and one of its files, and makes them readable. */
export function makeReadableParents(tree: string, path: string): void {
  let folder = tree;
  for (const name of path.split('/').slice(0, -1)) {
    folder = join(folder, name);
    mkdirSync(folder, { recursive: true });
    makeReadable(folder);
  }
}

/** Makes a tree's directory and all of its served files readable. */
export function makeTreeReadable(directory: string): void {
  makeReadable(directory);
  for (const entry of readdirSync(directory, { withFileTypes: true })) {
    if (!isServed(entry.name)) continue;
    if (entry.isDirectory()) makeTreeReadable(join(directory, entry.name));
    else if (entry.isFile()) makeReadable(join(directory, entry.name));
  }
}
