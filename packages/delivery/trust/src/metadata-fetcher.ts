import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import type { MetadataSource, MetadataStore } from './metadata-store.ts';
import type { NextRoot } from './root-chain.ts';
import { isListed, maxBytesOf, type Listing } from './tuf-documents.ts';

/** A file that a verified role lists. */
export interface ListedFile {
  /** The file's local name, in the metadata store and in generations. */
  readonly localName: string;
  /** The file's path in the TUF repository. */
  readonly path: string;
  readonly listing: Listing;
  readonly maxBytes: number;
}

/**
 * Fetches TUF files. `listed` checks lengths and digests; the caller verifies signatures and then calls `keep` to store
 * a file.
 */
export interface MetadataFetcher {
  readonly nextRoot: NextRoot;
  /** Returns an unverified root that is older than the anchor, or null if it is unavailable. */
  earlierRoot(version: number): Promise<Uint8Array | null>;
  /** Returns the unverified current timestamp, which no other role lists. */
  timestamp(): Promise<Uint8Array>;
  listed(file: ListedFile): Promise<Uint8Array>;
  keep(localName: string, bytes: Uint8Array): Promise<void>;
}

const TIMESTAMP = 'metadata/timestamp.json';

/**
 * Creates a fetcher that uses a stored file if its digest or the root chain verifies, and the remote source otherwise.
 * A damaged stored file is treated as missing (attack T32).
 */
export function remoteFetcher(source: MetadataSource, store: MetadataStore): MetadataFetcher {
  const askTimestamp = (): Promise<Uint8Array | null> => fetchBounded(source, TIMESTAMP, maxBytesOf('timestamp'));
  let early: Promise<Uint8Array | null> | null = null;
  return {
    nextRoot: async (version, validate) => {
      const localName = `${version}.root.json`;
      const stored = await store.read(localName);
      if (stored !== null && accepts(validate, stored)) return stored;
      // There is usually no next root, so request the timestamp concurrently to save a round trip. The timestamp is
      // always verified against the final root.
      const asked = fetchBounded(source, `metadata/${localName}`, maxBytesOf('root'));
      early = askTimestamp();
      // `timestamp` reports a failure when it awaits this promise. Until then, the rejection must not be unhandled.
      early.catch(() => {});
      const fetched = await asked;
      if (fetched === null) return null;
      // The root has changed, so the prefetched timestamp may be out of date.
      early = null;
      validate(fetched);
      await store.write(localName, fetched);
      return fetched;
    },
    earlierRoot: async (version) => {
      const localName = `${version}.root.json`;
      return (await store.read(localName)) ?? fetchBounded(source, `metadata/${localName}`, maxBytesOf('root'));
    },
    timestamp: async () => (await (early ?? askTimestamp())) ?? missing(TIMESTAMP),
    listed: async (file) => {
      const stored = await store.read(file.localName);
      if (stored !== null && isListed(stored, file.listing)) return stored;
      checkLimit(file);
      const fetched = (await fetchBounded(source, file.path, file.listing.length)) ?? missing(file.path);
      return asListed(file, fetched);
    },
    keep: async (localName, bytes) => {
      const stored = await store.read(localName);
      if (stored === null || Buffer.compare(stored, bytes) !== 0) await store.write(localName, bytes);
    },
  };
}

/** Creates a fetcher over the files stored in a generation. A missing or mismatching file is an error. */
export function storedFetcher(files: ReadonlyMap<string, Uint8Array>): MetadataFetcher {
  const kept = (localName: string): Uint8Array => {
    const bytes = files.get(localName);
    if (bytes === undefined)
      throw new HyperSyncError(codes.malformedMetadata, `The stored trust metadata does not contain ${localName}.`);
    return bytes;
  };
  return {
    nextRoot: async (version) => files.get(`${version}.root.json`) ?? null,
    earlierRoot: async (version) => files.get(`${version}.root.json`) ?? null,
    timestamp: async () => kept('timestamp.json'),
    listed: async (file) => asListed(file, kept(file.localName)),
    keep: async () => {},
  };
}

function accepts(validate: (bytes: Uint8Array) => void, bytes: Uint8Array): boolean {
  try {
    validate(bytes);
    return true;
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return false;
    throw thrown;
  }
}

function asListed(file: ListedFile, bytes: Uint8Array): Uint8Array {
  if (isListed(bytes, file.listing)) return bytes;
  throw new HyperSyncError(
    codes.metadataMismatch,
    `${file.path} does not match the length and digest in the signed metadata.`,
    {
      details: {
        path: file.path,
        expectedLength: file.listing.length,
        length: bytes.length,
        expected: file.listing.sha512,
      },
    },
  );
}

function checkLimit(file: ListedFile): void {
  if (file.listing.length <= file.maxBytes) return;
  throw new HyperSyncError(
    codes.metadataTooLarge,
    `${file.path} is listed with ${file.listing.length} bytes, more than ${file.maxBytes}.`,
  );
}

/** Fetches a file and enforces the size limit even if the source does not (endless data attack, T24). */
async function fetchBounded(source: MetadataSource, path: string, maxBytes: number): Promise<Uint8Array | null> {
  let bytes: Uint8Array | null;
  try {
    bytes = await source.fetch(path, maxBytes);
  } catch (thrown) {
    if (isHyperSyncError(thrown) && thrown.code === codes.limitExceeded) throw tooLarge(path, maxBytes, thrown);
    throw thrown;
  }
  if (bytes !== null && bytes.length > maxBytes) throw tooLarge(path, maxBytes);
  return bytes;
}

function tooLarge(path: string, maxBytes: number, cause?: unknown): HyperSyncError {
  return new HyperSyncError(codes.metadataTooLarge, `${path} is longer than ${maxBytes} bytes.`, { cause });
}

function missing(path: string): never {
  throw new HyperSyncError(codes.metadataMissing, `The registry has no ${path}.`, { details: { path } });
}
