import { codes, HyperSyncError, LIMITS, parseJson, sha512Hex, type JsonValue } from '@hypersync/base';
import type { ArtifactEntry } from '@hypersync/manifest';
import { isSafePath } from '@hypersync/store';
import { Header } from 'tar/core/raw';
import { gunzipOne } from './gzip.ts';

const BLOCK = 512;
const PREFIX = 'package/';
/**
 * Scripts that npm runs on install. The installer never runs package code, so it rejects packages that declare them.
 */
const LIFECYCLE = ['preinstall', 'install', 'postinstall', 'preprepare', 'prepare', 'postprepare', 'prepublish'];
const FORBIDDEN_FIELDS = ['bin', 'gypfile', 'dependencies', 'optionalDependencies', 'bundleDependencies', 'workspaces'];

/**
 * Unpacks a verified tarball. Its files must equal the signed list, and its package.json must match the manifest
 * (attacks X01 to X19, N16, N27 to N30).
 * @throws HS-1604 for an invalid archive, or HS-1613 for an invalid package.json.
 */
export function unpackArtifact(tarball: Uint8Array, entry: ArtifactEntry): ReadonlyMap<string, Uint8Array> {
  const what = `${entry.name} ${entry.version}`;
  const files = unpackTarball(tarball, what);
  for (const listed of entry.files) {
    const bytes = files.get(listed.path);
    if (bytes === undefined) throw archiveError(what, `${listed.path} is signed but missing`);
    if (bytes.length !== listed.size || sha512Hex(bytes) !== listed.sha512) {
      throw archiveError(what, `${listed.path} does not match its signed digest`);
    }
  }
  if (files.size !== entry.files.length) {
    const extra = [...files.keys()].find((path) => !entry.files.some((listed) => listed.path === path));
    throw archiveError(what, `${extra ?? 'a file'} is not in the signed list`);
  }
  checkPackage(files, entry);
  return files;
}

/**
 * Unpacks a gzipped tarball in memory, keyed by path without the leading `package/`. It accepts only regular files and
 * directories, and no bytes outside them.
 */
export function unpackTarball(tarball: Uint8Array, what: string): ReadonlyMap<string, Uint8Array> {
  if (tarball.length > LIMITS.tarballBytes) throw archiveError(what, `it is larger than ${LIMITS.tarballBytes} bytes`);
  const unzipped = gunzipOne(tarball, what);
  const archive = Buffer.from(unzipped.buffer, unzipped.byteOffset, unzipped.byteLength);
  if (archive.toString('latin1', 0, PREFIX.length) !== PREFIX) {
    throw archiveError(what, `its first entry is not under ${PREFIX}`);
  }
  const files = new Map<string, Uint8Array>();
  const names = new FoldedNames(what);
  let end = 0;
  let total = 0;
  for (const member of membersOf(archive, what)) {
    const { bytes, isFolder } = member;
    end = member.end;
    total += bytes.length;
    if (files.size + names.folders >= LIMITS.archiveEntries) {
      throw archiveError(what, `it has more than ${LIMITS.archiveEntries} entries`);
    }
    if (total > LIMITS.unpackedBytes) throw archiveError(what, `it unpacks to more than ${LIMITS.unpackedBytes} bytes`);
    names.add(member.path, isFolder);
    if (!isFolder) files.set(member.path, bytes);
  }
  // The archive must end with at least two zero blocks and nothing else, so that no data can hide after it.
  if (archive.length - end < 2 * BLOCK || !areZero(archive.subarray(end))) {
    throw archiveError(what, 'there are bytes after its end');
  }
  return files;
}

interface Member {
  /** Relative to `package/`. */
  readonly path: string;
  readonly isFolder: boolean;
  readonly bytes: Uint8Array;
  /** The offset of the next header. */
  readonly end: number;
}

/**
 * Iterates over the members of a POSIX ustar archive, each a header block followed by block-padded content. The `tar`
 * package decodes the headers, but the offsets are computed here so that the archive has only one interpretation.
 * Extended headers are rejected.
 */
function* membersOf(archive: Buffer, what: string): Generator<Member> {
  for (let at = 0; at + BLOCK <= archive.length;) {
    const header = readHeader(archive, at, what);
    if (header === null) return;
    const { path, isFolder, size } = checkHeader(header, archive.subarray(at, at + BLOCK), what);
    const start = at + BLOCK;
    const end = start + BLOCK * Math.ceil(size / BLOCK);
    if (end > archive.length) throw archiveError(what, `${JSON.stringify(path)} is truncated`);
    if (!areZero(archive.subarray(start + size, end))) {
      throw archiveError(what, `there are bytes after the end of ${JSON.stringify(path)}`);
    }
    yield { path, isFolder, bytes: archive.subarray(start, start + size), end };
    at = end;
  }
}

/** Decodes the header at offset `at`. Returns null for a zero block, which ends the archive. */
function readHeader(archive: Buffer, at: number, what: string): Header | null {
  let header: Header;
  try {
    header = new Header(archive, at);
  } catch (thrown) {
    throw archiveError(what, `its header at byte ${at} cannot be read: ${(thrown as Error).message}`, thrown);
  }
  if (header.nullBlock) return null;
  if (!header.cksumValid) throw archiveError(what, `the checksum of its header at byte ${at} is wrong`);
  return header;
}

/** PAX and GNU header types, which can override the name and size of the next entry (attacks X10 to X13). */
const EXTENSIONS = /^(Old)?(Global)?ExtendedHeader$|^NextFileHasLong(Path|Linkpath)$|^OldGnuLongPath$/;

/**
 * Checks that a header describes a regular file or directory with a safe path, and returns that path without
 * `package/`.
 */
function checkHeader(
  header: Header,
  block: Buffer,
  what: string,
): { readonly path: string; readonly isFolder: boolean; readonly size: number } {
  const { type, size, linkpath = '', path: full = '' } = header;
  const name = JSON.stringify(full.slice(0, 200));
  if (EXTENSIONS.test(type)) throw archiveError(what, `${name} has extended headers`);
  const isFolder = type === 'Directory';
  if (type !== 'File' && type !== 'OldFile' && !isFolder) {
    throw archiveError(what, `${name} is of type ${type}; only files and directories are accepted`);
  }
  if (linkpath !== '') throw archiveError(what, `${name} has a link target`);
  // The `tar` package treats a directory's size as 0 whatever the header says, but other readers may not.
  if (isFolder && !/^[0 \0]*$/.test(block.toString('latin1', 124, 136))) {
    throw archiveError(what, `the directory ${name} contains data`);
  }
  if (size === undefined || !Number.isSafeInteger(size)) throw archiveError(what, `${name} has no readable size`);
  const path = full.startsWith(PREFIX) ? full.slice(PREFIX.length) : null;
  if (isFolder && path === '') return { path: '', isFolder, size };
  const plain = isFolder ? path?.replace(/\/$/, '') : path;
  if (plain === undefined || plain === null || !isSafePath(plain)) {
    throw archiveError(what, `${name} is not a safe path`);
  }
  return { path: plain, isFolder, size };
}

const ZEROS = Buffer.alloc(16 * BLOCK);

function areZero(bytes: Buffer): boolean {
  for (let at = 0; at < bytes.length; at += ZEROS.length) {
    const part = bytes.subarray(at, at + ZEROS.length);
    if (part.compare(ZEROS, 0, part.length) !== 0) return false;
  }
  return true;
}

/**
 * Detects paths that would collide on some file system: by case, by Unicode normalization, or as both a file and a
 * directory (attacks X07, X08, X17).
 */
class FoldedNames {
  folders = 0;
  readonly #what: string;
  readonly #kinds = new Map<string, 'file' | 'folder'>();
  readonly #spelling = new Map<string, string>();

  constructor(what: string) {
    this.#what = what;
  }

  add(path: string, isFolder: boolean): void {
    if (isFolder) this.folders++;
    const parts = path.split('/');
    for (let length = 1; length < parts.length; length++) this.#claim(parts.slice(0, length).join('/'), 'folder');
    if (path !== '' && !this.#claim(path, isFolder ? 'folder' : 'file')) {
      throw archiveError(this.#what, `${JSON.stringify(path)} appears twice`);
    }
  }

  /** Registers a path. Returns false if it duplicates a file, and throws if it collides with a different path. */
  #claim(path: string, kind: 'file' | 'folder'): boolean {
    const key = path.normalize('NFKC').toLowerCase().normalize('NFKC');
    const known = this.#kinds.get(key);
    if (known !== undefined && (known !== kind || this.#spelling.get(key) !== path)) {
      throw archiveError(
        this.#what,
        `${JSON.stringify(path)} collides with ${JSON.stringify(this.#spelling.get(key))}`,
      );
    }
    this.#kinds.set(key, kind);
    this.#spelling.set(key, path);
    return known === undefined || kind === 'folder';
  }
}

/** Checks that package.json agrees with the signed manifest, so that npm would see the same package (attack N16). */
function checkPackage(files: ReadonlyMap<string, Uint8Array>, entry: ArtifactEntry): void {
  const what = `${entry.name} ${entry.version}`;
  const refuse = (reason: string): never => {
    throw new HyperSyncError(codes.packageManifestMismatch, `${what}: ${reason}.`, {
      details: { package: entry.name, version: entry.version },
    });
  };
  const bytes = files.get('package.json');
  if (bytes === undefined) return refuse('it has no package.json');
  const source = `${what} package.json`;
  const limits = { maxBytes: LIMITS.manifestBytes, maxDepth: LIMITS.manifestDepth, source };
  const value = parseJson(bytes, limits) as Readonly<Record<string, JsonValue>> | null;
  if (value === null || typeof value !== 'object') return refuse('its package.json is not an object');
  if (value['name'] !== entry.name || value['version'] !== entry.version) {
    refuse(`its package.json declares ${JSON.stringify(value['name'])} ${JSON.stringify(value['version'])}`);
  }
  const scripts = Object.keys((value['scripts'] ?? {}) as object);
  const lifecycle = scripts.find((script) => LIFECYCLE.includes(script));
  if (lifecycle !== undefined) refuse(`its package.json declares the install script "${lifecycle}"`);
  const field = FORBIDDEN_FIELDS.find((name) => !isEmpty(value[name]));
  if (field !== undefined) refuse(`its package.json has "${field}"`);
}

function isEmpty(value: JsonValue | undefined): boolean {
  return value === undefined || value === null || (typeof value === 'object' && Object.keys(value).length === 0);
}

function archiveError(what: string, reason: string, cause?: unknown): HyperSyncError {
  return new HyperSyncError(codes.archiveRejected, `${what}: ${reason}.`, cause === undefined ? {} : { cause });
}
