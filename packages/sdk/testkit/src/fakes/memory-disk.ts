import { createHash } from 'node:crypto';
import type { FileStat, FileSystem, LockFiles } from '@hypersync/store';

type Entry = File | { readonly kind: 'symlink'; readonly target: string } | Folder;

/** A file, written once as a whole. Until it is synced, a power cut may damage its content. */
interface File {
  readonly kind: 'file';
  readonly bytes: Uint8Array;
  readonly mode: number;
  synced: boolean;
}

/** A directory. `entries` is the visible state, and `durable` is the state at its last sync. */
interface Folder {
  readonly kind: 'directory';
  mode: number;
  readonly entries: Map<string, Entry>;
  durable: Map<string, Entry>;
}

/** Decides which unsynced changes survive a power cut. */
export interface Survival {
  /**
   * Called once per changed directory entry. Returns true to keep the latest state, or false for the last synced one.
   */
  entry(): boolean;
  /** Called once per unsynced file. Returns the surviving content, which has the same or a smaller length. */
  content(bytes: Uint8Array): Uint8Array;
}

/**
 * An in-memory file system that tracks durability, more strictly than real ones. Until a directory is synced, each
 * entry that was created, renamed or removed may independently be in its old or new state after a power cut. Until a
 * file is synced, its content may be lost or damaged, even if its directory entry is durable.
 */
export class MemoryDisk implements FileSystem {
  readonly #top: Folder;

  constructor(top: Folder = folder()) {
    this.#top = top;
  }

  /** Returns an independent copy. */
  clone(): MemoryDisk {
    return new MemoryDisk(copyFolder(this.#top, new Map()));
  }

  /** Returns the disk as it would be after a power cut. */
  afterPowerCut(survival: Survival): MemoryDisk {
    return new MemoryDisk(survivorOf(this.#top, survival, new Map()));
  }

  /** Hashes the visible state. Disks with equal fingerprints are indistinguishable until a power cut. */
  fingerprint(): string {
    return fingerprintOf(this.#top);
  }

  stat(path: string): FileStat | null {
    const found = this.#lookup(path);
    if (found === undefined) return null;
    const size = found.kind === 'file' ? found.bytes.length : 0;
    return { kind: found.kind, size, mode: found.kind === 'symlink' ? 0o777 : found.mode, mtimeMs: 0 };
  }

  readDirectory(path: string): readonly string[] {
    return [...this.#folder(path).entries.keys()].sort();
  }

  readFile(path: string, maxBytes: number): Uint8Array {
    const found = this.#must(path);
    if (found.kind === 'symlink') throw failure('ELOOP', path);
    if (found.kind !== 'file') throw failure('EINVAL', path);
    if (found.bytes.length > maxBytes) throw failure('EFBIG', path);
    return found.bytes.slice();
  }

  readLink(path: string): string {
    const found = this.#must(path);
    if (found.kind !== 'symlink') throw failure('EINVAL', path);
    return found.target;
  }

  makeDirectory(path: string, mode: number): void {
    this.#add(path, { ...folder(), mode });
  }

  writeFile(path: string, bytes: Uint8Array, mode: number): void {
    this.#add(path, { kind: 'file', bytes: bytes.slice(), mode, synced: false });
  }

  makeLink(target: string, path: string): void {
    this.#add(path, { kind: 'symlink', target });
  }

  rename(from: string, to: string): void {
    const moved = this.#must(from);
    const [source, oldName] = this.#parent(from);
    const [target, newName] = this.#parent(to);
    const there = target.entries.get(newName);
    if (there?.kind === 'directory') throw failure(there.entries.size > 0 ? 'ENOTEMPTY' : 'EISDIR', to);
    if (moved.kind === 'directory' && there !== undefined) throw failure('ENOTDIR', to);
    source.entries.delete(oldName);
    target.entries.set(newName, moved);
  }

  remove(path: string): void {
    if (this.#must(path).kind === 'directory') throw failure('EISDIR', path);
    const [parent, name] = this.#parent(path);
    parent.entries.delete(name);
  }

  removeDirectory(path: string): void {
    if (this.#folder(path).entries.size > 0) throw failure('ENOTEMPTY', path);
    const [parent, name] = this.#parent(path);
    parent.entries.delete(name);
  }

  changeMode(path: string, mode: number): void {
    this.#folder(path).mode = mode;
  }

  async sync(paths: readonly string[]): Promise<void> {
    for (const path of paths) {
      const found = path === '/' ? this.#top : this.#must(path);
      if (found.kind === 'symlink') throw failure('ELOOP', path);
      if (found.kind === 'file') found.synced = true;
      else found.durable = new Map(found.entries);
    }
  }

  freeBytes(): number {
    return 2 ** 40;
  }

  #add(path: string, entry: Entry): void {
    const [parent, name] = this.#parent(path);
    if (parent.entries.has(name)) throw failure('EEXIST', path);
    parent.entries.set(name, entry);
  }

  #parent(path: string): [Folder, string] {
    const cut = path.lastIndexOf('/');
    return [this.#folder(path.slice(0, cut)), path.slice(cut + 1)];
  }

  #folder(path: string): Folder {
    const found = path === '' || path === '/' ? this.#top : this.#must(path);
    if (found.kind !== 'directory') throw failure('ENOTDIR', path);
    return found;
  }

  #must(path: string): Entry {
    const found = this.#lookup(path);
    if (found === undefined) throw failure('ENOENT', path);
    return found;
  }

  /** Resolves a path like `lstat`: symbolic links are followed except in the last component. */
  #lookup(path: string, hops = 0): Entry | undefined {
    let at: Entry = this.#top;
    const parts = path.split('/').filter((part) => part !== '');
    for (const [index, part] of parts.entries()) {
      if (at.kind === 'symlink') {
        if (hops > 8) throw failure('ELOOP', path);
        const before = `/${parts.slice(0, index - 1).join('/')}`;
        const target = at.target.startsWith('/') ? at.target : normalize(`${before}/${at.target}`);
        return this.#lookup([target, ...parts.slice(index)].join('/'), hops + 1);
      }
      if (at.kind !== 'directory') return undefined;
      const next: Entry | undefined = at.entries.get(part);
      if (next === undefined) return undefined;
      at = next;
    }
    return at;
  }
}

/** Creates in-memory file locks for a single process. Create a new instance to simulate a restart. */
export function memoryLockFiles(): LockFiles {
  const held = new Map<string, { exclusive: boolean; count: number }>();
  return {
    acquire(path, mode) {
      const now = held.get(path) ?? { exclusive: false, count: 0 };
      if (now.exclusive || (mode === 'exclusive' && now.count > 0)) return null;
      held.set(path, { exclusive: mode === 'exclusive', count: now.count + 1 });
      return () => {
        const then = held.get(path);
        if (then !== undefined) held.set(path, { exclusive: false, count: then.count - 1 });
      };
    },
  };
}

function folder(): Folder {
  return { kind: 'directory', mode: 0o755, entries: new Map(), durable: new Map() };
}

/** Deep-copies a directory. `seen` preserves the identity of entries that are referenced more than once. */
function copyFolder(from: Folder, seen: Map<Entry, Entry>): Folder {
  return copyEntry(from, seen) as Folder;
}

function copyEntry(from: Entry, seen: Map<Entry, Entry>): Entry {
  const known = seen.get(from);
  if (known !== undefined) return known;
  if (from.kind !== 'directory') {
    const copy = { ...from };
    seen.set(from, copy);
    return copy;
  }
  const copy: Folder = { ...folder(), mode: from.mode };
  seen.set(from, copy);
  for (const [name, entry] of from.entries) copy.entries.set(name, copyEntry(entry, seen));
  for (const [name, entry] of from.durable) copy.durable.set(name, copyEntry(entry, seen));
  return copy;
}

/** Cached content hashes. File contents are immutable and shared between copies of a disk. */
const hashes = new WeakMap<Uint8Array, string>();

function fingerprintOf(entry: Entry): string {
  if (entry.kind === 'symlink') return hashOf(`symlink ${entry.target}`);
  if (entry.kind === 'directory') {
    const entries = [...entry.entries].map(([name, inside]) => `${JSON.stringify(name)} ${fingerprintOf(inside)}`);
    return hashOf(`directory ${entry.mode}\n${entries.sort().join('\n')}`);
  }
  const content = hashes.get(entry.bytes) ?? hashOf(entry.bytes);
  hashes.set(entry.bytes, content);
  return `file ${entry.mode} ${content}`;
}

function hashOf(data: string | Uint8Array): string {
  return createHash('sha256').update(data).digest('hex');
}

function survivorOf(from: Folder, survival: Survival, seen: Map<Entry, Entry>): Folder {
  const known = seen.get(from);
  if (known !== undefined) return known as Folder;
  const after: Folder = { ...folder(), mode: from.mode };
  seen.set(from, after);
  for (const name of new Set([...from.durable.keys(), ...from.entries.keys()])) {
    const [now, then] = [from.entries.get(name), from.durable.get(name)];
    const entry = now === then || survival.entry() ? now : then;
    if (entry?.kind === 'directory') after.entries.set(name, survivorOf(entry, survival, seen));
    else if (entry?.kind === 'file') after.entries.set(name, survivingFile(entry, survival, seen));
    else if (entry !== undefined) after.entries.set(name, entry);
  }
  after.durable = new Map(after.entries);
  return after;
}

function survivingFile(from: File, survival: Survival, seen: Map<Entry, Entry>): File {
  const known = seen.get(from);
  if (known !== undefined) return known as File;
  const bytes = from.synced ? from.bytes : survival.content(from.bytes);
  const after: File = { ...from, bytes, synced: true };
  seen.set(from, after);
  return after;
}

function normalize(path: string): string {
  const parts: string[] = [];
  for (const part of path.split('/')) {
    if (part === '..') parts.pop();
    else if (part !== '' && part !== '.') parts.push(part);
  }
  return `/${parts.join('/')}`;
}

function failure(code: string, path: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`${code}: ${path}`), { code });
}
