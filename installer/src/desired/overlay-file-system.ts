import type { FileStat, FileSystem } from '@hypersync/store';

/** A file, link or directory as the overlay sees it. */
interface Entry {
  stat: FileStat;
  /** The path on the underlying disk with its content, or null if it exists only in memory. */
  readonly origin: string | null;
  /** The bytes of a file or the target of a link, if it was created in memory. */
  readonly content?: Uint8Array | string;
  /** The entries of a directory that were entered or changed. Null marks one that was removed. */
  readonly children: Map<string, Entry | null>;
}

/** The directory in which a path ends, and what that directory holds under the last name. */
interface Place {
  readonly folder: Entry;
  readonly name: string;
  readonly entry: Entry | null;
}

const MAX_LINKS = 40;

/**
 * Returns a file system that reads from `disk` and keeps every change in memory. A dry run executes a command's real
 * code on it, so both take the same decisions.
 * @param checkWritable Throws the system's error if this user could not change a directory of the disk.
 */
export function overlayFileSystem(disk: FileSystem, checkWritable: (folder: string) => void = () => {}): FileSystem {
  return new Overlay(disk, checkWritable);
}

class Overlay implements FileSystem {
  readonly #disk: FileSystem;
  readonly #checkWritable: (folder: string) => void;
  readonly #root: Entry = { ...created('directory', 0o755), origin: '' };
  /** The directories whose mode was changed in memory, so that the disk says nothing about the access to them. */
  readonly #unlocked = new WeakSet<Entry>();

  constructor(disk: FileSystem, checkWritable: (folder: string) => void) {
    this.#disk = disk;
    this.#checkWritable = checkWritable;
  }

  stat(path: string): FileStat | null {
    return this.#find(path)?.entry?.stat ?? null;
  }

  readDirectory(path: string): readonly string[] {
    if (this.#existing(path).stat.kind === 'file') throw systemError('ENOTDIR', path);
    const { origin, children } = this.#existing(`${path}/.`);
    const names = new Set([...(origin === null ? [] : this.#disk.readDirectory(origin || '/')), ...children.keys()]);
    return [...names].filter((name) => children.get(name) !== null).sort();
  }

  readFile(path: string, maxBytes: number): Uint8Array {
    const { origin, content, stat } = this.#existing(path);
    if (origin !== null) return this.#disk.readFile(origin, maxBytes);
    if (!(content instanceof Uint8Array)) throw systemError(stat.kind === 'symlink' ? 'ELOOP' : 'EINVAL', path);
    if (content.length > maxBytes) throw systemError('EFBIG', path);
    return content.slice();
  }

  readLink(path: string): string {
    const entry = this.#existing(path);
    if (entry.stat.kind !== 'symlink') throw systemError('EINVAL', path);
    return this.#targetOf(entry);
  }

  makeDirectory(path: string, mode: number): void {
    this.#add(path, created('directory', mode));
  }

  writeFile(path: string, bytes: Uint8Array, mode: number): void {
    this.#add(path, { ...created('file', mode, bytes.length), content: Uint8Array.from(bytes) });
  }

  copyFile(from: string, path: string, mode: number): void {
    const original = this.#existing(from);
    this.#add(path, { ...original, stat: { ...original.stat, mode } });
  }

  filesEqual(a: string, b: string): boolean {
    const [one, other] = [this.#existing(a), this.#existing(b)];
    if (one.origin !== null && other.origin !== null && this.#disk.filesEqual !== undefined)
      return this.#disk.filesEqual(one.origin, other.origin);
    const { size } = one.stat;
    return size === other.stat.size && Buffer.compare(this.readFile(a, size), this.readFile(b, size)) === 0;
  }

  makeLink(target: string, path: string): void {
    this.#add(path, { ...created('symlink', 0o777, target.length), content: target });
  }

  rename(from: string, to: string): void {
    const entry = this.#existing(from);
    if (this.stat(to)?.kind === 'directory') throw systemError('EISDIR', to);
    this.#set(to, entry);
    this.#set(from, null);
  }

  remove(path: string): void {
    if (this.#existing(path).stat.kind === 'directory') throw systemError('EISDIR', path);
    this.#set(path, null);
  }

  removeDirectory(path: string): void {
    if (this.#existing(path).stat.kind !== 'directory') throw systemError('ENOTDIR', path);
    if (this.readDirectory(path).length > 0) throw systemError('ENOTEMPTY', path);
    this.#set(path, null);
  }

  changeMode(path: string, mode: number): void {
    const entry = this.#existing(path);
    entry.stat = { ...entry.stat, mode };
    const { folder, name } = this.#find(path)!;
    folder.children.set(name, entry);
    this.#unlocked.add(entry);
  }

  async sync(): Promise<void> {}

  freeBytes(path: string): number {
    const origin = this.#find(path)?.entry?.origin ?? null;
    if (origin !== null) return this.#disk.freeBytes(origin || '/');
    return this.freeBytes(path.slice(0, path.lastIndexOf('/')));
  }

  #add(path: string, entry: Entry): void {
    if (this.stat(path) !== null) throw systemError('EEXIST', path);
    this.#set(path, entry);
  }

  #set(path: string, entry: Entry | null): void {
    const place = this.#find(path);
    if (place === null) throw systemError('ENOENT', path);
    const { folder, name } = place;
    if (folder.origin !== null && !this.#unlocked.has(folder)) this.#checkWritable(folder.origin || '/');
    folder.children.set(name, entry);
  }

  #existing(path: string): Entry {
    const entry = this.#find(path)?.entry ?? null;
    if (entry === null) throw systemError('ENOENT', path);
    return entry;
  }

  /** Walks to a path's directory, through any links on the way. Returns null if there is no such directory. */
  #find(path: string): Place | null {
    const names = namesOf(path);
    let folders = [this.#root];
    for (let links = 0; names.length > 0;) {
      const [name, folder] = [names.shift()!, folders.at(-1)!];
      if (name === '..' && folders.length > 1) folders.pop();
      if (name === '.' || name === '..') continue;
      const entry = this.#childOf(folder, name);
      if (names.length === 0) return { folder, name, entry };
      if (entry?.stat.kind === 'directory') folders.push(entry);
      else if (entry?.stat.kind !== 'symlink') return null;
      else {
        if (++links > MAX_LINKS) throw systemError('ELOOP', path);
        const target = this.#targetOf(entry);
        if (target.startsWith('/')) folders = [this.#root];
        names.unshift(...namesOf(target));
      }
    }
    const folder = folders.at(-1)!;
    return { folder, name: '.', entry: folder };
  }

  #childOf({ origin: parent, children }: Entry, name: string): Entry | null {
    if (children.has(name) || parent === null) return children.get(name) ?? null;
    const origin = `${parent}/${name}`;
    const stat = this.#disk.stat(origin);
    if (stat === null) return null;
    const entry: Entry = { stat, origin, children: new Map() };
    // Only a directory is remembered, because it holds the changes below it.
    if (stat.kind === 'directory') children.set(name, entry);
    return entry;
  }

  #targetOf({ origin, content }: Entry): string {
    return typeof content === 'string' ? content : this.#disk.readLink(origin!);
  }
}

const namesOf = (path: string): string[] => path.split('/').filter((name) => name !== '');

function created(kind: FileStat['kind'], mode: number, size = 0): Entry {
  return { stat: { kind, size, mode, mtimeMs: Date.now() }, origin: null, children: new Map() };
}

function systemError(code: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${path}`), { code, path });
}
