import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import {
  downloadParts,
  INSTALL_SCRIPT_TARGET,
  MAX_INSTALL_SCRIPT_BYTES,
  parseInstallScript,
  type InstallerDownload,
  type InstallScript,
} from '@hypersync/manifest';
import type { TrustedCatalog } from '@hypersync/trust';
import { LRUCache } from 'lru-cache';
import { damaged, type Tarball } from './tarball-store.ts';
import { openFileOf } from './tree-files.ts';

/** The SHA-512 of joined parts, by the identities of their files. */
const digests = new LRUCache<string, string>({ max: 16 });

/**
 * Reads and verifies `install.sh` and the list of its downloads. Returns null if the vendor publishes none.
 * @throws If the file is missing or does not match its signature.
 */
export async function readInstallScript(catalog: TrustedCatalog): Promise<InstallScript | null> {
  const bytes = (await catalog.target?.(INSTALL_SCRIPT_TARGET, MAX_INSTALL_SCRIPT_BYTES)) ?? null;
  return bytes === null ? null : parseInstallScript(bytes);
}

/**
 * Joins the parts of a single-file installer. They are absent if the tree holds the whole file instead.
 * @throws HS-1807 if they do not have the signed digest.
 */
export async function readInstallerParts(directory: string, download: InstallerDownload): Promise<Tarball | 'absent'> {
  const paths = downloadParts(download.platform);
  const parts: { readonly path: string; readonly size: number; readonly identity: string }[] = [];
  for (const path of paths) {
    const opened = await openFileOf(directory, path);
    if (opened === null && parts.length === 0) return 'absent';
    if (opened === null) throw damaged(path, 'it is missing');
    await using file = opened.file;
    const { ino, mtimeNs } = await file.stat({ bigint: true });
    parts.push({ path: join(directory, path), size: opened.size, identity: `${ino}:${mtimeNs}` });
  }
  async function* range(start: number, end: number): AsyncGenerator<Uint8Array> {
    let offset = 0;
    for (const { path, size } of parts) {
      const [first, last] = [Math.max(0, start - offset), Math.min(size - 1, end - offset)];
      if (first <= last) yield* createReadStream(path, { start: first, end: last });
      offset += size;
    }
  }
  const key = JSON.stringify(parts);
  if (!digests.has(key)) {
    const hash = createHash('sha512');
    for await (const chunk of range(0, Infinity)) hash.update(chunk);
    digests.set(key, hash.digest('hex'));
  }
  if (digests.get(key) !== download.sha512) throw damaged(paths.join(' with '), 'their SHA-512 differs');
  const stream = (start: number, end: number): Readable => Readable.from(range(start, end), { objectMode: false });
  return { sha512: download.sha512, size: download.size, stream };
}
