import { gunzipSync } from 'node:zlib';
import { codes, HyperSyncError, LIMITS, sha512Hex } from '@hypersync/base';
import type { ArtifactFile } from '@hypersync/manifest';
import { packFiles } from '@hypersync/manifest/pack-files';
import { entriesSync } from 'tar';

/** An npm package tarball, in which every file is under `package/`. */
export interface Tarball {
  readonly bytes: Uint8Array;
  /** Sorted by path, without `package/`. */
  readonly files: readonly ArtifactFile[];
}

/** Packs files into a reproducible tarball. See {@link packFiles}. */
export async function packTarball(files: ReadonlyMap<string, Uint8Array>): Promise<Tarball> {
  const paths = [...files.keys()].sort();
  for (const path of paths) checkName(path);
  return { bytes: packFiles(files), files: paths.map((path) => describe(path, files.get(path))) };
}

/** Whether two tarballs differ at most in their compression. */
export function isSameArchive(one: Uint8Array, other: Uint8Array): boolean {
  const limit = { maxOutputLength: LIMITS.unpackedBytes };
  return gunzipSync(one, limit).equals(gunzipSync(other, limit));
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
