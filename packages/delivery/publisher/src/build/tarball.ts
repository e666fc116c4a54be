import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { constants, gzipSync } from 'node:zlib';
import { codes, HyperSyncError, sha512Hex } from '@hypersync/base';
import type { ArtifactFile } from '@hypersync/manifest';
import { create, entriesSync } from 'tar';
import { writeFiles } from './write-files.ts';

/** An npm package tarball, in which every file is under `package/`. */
export interface Tarball {
  readonly bytes: Uint8Array;
  /** Sorted by path, without `package/`. */
  readonly files: readonly ArtifactFile[];
}

/**
 * Packs files into a reproducible tarball: sorted entries, mode 0644, no times, owners or extended headers, and no
 * operating system in the gzip header.
 */
export async function packTarball(files: ReadonlyMap<string, Uint8Array>): Promise<Tarball> {
  const paths = [...files.keys()].sort();
  for (const path of paths) checkName(path);
  const stage = mkdtempSync(join(tmpdir(), 'hyper-publish-'));
  try {
    writeFiles(join(stage, 'package'), files);
    const stream = create(
      { cwd: stage, portable: true, noPax: true, noMtime: true, noDirRecurse: true, strict: true },
      paths.map((path) => `package/${path}`),
    );
    return { bytes: gzip(await buffer(stream)), files: paths.map((path) => describe(path, files.get(path))) };
  } finally {
    rmSync(stage, { recursive: true, force: true });
  }
}

/** Rejects a path that does not fit an archive without extended headers. */
function checkName(path: string): void {
  const cut = path.lastIndexOf('/') + 1;
  if (Buffer.byteLength(path.slice(cut)) < 100 && Buffer.byteLength(path.slice(0, cut)) < 140) return;
  throw new HyperSyncError(codes.bundlingFailed, `The name ${path} is too long for an archive.`);
}

function describe(path: string, bytes: Uint8Array = new Uint8Array()): ArtifactFile {
  return { path, size: bytes.length, sha512: sha512Hex(bytes) };
}

/**
 * Compresses reproducibly. Byte 9 is the operating system, set to "unknown" (RFC 1952); Node.js writes no timestamp.
 */
function gzip(bytes: Uint8Array): Uint8Array {
  const zipped = gzipSync(bytes, { level: constants.Z_BEST_COMPRESSION });
  zipped[9] = 255;
  return zipped;
}

/** Returns the `plugin.mjs` of a plugin's tarball. */
export function pluginModuleIn(tarball: Uint8Array): Buffer {
  return fileIn(tarball, 'plugin.mjs');
}

/**
 * Returns a file of a package's tarball.
 * @throws HS-1707 if the tarball is damaged or lacks the file.
 */
export function fileIn(tarball: Uint8Array, name: string): Buffer {
  const hint = 'Delete the files of that package from builds/, and build it again.';
  try {
    for (const entry of entriesSync(tarball)) if (entry.path === `package/${name}`) return Buffer.from(entry.bytes());
  } catch (cause) {
    throw new HyperSyncError(codes.bundlingFailed, `A package's tarball is damaged, so ${name} cannot be read.`, {
      cause,
      hint,
    });
  }
  throw new HyperSyncError(codes.bundlingFailed, `A package's tarball lacks ${name}.`, { hint });
}
