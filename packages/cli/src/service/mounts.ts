/**
 * @file Tells an empty directory from the mount point of a file system that is missing. The evidence is what the host
 * is configured to mount, and where the directory was at the last start.
 */
import { existsSync, lstatSync, readdirSync, readFileSync, readlinkSync, realpathSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { replaceFileSync } from '@hypersync/base/durable-write';
import { mountTable } from '@hypersync/base/platform';
import { hasSystemCode, isMissingFile } from '@hypersync/base/system-error';
import { cannotRead } from '../files/system-errors.ts';

/** The directories whose mounts are checked or recorded. */
export interface MountCheck {
  /** The directories that the process writes. */
  readonly directories: readonly string[];
  /** The file that records their mount points; null if there is no place for one. */
  readonly record: string | null;
  /** What precedes the paths of the system's own files; empty except in tests. */
  readonly systemRoot?: string | undefined;
}

/** Returns the mount points that this process sees. */
export function mountPoints(systemRoot = ''): ReadonlySet<string> {
  return new Set(mountPointsIn(mountTable(systemRoot)));
}

/** Notices the mounts that appear or disappear after its creation. */
export class MountWatch {
  readonly #systemRoot: string;
  readonly #initial: ReadonlySet<string>;

  constructor(systemRoot = '') {
    this.#systemRoot = systemRoot;
    this.#initial = mountPoints(systemRoot);
  }

  /** Returns a mount point that has changed and contains one of the paths; null if there is none. */
  changeAbove(paths: readonly string[]): string | null {
    const before = this.#initial;
    const after = mountPoints(this.#systemRoot);
    const changed = [...before, ...after].filter((point) => before.has(point) !== after.has(point));
    return changed.find((point) => paths.some((path) => contains(point, path))) ?? null;
  }
}

/** @throws HS-2921 if a directory belongs on a file system that is not mounted. */
export function checkMounted({ directories, record, systemRoot = '' }: MountCheck): void {
  const table = mountTable(systemRoot);
  if (table === '') return;
  const mounted = mountPointsIn(table);
  const configured = configuredMountPoints(systemRoot);
  const recorded = readRecord(record);
  for (const directory of directories) {
    const path = resolveLinks(directory);
    const before = recorded.get(path);
    if (before !== undefined && !mounted.includes(before))
      throw new HyperSyncError(codes.notMounted, `${directory} was on the mount ${before}, which is not mounted.`, {
        hint: `Mount ${before}. If the directory is no longer on a mount of its own, delete ${record}.`,
        details: { path: before },
      });

    // An entry that was never mounted does not stop a node that has its data.
    const missing = configured.find((point) => contains(point, path) && !mounted.includes(point));
    if (missing !== undefined && isBlank(path))
      throw new HyperSyncError(
        codes.notMounted,
        `${directory} belongs on the mount ${missing}, which is not mounted.`,
        {
          hint: `Mount ${missing}, or remove it from /etc/fstab or its mount unit.`,
          details: { path: missing },
        },
      );
  }
}

/** Records the mount point of each directory that is not on the root file system. Throws the system's errors. */
export function recordMounts({ directories, record, systemRoot = '' }: MountCheck): void {
  if (record === null) return;
  const mounted = mountPointsIn(mountTable(systemRoot)).toSorted((a, b) => b.length - a.length);
  const entries = directories.map(resolveLinks).flatMap((path) => {
    const point = mounted.find((one) => contains(one, path)) ?? '/';
    return point === '/' ? [] : [[path, point] as const];
  });
  if (JSON.stringify(entries) === JSON.stringify([...readRecord(record)])) return;
  replaceFileSync(record, `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`);
}

/** A damaged record counts as none. */
function readRecord(path: string | null): ReadonlyMap<string, string> {
  if (path === null) return new Map();
  try {
    const entries = Object.entries(JSON.parse(textOf(path)) ?? {});
    return new Map(entries.filter((entry): entry is [string, string] => typeof entry[1] === 'string'));
  } catch (thrown) {
    if (thrown instanceof SyntaxError) return new Map();
    throw thrown;
  }
}

/**
 * Lists the mount points, except where a directory is only mounted onto itself. The unit's sandbox does that to make a
 * directory writable or read-only, whether or not anything is mounted there on the host.
 */
function mountPointsIn(table: string): readonly string[] {
  const mounts = linesOf(table).map(([id, parent, device, root = '', point = '']) => ({
    id,
    parent,
    device,
    root,
    point,
  }));
  const byId = new Map(mounts.map((mount) => [mount.id, mount]));
  return mounts
    .filter(({ id, parent, device, root, point }) => {
      const below = parent === id ? undefined : byId.get(parent);
      return below === undefined || below.device !== device || join(below.root, relative(below.point, point)) !== root;
    })
    .map(({ point }) => point);
}

/** Lists the mount points of /etc/fstab and of the administrator's mount units. */
function configuredMountPoints(systemRoot: string): readonly string[] {
  const folder = `${systemRoot}/etc/systemd/system`;
  const units = existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith('.mount')) : [];
  const points = [
    ...linesOf(textOf(`${systemRoot}/etc/fstab`)).map(([, point = '']) => point),
    ...units.map((name) => /^\s*Where\s*=\s*(.*\S)/m.exec(textOf(`${folder}/${name}`))?.[1] ?? ''),
  ];
  return points
    .filter((point) => point.startsWith('/'))
    .map(resolveLinks)
    .filter((point) => point !== '/');
}

/** Splits a table into fields, in which a space is written as `\040`. */
function linesOf(table: string): readonly (readonly string[])[] {
  const decode = (field: string): string =>
    field.replaceAll(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)));
  const lines = table.split('\n').map((line) => line.trim());
  return lines.filter((line) => line !== '' && !line.startsWith('#')).map((line) => line.split(/\s+/).map(decode));
}

const MAX_LINKS = 40;

/** Like `realpath`, for a path that need not exist, such as a link to a file system that is missing. */
function resolveLinks(path: string): string {
  let linksLeft = MAX_LINKS;
  const follow = (from: string): string => {
    if (existsSync(from)) return realpathSync(from);
    const parent = follow(dirname(from));
    const own = join(parent, basename(from));
    if (linksLeft === 0 || !isLink(own)) return own;
    linksLeft--;
    return follow(resolve(parent, readlinkSync(own)));
  };
  return follow(path);
}

function isLink(path: string): boolean {
  try {
    return lstatSync(path).isSymbolicLink();
  } catch {
    // A path that cannot be inspected cannot be followed either. Opening the directory reports the error later.
    return false;
  }
}

const contains = (folder: string, path: string): boolean => folder === '/' || `${path}/`.startsWith(`${folder}/`);

function isBlank(directory: string): boolean {
  try {
    return readdirSync(directory).every((name) => name === 'lock' || name === 'lost+found');
  } catch {
    // A directory that cannot be listed does not prove that the data is there, so the missing mount is reported.
    return true;
  }
}

/**
 * Reads a file. One that is missing, private or a directory has no entries, and so reads as empty.
 * @throws HS-1004 for an I/O error.
 */
function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (thrown) {
    if (isMissingFile(thrown) || hasSystemCode(thrown, 'EACCES', 'EPERM', 'EISDIR')) return '';
    throw cannotRead(path, thrown);
  }
}
