import type { FileSystem } from '@hypersync/store';

/** Simulates the death of the process. No later operation reaches the disk. */
export class Killed extends Error {
  constructor(operation: string) {
    super(`The process was killed at "${operation}".`);
    this.name = 'Killed';
  }
}

/**
 * A fault to inject into a file system.
 * - `kill`: The process dies before the operation.
 * - `torn`: The process dies in the middle of writing a file.
 * - An error code: The operation fails with that code. With `lasting: 'for-good'`, all later operations that the fault
 *   applies to fail too, as on a disk that stays full or broken.
 */
export interface DiskFault {
  /** Zero-based index of the failing operation, among the operations that this kind of fault applies to. */
  readonly at: number;
  readonly kind: 'kill' | 'torn' | 'ENOSPC' | 'EIO' | 'EROFS' | 'EMFILE';
  readonly lasting?: 'once' | 'for-good';
}

type Operation = keyof FileSystem;

const CHANGES: ReadonlySet<Operation> = new Set([
  'makeDirectory',
  'writeFile',
  'makeLink',
  'rename',
  'remove',
  'removeDirectory',
  'changeMode',
  'sync',
]);
/** The operations that fail on a full disk. Removing and renaming still work. */
const NEEDS_SPACE: ReadonlySet<Operation> = new Set(['makeDirectory', 'writeFile', 'makeLink']);

/** A file system wrapped by `faultyDisk`. */
export interface FaultyDisk extends FileSystem {
  /** The counted operations, each as `<name> <path>`. */
  readonly log: readonly string[];
  /** True once the fault has been injected. */
  readonly fired: boolean;
}

/**
 * Wraps a file system so that it counts operations and injects `fault` at one of them. Only operations that the fault
 * applies to are counted:
 * - Kills and EROFS apply to modifications. A kill before a read leaves the same state as one before the next
 *   modification.
 * - ENOSPC applies to operations that need space.
 * - Other errors apply to all operations.
 */
export function faultyDisk(
  inner: FileSystem,
  fault: DiskFault | null,
  onKill?: (operation: string) => void,
): FaultyDisk {
  const log: string[] = [];
  let fired = false;
  const killing = fault === null || fault.kind === 'kill' || fault.kind === 'torn';
  const counts = (operation: Operation): boolean => {
    if (fault?.kind === 'ENOSPC') return NEEDS_SPACE.has(operation);
    return killing || fault.kind === 'EROFS' ? CHANGES.has(operation) : true;
  };
  const die = (what: string): never => {
    onKill?.(what);
    throw new Killed(what);
  };

  /** Counts an operation and returns whether it must fail. */
  const mustFail = (operation: Operation, what: string): boolean => {
    if (fired && killing) throw new Killed(what);
    if (!counts(operation)) return false;
    const now = !fired && log.length === fault?.at;
    log.push(what);
    if (now) fired = true;
    return now || (fired && fault?.lasting === 'for-good');
  };
  /** Performs or fails one operation. `half` performs the partial write that an interruption leaves behind. */
  const pass = (operation: Operation, path: string, perform: () => unknown, half?: () => void): unknown => {
    const what = `${operation} ${path}`;
    if (!mustFail(operation, what) || fault === null) return perform();
    if (fault.kind === 'torn' || fault.kind === 'ENOSPC') half?.();
    if (fault.kind === 'kill' || fault.kind === 'torn') return die(what);
    throw Object.assign(new Error(`${fault.kind}: injected fault at "${what}"`), { code: fault.kind });
  };

  // Sync each path as its own operation, so that a fault can occur between any two paths of one call.
  const flushes = new LateFlushes((path) => pass('sync', path, () => inner.sync([path])) as Promise<void>);
  const disk: FileSystem = {
    stat: (path) => pass('stat', path, () => inner.stat(path)) as ReturnType<FileSystem['stat']>,
    readDirectory: (path) => pass('readDirectory', path, () => inner.readDirectory(path)) as readonly string[],
    readFile: (path, max) => pass('readFile', path, () => inner.readFile(path, max)) as Uint8Array,
    readLink: (path) => pass('readLink', path, () => inner.readLink(path)) as string,
    freeBytes: (path) => pass('freeBytes', path, () => inner.freeBytes(path)) as number,
    makeDirectory: (path, mode) => void pass('makeDirectory', path, () => inner.makeDirectory(path, mode)),
    writeFile: (path, bytes, mode) =>
      void pass(
        'writeFile',
        path,
        () => inner.writeFile(path, bytes, mode),
        () => inner.writeFile(path, bytes.subarray(0, bytes.length >> 1), mode),
      ),
    makeLink: (target, path) => void pass('makeLink', path, () => inner.makeLink(target, path)),
    rename: (from, to) => void pass('rename', to, () => inner.rename(from, to)),
    remove: (path) => void pass('remove', path, () => inner.remove(path)),
    removeDirectory: (path) => void pass('removeDirectory', path, () => inner.removeDirectory(path)),
    changeMode: (path, mode) => void pass('changeMode', path, () => inner.changeMode(path, mode)),
    sync: (paths) => flushes.ask(paths),
  };
  return Object.defineProperties(disk, {
    log: { get: () => log },
    fired: { get: () => fired },
  }) as FaultyDisk;
}

/**
 * Completes fsyncs as late as possible: one path at a time, newest request first, and only when the program is
 * otherwise idle. This exposes an fsync that was started but not awaited. The order depends only on the program, so
 * every run performs the same operations.
 */
class LateFlushes {
  readonly #flush: (path: string) => Promise<void>;
  readonly #asked: { readonly paths: string[]; readonly settle: PromiseWithResolvers<void>; failure: unknown }[] = [];
  #running = false;

  constructor(flush: (path: string) => Promise<void>) {
    this.#flush = flush;
  }

  ask(paths: readonly string[]): Promise<void> {
    const settle = Promise.withResolvers<void>();
    this.#asked.push({ paths: [...paths], settle, failure: undefined });
    if (!this.#running) void this.#run();
    return settle.promise;
  }

  async #run(): Promise<void> {
    this.#running = true;
    for (let last = await this.#next(); last !== undefined; last = await this.#next()) {
      const path = last.paths.shift();
      try {
        if (path !== undefined) await this.#flush(path);
      } catch (thrown) {
        last.failure ??= thrown;
      }
      if (last.paths.length > 0) continue;
      this.#asked.splice(this.#asked.indexOf(last), 1);
      if (last.failure === undefined) last.settle.resolve();
      else last.settle.reject(last.failure);
    }
    this.#running = false;
  }

  async #next() {
    await new Promise((resolve) => setImmediate(resolve));
    return this.#asked.at(-1);
  }
}
