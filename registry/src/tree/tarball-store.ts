import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import { codes, HyperSyncError, sha512Hex } from '@hypersync/base';
import { LRUCache } from 'lru-cache';
import { openFileOf } from './tree-files.ts';

/** A tarball and the SHA-512 digest of its content. */
export type Tarball = { readonly sha512: string; readonly size: number } & (
  | { readonly bytes: Uint8Array }
  | { stream(start: number, end: number): Readable }
  /** The tarball is in an object store, from which the client downloads it. */
  | { signedUrl(): Promise<string> }
);

/** The source of a tree's tarballs. */
export interface TarballStore {
  /**
   * Reads a tarball and checks its digest.
   * @param sha512 The expected digest, or null if no packument lists it any more. Clients still check it against their
   * signed manifest or lock file.
   * @throws HS-1807 if the file is missing or does not match.
   */
  read(path: string, sha512: string | null): Promise<Tarball>;
}

const MIB = 1024 * 1024;

/**
 * Creates a tarball cache. Small tarballs are read and hashed once and then kept in memory. Large ones are streamed,
 * and are hashed again only if the file changes. Entries are keyed by digest, so changed content never hits a stale
 * entry.
 */
export function createTarballStore(directory: string, limits = { memory: 64 * MIB, small: 4 * MIB }): TarballStore {
  const small = new LRUCache<string, Promise<Tarball>>({ maxSize: limits.memory });
  const hashed = new LRUCache<string, string>({ max: 4096 });

  const load = async (path: string, sha512: string | null, key: string): Promise<Tarball> => {
    const opened = await openFileOf(directory, path);
    if (opened === null) throw damaged(path, 'it is missing');
    const { file, size } = opened;
    try {
      if (size > limits.small) return await large(file, path, sha512);
      const bytes = await file.readFile();
      const found = sha512Hex(bytes);
      if (sha512 !== null && found !== sha512) throw damaged(path, 'its SHA-512 differs');
      const tarball = { sha512: found, size: bytes.length, bytes };
      small.set(key, Promise.resolve(tarball), { size: Math.max(1, bytes.length) });
      return tarball;
    } finally {
      await file.close();
    }
  };

  const large = async (file: FileHandle, path: string, sha512: string | null): Promise<Tarball> => {
    const { ino, size, mtimeNs } = await file.stat({ bigint: true });
    const state = `${path}:${ino}:${size}:${mtimeNs}`;
    const found = hashed.get(state) ?? (await hashOf(file));
    hashed.set(state, found);
    if (sha512 !== null && found !== sha512) throw damaged(path, 'its SHA-512 differs');
    const stream = (start: number, end: number): Readable => createReadStream(join(directory, path), { start, end });
    return { sha512: found, size: Number(size), stream };
  };

  return {
    read(path, sha512) {
      const key = `${sha512 ?? '-'}:${path}`;
      const cached = small.get(key);
      if (cached !== undefined) return cached;
      // Concurrent requests share this read. The entry gets its real size once it has loaded.
      const loading = load(path, sha512, key);
      small.set(key, loading, { size: 1 });
      const forget = (): void => {
        if (small.get(key) === loading) small.delete(key);
      };
      loading.then((tarball) => {
        if (!('bytes' in tarball)) forget();
      }, forget);
      return loading;
    },
  };
}

async function hashOf(file: FileHandle): Promise<string> {
  const hash = createHash('sha512');
  for await (const chunk of file.createReadStream({ autoClose: false, start: 0 })) hash.update(chunk as Uint8Array);
  return hash.digest('hex');
}

/** Returns the error for a file of the tree that cannot be served. */
export function damaged(path: string, what: string): HyperSyncError {
  return new HyperSyncError(codes.treeFileDamaged, `Cannot serve ${path}: ${what}.`, { details: { path } });
}
