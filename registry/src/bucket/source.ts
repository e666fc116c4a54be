import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { keyOf, openStore, readVersion, type StoreOptions, type TreeIndex } from '@hypersync/object-store';
import type { TreeSource } from '../live-tree.ts';
import { damaged, type TarballStore } from '../tree/tarball-store.ts';
import { LocalCopy } from './local-copy.ts';

/**
 * The limits on calls to the object storage. Every request waits until the tree's current version has been checked, so
 * storage that does not answer must fail soon.
 */
const QUICK = { attempts: 2, timeoutMs: 2000 } as const;

/** The files that clients download from the object storage directly: tarballs and single-file installers. */
const REDIRECTED = /\.(tgz|hyper-install-[a-z0-9-]+)$/;

/**
 * Opens a tree in an object store for serving. The server keeps a temporary copy of the metadata, and never downloads a
 * tarball.
 *
 * @throws HS-182x if the object storage cannot be used or holds no tree.
 */
export async function openBucketSource(options: StoreOptions, signedUrlSeconds: number): Promise<TreeSource> {
  const store = await openStore({ ...QUICK, ...options });
  let version = await readVersion(store);
  const copy = new LocalCopy(store, await mkdtemp(join(tmpdir(), 'hyper-registry-')));
  const tarballsOf = (files: TreeIndex): TarballStore => ({
    async read(path, sha512) {
      const ref = files.get(path);
      if (ref === undefined) throw damaged(path, 'it is missing');
      if (sha512 !== null && ref.sha512 !== sha512) throw damaged(path, 'its SHA-512 differs');
      return { sha512: ref.sha512, size: ref.size, signedUrl: () => store.signedUrl(keyOf(ref), signedUrlSeconds) };
    },
  });
  return {
    name: store.location,
    isShared: true,
    fingerprint: async () => (version = await readVersion(store, version)).etag,
    async open() {
      const { files } = version;
      await copy.update(
        new Map([...files].filter(([path]) => !REDIRECTED.test(path) && !path.startsWith('.publish/'))),
      );
      return { directory: copy.directory, tarballs: tarballsOf(files) };
    },
    close: () => rm(copy.directory, { recursive: true, force: true }),
  };
}
