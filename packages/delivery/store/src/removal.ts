import { codeOf } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import { REMOVING } from './layout.ts';
import { removeTree } from './tree.ts';

/**
 * Renames a directory. Returns false if the file system cannot: overlayfs answers EXDEV for a directory that comes from
 * a lower layer, such as one that was installed while an image was built.
 */
export function tryRename(fs: FileSystem, from: string, to: string): boolean {
  try {
    fs.rename(from, to);
    return true;
  } catch (thrown) {
    if (codeOf(thrown) === 'EXDEV') return false;
    throw thrown;
  }
}

/**
 * Retires a directory in one atomic step, so that it is never taken for complete while it is half deleted. It is
 * renamed if possible, and otherwise marked by an empty file next to it.
 * @returns The dot-prefixed name to pass to {@link purge}.
 */
export function retire(fs: FileSystem, folder: string, name: string): string {
  if (tryRename(fs, `${folder}/${name}`, `${folder}/.gone-${name}`)) return `.gone-${name}`;
  fs.writeFile(`${folder}/${REMOVING}${name}`, new Uint8Array(), 0o644);
  return `${REMOVING}${name}`;
}

/** Removes a dot-prefixed temporary. For a marker, the marked directory is removed first. Returns the bytes freed. */
export function purge(fs: FileSystem, folder: string, hidden: string): number {
  const marked = hidden.startsWith(REMOVING) ? hidden.slice(REMOVING.length) : '';
  const bytes = /^\w/.test(marked) ? removeTree(fs, `${folder}/${marked}`) : 0;
  return bytes + removeTree(fs, `${folder}/${hidden}`);
}
