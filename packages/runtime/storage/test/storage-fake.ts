import { dirname, basename } from 'node:path';
import type { LogFile, LogFiles } from '../src/log-files.ts';

/** `cached` is what programs see, and `durable` is what survives a power loss. */
interface Inode {
  cached: Buffer;
  durable: Buffer;
}

interface Write {
  readonly inode: Inode;
  readonly bytes: Uint8Array;
  readonly at: number;
}

/** Says which bytes of a write in progress survive a power loss, by their offset in the write. */
export type Tear = (offset: number, length: number) => boolean;

export interface FakeFault {
  /** The number of the operation to hit, counted from 0. */
  readonly at: number;
  /**
   * `kill` stops the process. The others are error codes with which the operation fails; it may still have changed the
   * cache.
   */
  readonly kind: 'kill' | 'EIO' | 'ENOSPC';
}

/**
 * An in-memory file system that loses unsynced changes. A write is visible at once and durable when it resolves; names
 * are durable after `syncFolder`. Any operation can crash or fail.
 */
export class FakeFiles implements LogFiles {
  readonly #names: Map<string, Inode>;
  readonly #durableNames: Map<string, Inode>;
  readonly #folders: Set<string>;
  readonly #fault: FakeFault | null;
  readonly #underWay = new Set<Write>();
  /** Every operation so far, as `name file`. */
  readonly operations: string[] = [];
  #dead = false;
  readonly #death = Promise.withResolvers<'died'>();

  constructor(fault: FakeFault | null = null, names = new Map<string, Inode>(), folders = new Set<string>()) {
    this.#fault = fault;
    this.#names = names;
    this.#durableNames = new Map(names);
    this.#folders = folders;
  }

  /** Resolves when the fault of kind `kill` was reached. */
  get died(): Promise<'died'> {
    return this.#death.promise;
  }

  /** Returns the file system as seen after the process restarts, without a power loss. */
  afterExit(fault: FakeFault | null = null): FakeFiles {
    const copies = copyOf([...this.#names.values(), ...this.#durableNames.values()]);
    const next = new FakeFiles(fault, renamed(this.#names, copies), new Set(this.#folders));
    next.#durableNames.clear();
    for (const [name, inode] of renamed(this.#durableNames, copies)) next.#durableNames.set(name, inode);
    return next;
  }

  /** Returns the file system after a power loss. `names` says whether unsynced changes to names survive. */
  afterPowerCut(tear: Tear, names: boolean, fault: FakeFault | null = null): FakeFiles {
    const from = names ? this.#names : this.#durableNames;
    const copies = copyOf(from.values());
    for (const { inode, bytes, at } of this.#underWay) {
      const copy = copies.get(inode);
      if (copy === undefined) continue;
      const left = bytes.map((byte, offset) => (tear(offset, bytes.length) ? byte : (copy.durable[at + offset] ?? 0)));
      const last = bytes.findLastIndex((_, offset) => tear(offset, bytes.length));
      copy.durable = withBytes(copy.durable, left.subarray(0, last + 1), at);
    }
    for (const copy of copies.values()) copy.cached = Buffer.from(copy.durable);
    return new FakeFiles(fault, renamed(from, copies), new Set(this.#folders));
  }

  /** Corrupts a file, either in place or by returning new content. */
  damage(path: string, change: (bytes: Buffer) => Buffer | void): void {
    const inode = this.#inode(path);
    inode.durable = change(inode.durable) ?? inode.durable;
    inode.cached = Buffer.from(inode.durable);
  }

  content(path: string): Buffer {
    return Buffer.from(this.#inode(path).cached);
  }

  async makeFolder(path: string): Promise<void> {
    await this.#count(`makeFolder ${path}`);
    this.#folders.add(path);
  }

  async list(folder: string): Promise<readonly string[]> {
    if (!this.#folders.has(folder)) throw systemError('ENOENT', folder);
    return [...this.#names.keys()].filter((path) => dirname(path) === folder).map((path) => basename(path));
  }

  async read(path: string, maxBytes: number): Promise<Uint8Array> {
    const { cached } = this.#inode(path);
    if (cached.length > maxBytes) throw systemError('EFBIG', path);
    return Uint8Array.from(cached);
  }

  async open(path: string, which: 'new' | 'existing'): Promise<LogFile> {
    if (which === 'new') {
      await this.#count(`create ${path}`);
      this.#names.set(path, { cached: Buffer.alloc(0), durable: Buffer.alloc(0) });
    }
    const inode = this.#inode(path);
    return {
      write: (bytes, at) => this.#write(path, { inode, bytes: Uint8Array.from(bytes), at }),
      close: async () => {},
    };
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#count(`rename ${to}`);
    const inode = this.#inode(from);
    this.#names.delete(from);
    this.#names.set(to, inode);
  }

  async remove(path: string): Promise<void> {
    await this.#count(`remove ${path}`);
    this.#inode(path);
    this.#names.delete(path);
  }

  async syncFolder(path: string): Promise<void> {
    const now = [...this.#names].filter(([name]) => dirname(name) === path);
    await this.#count(`syncFolder ${path}`);
    for (const name of this.#durableNames.keys()) if (dirname(name) === path) this.#durableNames.delete(name);
    for (const [name, inode] of now) this.#durableNames.set(name, inode);
  }

  async #write(path: string, write: Write): Promise<void> {
    const { inode, bytes, at } = write;
    if (!this.#dead) {
      inode.cached = withBytes(inode.cached, bytes, at);
      this.#underWay.add(write);
    }
    await this.#count(`write ${path}`);
    this.#underWay.delete(write);
    inode.durable = withBytes(inode.durable, bytes, at);
  }

  /**
   * Counts an operation and injects the fault. The killed operation and all later ones never settle, as in a dead
   * process.
   */
  async #count(operation: string): Promise<void> {
    if (this.#dead) return new Promise(() => {});
    const hit = this.operations.length === this.#fault?.at;
    this.operations.push(operation);
    if (hit && this.#fault?.kind === 'kill') {
      this.#dead = true;
      this.#death.resolve('died');
      return new Promise(() => {});
    }
    await new Promise((resolve) => setImmediate(resolve));
    if (this.#dead) return new Promise(() => {});
    if (hit) throw systemError(this.#fault?.kind ?? '', operation);
  }

  #inode(path: string): Inode {
    const inode = this.#names.get(path);
    if (inode === undefined) throw systemError('ENOENT', path);
    return inode;
  }
}

function copyOf(inodes: Iterable<Inode>): Map<Inode, Inode> {
  return new Map(
    [...inodes].map((inode) => [inode, { cached: Buffer.from(inode.cached), durable: Buffer.from(inode.durable) }]),
  );
}

function renamed(names: ReadonlyMap<string, Inode>, copies: ReadonlyMap<Inode, Inode>): Map<string, Inode> {
  return new Map([...names].map(([name, inode]) => [name, copies.get(inode) as Inode]));
}

/** The buffers that `withBytes` allocated. Each holds one file's content, followed by room to grow. */
const growable = new WeakSet<ArrayBufferLike>();

/** Returns the content after a write, and may reuse its memory. Copying for each append would take quadratic time. */
function withBytes(content: Buffer, bytes: Uint8Array, at: number): Buffer {
  const length = Math.max(content.length, at + bytes.length);
  const fits = growable.has(content.buffer) && content.byteOffset + length <= content.buffer.byteLength;
  const next = fits
    ? Buffer.from(content.buffer, content.byteOffset, length)
    : Buffer.from(new ArrayBuffer(2 * length), 0, length);
  if (fits) next.fill(0, content.length);
  else next.set(content);
  growable.add(next.buffer);
  next.set(bytes, at);
  return next;
}

function systemError(code: string, what: string): NodeJS.ErrnoException {
  return Object.assign(new Error(`${code}: ${what}`), { code });
}
