import { setTimeout as delay } from 'node:timers/promises';
import {
  canonicalJsonBytes,
  codes,
  HyperSyncError,
  isHyperSyncError,
  LIMITS,
  parseJson,
  type Clock,
} from '@hypersync/base';
import { nodeLockFiles, type LockFiles } from '@hypersync/base/lock-files';
import { isObject } from '@hypersync/base/shape';
import { hasSystemCode } from '@hypersync/base/system-error';
import { parseLockFile, type ArtifactEntry, type LockFile } from '@hypersync/manifest';
import type { VerifiedArtifact } from '@hypersync/trust';
import { isReadFailure, writeError } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import { damagedLayout, foreignEntries, isEmptyFile, isInstallation, makeLayout, restoreLockFiles } from './folders.ts';
import { collectGarbage, discardGeneration, type Collected } from './garbage-collection.ts';
import { readRecord } from './records.ts';
import { describeInterruption, recover } from './recovery.ts';
import { readIntent } from './journal.ts';
import type { InstallerUpdates } from './installer-updates.ts';
import { keptInstallers, withStagedInstaller, type InstallerBundle, type KeptInstallers } from './kept-installer.ts';
import { generationIds, healthName, layoutOf, namesIn, readCurrent, type Layout } from './layout.ts';
import type { LauncherNode } from './launcher-script.ts';
import {
  keepLauncher,
  launchedInstaller,
  launcherNode,
  outdatedLaunchers,
  selectInstaller,
  type Launcher,
} from './launcher.ts';
import { keepLicense, readLicense, type LicenseSlot } from './license.ts';
import { replaceFiles } from './metadata-files.ts';
import { isIntact, Staging } from './staging.ts';
import {
  commitGeneration,
  switchGeneration,
  switchOff,
  type GenerationContent,
  type TransactionContext,
  type TransactionEvent,
} from './transaction.ts';
import { removeTree } from './tree.ts';
import { removeEmptyFolders, removeInstallation, type Uninstalled } from './uninstall.ts';

/** The unverified status of one generation. */
export interface GenerationSummary {
  readonly id: number;
  readonly current: boolean;
  /** Null if the lock file is unreadable, which means that the generation is damaged. */
  readonly lock: LockFile | null;
  /** False if the generation failed a self-test. */
  readonly healthy: boolean;
  /** `untested` means that the command exited before the self-test finished. */
  readonly health: 'untested' | 'healthy' | 'unhealthy';
  /** The Node.js version with which the self-test passed, if it was recorded. */
  readonly testedWith?: string;
}

/** The generations of an installation, and any problem that needs recovery. */
export interface StoreState {
  readonly current: number | null;
  readonly generations: readonly GenerationSummary[];
  /**
   * Describes an interrupted command, which the next write recovers from. Null if there is none or it is still running.
   */
  readonly pending: string | null;
  /**
   * Set if `current` is not a valid link to a generation, or if an I/O error or a denial hides a generation's lock file
   * or self-test result.
   */
  readonly problem: string | null;
}

/** The package store of one installation. Reads need no lock. */
export interface Store {
  readonly root: string;
  state(): StoreState;
  /** Hashes every file of an artifact's tree. Returns false if the tree is missing or damaged. */
  isIntact(entry: ArtifactEntry): boolean;
  /** Returns the saved license token, or null. */
  readLicense(slot?: LicenseSlot): string | null;
  /**
   * Takes the installation lock, recovers from any interrupted command, runs `body` and releases the lock.
   * @throws HS-1502 if another process still holds the lock after `waitMs`.
   */
  write<T>(action: string, body: (session: WriteSession) => Promise<T>, options?: { waitMs?: number }): Promise<T>;
  /**
   * Protects a generation from `gc` until the returned function is called or this process exits.
   * @throws HS-1502 if `gc` is removing the generation.
   */
  use(generation: number): () => void;
  /** Checks whether a process uses a generation. The check itself locks an unused one for a moment. */
  isInUse(generation: number): boolean;
  /** Checks whether the root holds an installation, even a damaged or unfinished one. */
  isInstallation(): boolean;
  /** Checks whether a command holds the installation lock. The check itself holds it for a moment. */
  isLocked(): boolean;
  /** Returns the Node.js that the launchers use, or null if they are damaged or that binary is gone. */
  launcherNode(): LauncherNode | null;
  /** Returns the name of the installer that `bin/hyper-install` starts, or null. It is cheap enough to poll. */
  launchedInstaller(): string | null;
  /** Returns the intact copies of the installer, and the record of its updates. */
  installers(): KeptInstallers;
  /** Lists the directories, lock files and launchers that a `write` which keeps this launcher would restore. */
  outdatedFiles(launcher: Launcher): readonly string[];
  /**
   * Removes everything that the installer created under the root. Repeating it completes an interrupted call.
   * @throws HS-1507 if the root holds something else, HS-1502 if it is locked, or HS-1511 if a generation is in use.
   */
  uninstall(options?: UninstallOptions): Promise<Uninstalled>;
}

/** The options of {@link Store.uninstall}. */
export interface UninstallOptions {
  readonly waitMs?: number;
  /** Runs once it is certain that no generation is in use, and before anything is removed. */
  readonly beforeRemoval?: () => Promise<void>;
}

/** The operations available while holding the installation lock. */
export interface WriteSession {
  readonly state: StoreState;
  /**
   * Writes an artifact's tree under a temporary name and starts to fsync it, so that disk I/O overlaps with downloads.
   * Calling it is optional, because `commit` stages whatever is missing. Uncommitted trees are removed when the session
   * ends.
   * @throws HS-1506 if the files do not match the signed list.
   */
  stage(artifact: VerifiedArtifact, files: ReadonlyMap<string, Uint8Array>): Promise<void>;
  /**
   * Writes the trees and a new generation, then activates it with one atomic rename. Returns the new generation's
   * number.
   */
  commit(content: GenerationContent, onEvent?: (event: TransactionEvent) => void): Promise<number>;
  /** Like `commit`, but does not activate the generation. */
  prepare(content: GenerationContent): Promise<number>;
  /** Removes a generation, unless it is active or in use. */
  discard(generation: number): Promise<void>;
  /**
   * Activates an existing generation with one atomic rename.
   * @throws HS-1505 if it does not exist.
   */
  switchTo(generation: number): Promise<void>;
  /** Removes `current`, leaving no generation active. Used when the first generation fails its self-test. */
  switchOff(): Promise<void>;
  /** Marks a generation as unhealthy, so that a rollback does not select it automatically. */
  markUnhealthy(generation: number): Promise<void>;
  /** Records that the self-test passed, and with which Node.js version. */
  markHealthy(generation: number, node?: string): Promise<void>;
  /** Saves the license token privately, replacing any previous one. */
  keepLicense(token: string, slot?: LicenseSlot): Promise<void>;
  /** Creates or updates the launchers in `<root>/bin` and the copy of the installer. */
  keepLauncher(launcher: Launcher): Promise<void>;
  /** Writes an installer to a temporary directory for as long as `use` runs. */
  stageInstaller<T>(files: InstallerBundle['files'], use: (directory: string) => Promise<T>): Promise<T>;
  /** Makes the launcher's installer the active one, whichever is newer, and records the update. */
  selectInstaller(
    launcher: Launcher & { readonly installer: InstallerBundle },
    updates: Omit<InstallerUpdates, 'active'>,
  ): Promise<void>;
  /**
   * Removes old generations, and then all unreferenced trees. It keeps the current generation, the generations in use,
   * those in `needed`, and `keep` others, which it takes from `preferred` first.
   */
  collectGarbage(keep: number, preferred?: readonly number[], needed?: readonly number[]): Promise<Collected>;
}

/** The options of {@link openStore}. */
export interface StoreOptions {
  /** An absolute path without a trailing slash. */
  readonly root: string;
  readonly fs: FileSystem;
  readonly clock: Clock;
  readonly onEvent?: (event: TransactionEvent) => void;
  readonly locks?: LockFiles;
}

const LOCK_POLL_MS = 50;
const MAX_HEALTH_BYTES = 4096;

/** Opens the package store of an installation. Nothing is created until the first `write`. */
export function openStore(options: StoreOptions): Store {
  const { root, fs, clock } = options;
  const layout = layoutOf(root);
  const locks = options.locks ?? nodeLockFiles;
  const emit = options.onEvent ?? (() => {});
  const known: LockFileCache = new Map();
  return {
    root,
    state: () => readState(fs, layout, locks, known),
    isIntact: (entry) => isIntact(fs, layout, entry),
    readLicense: (slot) => readLicense(fs, layout, slot),
    use: (generation) => {
      const release = locks.acquire(layout.use(generation), 'shared');
      if (release !== null) return release;
      throw new HyperSyncError(codes.installationLocked, `Generation ${generation} in ${root} is being removed.`);
    },
    isInUse: (generation) => {
      const release = locks.acquire(layout.use(generation), 'exclusive');
      release?.();
      return release === null;
    },
    isInstallation: () => isInstallation(fs, layout),
    isLocked: () => isRunning(fs, layout, locks),
    launcherNode: () => launcherNode(fs, layout),
    launchedInstaller: () => launchedInstaller(fs, layout),
    installers: () => keptInstallers(fs, layout),
    outdatedFiles: (launcher) => [...damagedLayout(fs, layout), ...outdatedLaunchers(fs, layout, launcher)],
    uninstall: (how = {}) => withWriteErrors(`Removing ${root}`, () => uninstall(fs, layout, locks, how)),
    write: async (action, body, { waitMs = 0 } = {}) => {
      await withWriteErrors(`Preparing ${root}`, () => makeLayout(fs, layout));
      const release = await takeLock(fs, layout, locks, waitMs);
      const staging = new Staging(fs, layout);
      try {
        await recordOwner(fs, layout, clock, action);
        const healed = await withWriteErrors(`Recovering ${root}`, () => recover(fs, layout));
        if (healed !== null) emit({ event: 'healed', what: healed });
        await withWriteErrors(`Restoring the lock files in ${root}`, () => restoreLockFiles(fs, layout));
        return await body(sessionOf({ fs, layout, clock, action, emit }, staging, locks, known));
      } finally {
        await staging.discard();
        try {
          removeTree(fs, ownerPath(layout));
        } catch {
          // The owner link is only informational; the kernel holds the actual lock.
        }
        release();
      }
    },
  };
}

async function uninstall(
  fs: FileSystem,
  layout: Layout,
  locks: LockFiles,
  { waitMs = 0, beforeRemoval }: UninstallOptions,
): Promise<Uninstalled> {
  if (!isInstallation(fs, layout)) {
    const [foreign] = foreignEntries(fs, layout);
    // Empty directories are all that an uninstallation leaves if it is interrupted after removing the lock file.
    if (foreign === undefined)
      return { bytes: 0, kept: namesIn(fs, layout.root).length === 0 ? [] : removeEmptyFolders(fs, layout) };
    throw new HyperSyncError(
      codes.notAnInstallation,
      `${layout.root} is not an installation: it contains ${foreign}. Nothing was removed.`,
      { hint: 'Pass --root with the directory of the installation.' },
    );
  }
  await makeLayout(fs, layout);
  const release = await takeLock(fs, layout, locks, waitMs);
  try {
    return await removeInstallation(fs, layout, locks, beforeRemoval);
  } finally {
    release();
  }
}

function sessionOf(
  context: TransactionContext,
  staging: Staging,
  locks: LockFiles,
  known: LockFileCache,
): WriteSession {
  const { fs, layout, clock } = context;
  const recordHealth = async (
    generation: number,
    { healthy, node }: { healthy: boolean; node?: string | undefined },
  ): Promise<void> => {
    const at = new Date(clock.now()).toISOString();
    const note = new Map([
      [
        healthName(generation),
        canonicalJsonBytes({ schemaVersion: 1, healthy, at, ...(node === undefined ? {} : { node }) }),
      ],
    ]);
    await withWriteErrors(`Recording the health of generation ${generation}`, () =>
      replaceFiles(fs, layout.generations, note, 0o644),
    );
  };
  return {
    get state() {
      return readState(fs, layout, null, known);
    },
    stage: (artifact, files) => withWriteErrors(`Writing ${artifact.entry.name}`, () => staging.add(artifact, files)),
    commit: (content, onEvent) =>
      withWriteErrors(`Writing a generation in ${layout.root}`, () =>
        commitGeneration(onEvent === undefined ? context : { ...context, emit: onEvent }, staging, content),
      ),
    prepare: (content) =>
      withWriteErrors(`Writing a generation in ${layout.root}`, () =>
        commitGeneration(context, staging, content, { activates: false }),
      ),
    discard: (generation) =>
      withWriteErrors(`Removing generation ${generation} in ${layout.root}`, () =>
        discardGeneration(context, locks, generation),
      ),
    switchTo: async (generation) => {
      if (!generationIds(fs, layout).includes(generation)) {
        throw new HyperSyncError(codes.generationNotFound, `There is no generation ${generation} in ${layout.root}.`);
      }
      await withWriteErrors(`Switching generations in ${layout.root}`, () => switchGeneration(context, generation));
    },
    switchOff: () => withWriteErrors(`Deactivating the generation in ${layout.root}`, () => switchOff(context)),
    markHealthy: (generation, node) => recordHealth(generation, { healthy: true, node }),
    markUnhealthy: (generation) => recordHealth(generation, { healthy: false }),
    keepLicense: (token, slot) => withWriteErrors('Saving the license', () => keepLicense(fs, layout, token, slot)),
    keepLauncher: (launcher) => withWriteErrors('Writing the launcher', () => keepLauncher(fs, layout, launcher)),
    stageInstaller: (files, use) =>
      withWriteErrors('Writing the installer', () => withStagedInstaller(fs, layout, files, use)),
    selectInstaller: (launcher, updates) =>
      withWriteErrors('Switching installers', () => selectInstaller(fs, layout, launcher, updates)),
    collectGarbage: (keep, preferred = [], needed = []) => {
      const isHealthy = (id: number): boolean =>
        readHealth(fs, layout, id).health !== 'unhealthy' && readLock(fs, layout, id, new Map()) !== null;
      return withWriteErrors(`Removing unused generations in ${layout.root} (the active one is not affected)`, () =>
        collectGarbage(context, locks, keep, isHealthy, { preferred, needed }),
      );
    },
  };
}

/** A cache of parsed lock files. The bytes are still read and compared every time; only validation is skipped. */
type LockFileCache = Map<number, { readonly bytes: Uint8Array; readonly lock: LockFile }>;

function readState(fs: FileSystem, layout: Layout, locks: LockFiles | null, known: LockFileCache): StoreState {
  let current: number | null = null;
  let problem: string | null = null;
  try {
    current = readCurrent(fs, layout);
  } catch (thrown) {
    // A link that cannot be read must not look like an empty installation.
    if (!isHyperSyncError(thrown) || thrown.code !== codes.generationRecordModified) throw thrown;
    problem = thrown.message;
  }
  // The state must be available on a failing disk, because an operator needs it to roll back or to repair.
  const reporting = <T>(read: () => T): T | null => {
    try {
      return read();
    } catch (thrown) {
      if (!isReadFailure(thrown)) throw thrown;
      problem ??= thrown.message;
      return null;
    }
  };
  const generations = generationIds(fs, layout).map((id): GenerationSummary => {
    const result = reporting(() => readHealth(fs, layout, id)) ?? { health: 'untested' };
    return {
      id,
      current: id === current,
      lock: reporting(() => readLock(fs, layout, id, known)),
      healthy: result.health !== 'unhealthy',
      ...result,
    };
  });
  const intent = readIntent(fs, layout);
  const interrupted = intent !== null && (locks === null || !isRunning(fs, layout, locks));
  const reached = interrupted && intent !== 'unreadable' && intent.generation === current;
  return { current, generations, pending: interrupted ? describeInterruption(intent, reached) : null, problem };
}

/** Returns null if the generation's lock file is missing or damaged. */
function readLock(fs: FileSystem, layout: Layout, id: number, known: LockFileCache): LockFile | null {
  const path = `${layout.generation(id)}/lock.json`;
  return readRecord(fs, path, LIMITS.manifestBytes, (bytes) => {
    const before = known.get(id);
    if (before !== undefined && Buffer.compare(before.bytes, bytes) === 0) return before.lock;
    const lock = parseLockFile(bytes, path);
    known.set(id, { bytes, lock });
    return lock;
  });
}

/** Reads the result of a generation's self-test. A damaged record counts as absent, so a repair repeats the test. */
function readHealth(fs: FileSystem, layout: Layout, id: number): Pick<GenerationSummary, 'health' | 'testedWith'> {
  const source = layout.health(id);
  const limits = { maxBytes: MAX_HEALTH_BYTES, maxDepth: 2, source };
  const value = readRecord(fs, source, MAX_HEALTH_BYTES, (bytes) => parseJson(bytes, limits));
  if (value === null) return { health: 'untested' };
  const { healthy, node } = isObject(value) ? value : {};
  return {
    health: healthy === true ? 'healthy' : 'unhealthy',
    ...(typeof node === 'string' ? { testedWith: node } : {}),
  };
}

const lockPath = (layout: Layout): string => `${layout.locks}/write`;
const ownerPath = (layout: Layout): string => `${layout.locks}/owner`;

async function takeLock(fs: FileSystem, layout: Layout, locks: LockFiles, waitMs: number): Promise<() => void> {
  const path = lockPath(layout);
  for (let waited = 0; ; waited += LOCK_POLL_MS) {
    const release = await withWriteErrors(`Locking ${path}`, () => locks.acquire(path, 'exclusive'));
    if (release !== null) return release;
    if (waited >= waitMs) break;
    await delay(Math.min(LOCK_POLL_MS, waitMs - waited));
  }
  const owner = readOwner(fs, layout);
  throw new HyperSyncError(codes.installationLocked, `${layout.root} is locked by ${owner ?? 'another command'}.`, {
    details: { root: layout.root, owner, waitedMs: waitMs },
  });
}

function isRunning(fs: FileSystem, layout: Layout, locks: LockFiles): boolean {
  if (!isEmptyFile(fs, lockPath(layout))) return false;
  const release = locks.acquire(lockPath(layout), 'shared');
  release?.();
  return release === null;
}

/** Records who holds the lock, for error messages. It uses a symlink's target because creating one is atomic. */
async function recordOwner(fs: FileSystem, layout: Layout, clock: Clock, action: string): Promise<void> {
  await withWriteErrors(`Locking ${layout.root}`, () => {
    removeTree(fs, ownerPath(layout));
    const since = new Date(clock.now()).toISOString();
    try {
      fs.makeLink(`process ${process.pid}: ${action.replaceAll('/', ' ')}, since ${since}`, ownerPath(layout));
    } catch (thrown) {
      // Continue on a full disk, because `gc` needs the lock to free space.
      if (!hasSystemCode(thrown, 'ENOSPC', 'EDQUOT')) throw thrown;
    }
  });
}

function readOwner(fs: FileSystem, layout: Layout): string | null {
  try {
    return fs.readLink(ownerPath(layout));
  } catch {
    // The owner only adds detail to the error about the lock, which the caller throws in any case.
    return null;
  }
}

/** Runs `body` and converts any disk error to a HyperSyncError. */
async function withWriteErrors<T>(doing: string, body: () => T | Promise<T>): Promise<T> {
  try {
    return await body();
  } catch (thrown) {
    throw writeError(thrown, doing);
  }
}
