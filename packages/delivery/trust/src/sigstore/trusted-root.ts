import { codes, HyperSyncError, LIMITS, parseJson } from '@hypersync/base';
import { TrustedRoot } from '@sigstore/protobuf-specs';
import { toTrustMaterial, type TrustMaterial } from '@sigstore/verify';
import { withTrustError } from '../trust-error.ts';
import { memoizeCertificate } from './memoize-certificate.ts';

/** The authorities and logs of a Sigstore trusted root. Parse it once and use it for any number of bundles. */
export type SigstoreRoot = Omit<TrustMaterial, 'publicKey'>;

const MEDIA_TYPE = /^application\/vnd\.dev\.sigstore\.trustedroot(\+json;version=0\.1|\.v0\.[12]\+json)$/;

/**
 * Parses a Sigstore `trusted_root.json`.
 * @throws HS-1210 if it is malformed.
 */
export function parseSigstoreRoot(bytes: Uint8Array, source = 'trusted_root.json'): SigstoreRoot {
  const what = `${source} is not a valid Sigstore trusted root`;
  const refuse = (problem: string) => new HyperSyncError(codes.malformedMetadata, `${what}: ${problem}.`);
  return withTrustError(codes.malformedMetadata, what, () => {
    const limits = { maxBytes: LIMITS.trustedRootBytes, maxDepth: LIMITS.manifestDepth, source };
    const root = TrustedRoot.fromJSON(parseJson(bytes, limits));
    if (!MEDIA_TYPE.test(root.mediaType)) throw refuse('its media type is unknown');
    // The specification requires a start, but the library reads a missing one as "valid since 1970".
    const logKeys = [...root.tlogs, ...root.ctlogs].map((log) => log.publicKey);
    const entries = [...logKeys, ...root.certificateAuthorities, ...root.timestampAuthorities];
    if (entries.some((entry) => entry?.validFor?.start === undefined)) {
      throw refuse('a key or authority has no validFor.start');
    }
    const material = toTrustMaterial(root);
    const authorities = [...material.certificateAuthorities, ...material.timestampAuthorities];
    for (const { certChain } of authorities) certChain.forEach(memoizeCertificate);
    return material;
  });
}
