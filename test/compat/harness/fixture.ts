/** @file Reads and writes the archives in `fixtures/`, which hold what each release stored. */
import { execFile, execFileSync } from 'node:child_process';
import { cpSync, createReadStream, existsSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { constants, createZstdDecompress, zstdCompressSync } from 'node:zlib';
import { madeOnce, removeTree } from '../../e2e/harness/shared.ts';
import { copyTree } from '../../e2e/harness/vendor.ts';
import { IS_LONG } from '../../strict.ts';
import type { Release } from '../releases.ts';

export type ArchiveName =
  | 'delivery'
  | 'clusters'
  | 'services'
  | 'rollout'
  | 'lines'
  | 'unraised'
  | 'operations'
  | 'hosts'
  | 'chart';

/** Lists the files that the `rollout` and `lines` archives leave out, because the `delivery` archive has them too. */
const SHARED_LIST = 'shared-with-delivery.txt';
const MIN_SHARED_BYTES = 16 * 1024;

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

/** Returns the path of the list of a release's commands and flags. */
export function commandLinePath({ version }: Release): string {
  return join(import.meta.dirname, '../fixtures', version, 'command-line.txt');
}

/** Returns the extracted archive. It is shared between tests, so do not change it. */
export function fixture(release: Release, name: ArchiveName): Promise<string> {
  return madeOnce(`fixture-${release.version}-${name}`, async (directory) => {
    const archive = archivePath(release, name);
    if (name === 'rollout' || name === 'lines') {
      await extract(archive, directory, [`./${SHARED_LIST}`]);
      const delivery = await fixture(release, 'delivery');
      const shared = readFileSync(join(directory, SHARED_LIST), 'utf8').split('\n');
      for (const file of shared) cpSync(join(delivery, file), join(directory, file));
    }
    // A migrated cluster takes 300 MB, and only the long run opens those of earlier feature versions.
    const unused = Array.from({ length: release.featureVersion - 1 }, (_, i) => `--exclude=./migrated-v${i + 1}`);
    await extract(archive, directory, IS_LONG ? [] : unused);
  });
}

async function extract(archive: string, directory: string, selection: readonly string[]): Promise<void> {
  const flags = ['-xp', '--no-same-owner', '--delay-directory-restore', '--ignore-zeros', ...selection];
  const tar = promisify(execFile)('tar', flags, { cwd: directory });
  const decompress = createZstdDecompress({ chunkSize: 1024 * 1024 });
  await Promise.all([tar, pipeline(createReadStream(archive), decompress, tar.child.stdin!)]);
}

/** Keeps the large files that are the same in the extracted `delivery` archive out of the archive of a directory. */
export function excludeShared(directory: string, delivery: string): void {
  const isShared = (file: string): boolean =>
    existsSync(join(delivery, file)) && readFileSync(join(delivery, file)).equals(readFileSync(join(directory, file)));
  const large = execFileSync('find', ['.', '-type', 'f', '-size', `+${MIN_SHARED_BYTES}c`], { cwd: directory });
  writeFileSync(join(directory, SHARED_LIST), large.toString().trim().split('\n').filter(isShared).sort().join('\n'));
}

/** Packs a directory, and returns the archive's size. Throws if it contains one of the `forbidden` texts. */
export function writeArchive(path: string, directory: string, forbidden: readonly string[]): number {
  const exclusions = existsSync(join(directory, SHARED_LIST)) ? ['--exclude-from', SHARED_LIST] : [];
  const flags = [
    '-c',
    ...exclusions,
    '--sort=name',
    '--owner=0',
    '--group=0',
    '--numeric-owner',
    '--exclude=*.sock',
    '.',
  ];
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
