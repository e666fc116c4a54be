/** @file Reads and writes the archives in `fixtures/`, which hold what each release stored. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { constants, zstdCompressSync, zstdDecompressSync } from 'node:zlib';
import { madeOnce, removeTree } from '../../e2e/harness/shared.ts';
import { copyTree } from '../../e2e/harness/vendor.ts';
import type { Release } from '../releases.ts';

export type ArchiveName = 'delivery' | 'clusters' | 'services';

/** A directory that is removed at the end of its `using` block. */
export class Scratch implements Disposable {
  readonly path = mkdtempSync(join(tmpdir(), 'hypersync compat '));

  /** @param source A directory whose content is copied in. */
  constructor(source?: string) {
    if (source !== undefined) copyTree(source, this.path);
  }

  [Symbol.dispose](): void {
    removeTree(this.path);
  }
}

export function archivePath({ version }: Release, name: ArchiveName): string {
  return join(import.meta.dirname, '../fixtures', version, `${name}.tar.zst`);
}

/** Returns the path of the list of a release's commands and flags. Listing them takes one process for each command. */
export function commandLinePath({ version }: Release): string {
  return join(import.meta.dirname, '../fixtures', version, 'command-line.txt');
}

/** Returns the extracted archive. It is shared between tests, so do not change it. */
export function fixture(release: Release, name: ArchiveName): Promise<string> {
  return madeOnce(`fixture-${release.version}-${name}`, async (directory) => {
    const input = zstdDecompressSync(readFileSync(archivePath(release, name)));
    execFileSync('tar', ['-xp', '--no-same-owner', '--delay-directory-restore'], { cwd: directory, input });
  });
}

/** Packs a directory, and returns the archive's size. Throws if it contains one of the `forbidden` texts. */
export function writeArchive(path: string, directory: string, forbidden: readonly string[]): number {
  const flags = ['-c', '--sort=name', '--owner=0', '--group=0', '--numeric-owner', '.'];
  const tar = execFileSync('tar', flags, { cwd: directory, maxBuffer: 2 ** 31 });
  const leaked = forbidden.find((text) => tar.includes(text));
  if (leaked !== undefined) throw new Error(`A file in ${directory} contains "${leaked}".`);
  // The long window finds the copies of each package in the builds, the tree and the bucket.
  const params = {
    [constants.ZSTD_c_compressionLevel]: 15,
    [constants.ZSTD_c_windowLog]: 27,
    [constants.ZSTD_c_enableLongDistanceMatching]: 1,
  };
  const archive = zstdCompressSync(tar, { params });
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, archive);
  return archive.length;
}
