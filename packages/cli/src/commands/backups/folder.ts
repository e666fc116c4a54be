import { randomUUID } from 'node:crypto';
import { existsSync, type Dirent } from 'node:fs';
import { access, constants, mkdir, readdir, rename, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { refuseForeignLinks } from '@hypersync/base/foreign-folder';
import { flush, replaceFileSync } from '@hypersync/base/durable-write';
import { unlessMissing } from '../../files/system-errors.ts';
import { parsePath, pathOf, prefixOf, type Backup, type Series } from './backup.ts';
import type { Destination } from './destination.ts';
import { roomIn, writing } from './local-files.ts';

/** Its absence tells the mount point of a missing disk from the disk. */
export const MARKER = '.hypersync-backups';
const INCOMING = 'incoming.partial';

/** A folder in which each backup is an ordinary snapshot file that only its owner can read. */
export class FolderDestination implements Destination {
  readonly location: string;
  readonly #isDefault: boolean;

  /** @param isDefault Whether this is the member's own folder, which needs no `prepare`. */
  constructor(location: string, isDefault: boolean) {
    this.location = location;
    this.#isDefault = isDefault;
  }

  prepare(): Promise<void> {
    const marker = join(this.location, MARKER);
    return writing(this.location, async () => {
      await mkdir(this.location, { recursive: true, mode: 0o711 });
      // A full volume must still take a new schedule.
      if (existsSync(marker)) return access(this.location, constants.W_OK);
      // Several hosts may prepare a shared folder at once.
      replaceFileSync(marker, 'HyperSync writes backups here only while this file exists.\n', {
        temporary: `${marker}.${randomUUID()}`,
      });
    });
  }

  async list(series?: Series): Promise<readonly Backup[]> {
    const backups: Backup[] = [];
    for (const prefix of series === undefined ? await this.#prefixes() : [prefixOf(series)]) {
      this.#refuseLinks(prefix);
      for (const { name } of await this.#entries(prefix)) {
        // Another member may have deleted the backup meanwhile.
        const found = await unlessMissing(join(this.location, prefix, name), (path) => stat(path));
        const backup = found?.isFile() === true ? parsePath(prefix + name, found.size) : null;
        if (backup !== null) backups.push(backup);
      }
    }
    // A copy of backups can be read without the marker.
    if (backups.length === 0) this.#requireMounted();
    return backups;
  }

  async begin(series: Series): Promise<string> {
    const file = join(await this.folderFor(series), INCOMING);
    await writing(file, () => rm(file, { force: true }));
    return file;
  }

  /** Creates the folder of a series, and returns its path. */
  async folderFor(series: Series): Promise<string> {
    this.#requireMounted();
    this.#refuseLinks(prefixOf(series));
    const folder = join(this.location, prefixOf(series));
    await writing(folder, () => mkdir(folder, { recursive: true, mode: 0o700 }));
    return folder;
  }

  store(file: string, backup: Backup): Promise<void> {
    const path = join(this.location, pathOf(backup));
    return writing(path, async () => {
      await rename(file, path);
      for (const folder of [dirname(path), dirname(dirname(path)), this.location]) await flush(folder);
    });
  }

  withFile<T>(backup: Backup, use: (file: string) => Promise<T>): Promise<T> {
    return use(join(this.location, pathOf(backup)));
  }

  isFull({ code }: HyperSyncError): boolean {
    return code === codes.noRoomForBackup || code === codes.noSpace;
  }

  room(): Promise<number> {
    return roomIn(this.location);
  }

  async keepsRemoved(): Promise<boolean> {
    return false;
  }

  remove(backup: Backup): Promise<void> {
    const path = join(this.location, pathOf(backup));
    return writing(path, () => rm(path, { force: true }));
  }

  #requireMounted(): void {
    if (this.#isDefault || existsSync(join(this.location, MARKER))) return;
    throw new HyperSyncError(
      codes.backupFolderMissing,
      `${this.location} is missing, or lacks the file ${MARKER}. Its volume is probably not mounted.`,
    );
  }

  async #prefixes(): Promise<readonly string[]> {
    const foldersIn = async (path: string): Promise<readonly string[]> =>
      (await this.#entries(path)).filter((entry) => entry.isDirectory()).map(({ name }) => name);
    const prefixes: string[] = [];
    for (const cluster of (await foldersIn('')).filter((name) => name !== 'lost+found'))
      for (const member of await foldersIn(cluster)) prefixes.push(prefixOf({ cluster, member }));
    return prefixes;
  }

  async #entries(path: string): Promise<readonly Dirent[]> {
    const folder = join(this.location, path);
    try {
      return await readdir(folder, { withFileTypes: true });
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException;
      if (code === 'ENOENT') return [];
      throw new HyperSyncError(codes.fileUnreadable, `${folder} cannot be listed: ${code}.`, {
        cause,
        hint: 'Name a folder of backups, and run the command as root or as the user who takes them.',
      });
    }
  }

  /** The operator may have chosen a folder that the node's user can write. */
  #refuseLinks(prefix: string): void {
    refuseForeignLinks(join(this.location, dirname(prefix)));
  }
}
