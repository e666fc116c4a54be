import { gunzipSync } from 'node:zlib';

/**
 * Checks whether a runtime was built from release 0.1.0 or 0.2.0. Such a runtime verifies its installation against the
 * manifest in the tier's TUF role, and does not know the release index. Vendors choose their own version numbers and
 * can build any checkout, so only the code tells.
 */
export function isStableOnlyRuntime(tarball: Uint8Array): boolean {
  const contents = gunzipSync(tarball);
  return contents.includes('.manifest.json') && !contents.includes('release-index');
}
