import { fromUtf8, toUtf8 } from '@hypersync/base';
import { fallbackIf } from '@hypersync/base/system-error';
import { openStoredCatalog, type TrustAnchor, type TrustedCatalog } from '@hypersync/trust';
import { isUnusableFile } from './disk-error.ts';
import type { FileSystem } from './file-system.ts';
import { generationIds, layoutOf } from './layout.ts';
import { fileMetadataStore } from './metadata-files.ts';

type Files = ReadonlyMap<string, Uint8Array>;

/**
 * A copy of all metadata from the last complete refresh. An interrupted refresh leaves the separate files inconsistent.
 */
const LAST_REFRESH = 'last-refresh.json';
const MAX_BYTES = 1 << 23;

/** Saves a refreshed catalog as one file, so that a later interrupted refresh cannot make this host forget it. */
export async function keepRefresh(
  fs: FileSystem,
  root: string,
  catalog: Omit<TrustedCatalog, 'expiries'>,
): Promise<void> {
  const files = [...catalog.files()].map(([name, bytes]) => [name, Buffer.from(bytes).toString('base64')]);
  const trust = fileMetadataStore(layoutOf(root).trust, fs);
  await trust.write(LAST_REFRESH, toUtf8(JSON.stringify(Object.fromEntries(files))));
}

/**
 * Returns the newest stored catalog that verifies against the trust anchor, or null. It can have newer keys and
 * revocations than the metadata stored in any generation.
 */
export async function newestCatalog(options: {
  readonly root: string;
  readonly anchor: TrustAnchor;
  readonly fs: FileSystem;
}): Promise<TrustedCatalog | null> {
  const { root, anchor, fs } = options;
  const layout = layoutOf(root);
  const folder = (path: string) => (): Files =>
    new Map(fs.readDirectory(path).map((name) => [name, fs.readFile(`${path}/${name}`, MAX_BYTES)]));
  const newestFirst = [
    folder(layout.trust),
    () => unpacked(fs.readFile(`${layout.trust}/${LAST_REFRESH}`, MAX_BYTES)),
    ...generationIds(fs, layout)
      .toReversed()
      .map((id) => folder(`${layout.generation(id)}/metadata`)),
  ];
  for (const read of newestFirst) {
    try {
      return await openStoredCatalog({ anchor, files: read() });
    } catch {
      // This source is incomplete, damaged or missing, so try the next one.
    }
  }
  return null;
}

function unpacked(bytes: Uint8Array): Files {
  const files = JSON.parse(fromUtf8(bytes)) as Readonly<Record<string, string>>;
  return new Map(Object.entries(files).map(([name, text]) => [name, Buffer.from(text, 'base64')]));
}

/**
 * Returns a function that gives the newest verified catalog if the stored metadata has changed since its last call, and
 * null otherwise. It is cheap enough to poll.
 */
export function followNewestCatalog(
  options: Parameters<typeof newestCatalog>[0],
): () => Promise<TrustedCatalog | null> {
  const { root, fs } = options;
  const read = (name: string): Uint8Array => {
    try {
      return fs.readFile(`${layoutOf(root).trust}/${name}`, MAX_BYTES);
    } catch (thrown) {
      // The bytes only detect a change. A file that becomes readable again counts as changed.
      if (isUnusableFile(thrown)) return new Uint8Array();
      throw thrown;
    }
  };
  const contents = (): Buffer => Buffer.concat([read(LAST_REFRESH), read('timestamp.json')]);
  let seen = contents();
  let verifying: Promise<TrustedCatalog | null> | null = null;
  return async () => {
    const now = contents();
    if (!now.equals(seen)) {
      seen = now;
      verifying = newestCatalog(options).catch(fallbackIf(isUnusableFile, null));
    }
    // Concurrent callers all wait for the verification, so that none proceeds with an outdated list.
    const pending = verifying;
    const catalog = await pending;
    if (verifying === pending) verifying = null;
    return catalog;
  };
}
