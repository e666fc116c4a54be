import { canonicalJsonBytes, codes, HyperSyncError, bytesEqual, parseJson, sha512Hex } from '@hypersync/base';

/** The size limit of a checksum manifest. */
export const MAX_CHECKSUM_BYTES = 512 * 1024;

/**
 * Serializes `seal.json`, the checksum manifest of a generation. It fixes the set of files and detects changes to bytes
 * that no signature covers, such as times and URLs in the lock file or whitespace in signed JSON.
 */
export function serializeChecksums(files: ReadonlyMap<string, Uint8Array>): Uint8Array {
  const digests = Object.fromEntries([...files].map(([name, bytes]) => [name, sha512Hex(bytes)]));
  return canonicalJsonBytes({ schemaVersion: 1, kind: 'seal', files: digests });
}

/**
 * Parses a checksum manifest into digests by file name.
 * @throws HS-1504 unless the bytes are exactly the canonical encoding.
 */
export function parseChecksums(bytes: Uint8Array, source: string): ReadonlyMap<string, string> {
  const digests = new Map<string, string>();
  try {
    const value = parseJson(bytes, { maxBytes: MAX_CHECKSUM_BYTES, maxDepth: 3, source }) as { files?: unknown };
    for (const [name, digest] of Object.entries(value.files as Record<string, unknown>))
      digests.set(name, String(digest));
    const again = { schemaVersion: 1, kind: 'seal', files: Object.fromEntries(digests) };
    if (bytesEqual(canonicalJsonBytes(again), bytes)) return digests;
  } catch (cause) {
    throw new HyperSyncError(codes.generationRecordModified, `${source} is not a valid checksum manifest.`, { cause });
  }
  throw new HyperSyncError(codes.generationRecordModified, `${source} was edited.`);
}
