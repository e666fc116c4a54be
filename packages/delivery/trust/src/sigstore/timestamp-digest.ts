import { codes, HyperSyncError } from '@hypersync/base';
import type { SignedEntity } from '@sigstore/verify';

/** The signature algorithm of a timestamp's SignerInfo, which the library's types keep private. */
interface SignerInfo {
  readonly signatureAlgorithmObj: { readonly subs: readonly { toOID(): string }[] };
}

/** `rsaEncryption`, and RSA PKCS #1 v1.5 with SHA-256, SHA-384 and SHA-512. */
const RSA_PKCS1 = /^1\.2\.840\.113549\.1\.1\.(1|11|12|13)$/;
const RSA_PSS = '1.2.840.113549.1.1.10';

/**
 * Makes the library verify an RSA timestamp with the digest that its signer used (RFC 5652, section 5.4). The library
 * knows only ECDSA's algorithm IDs, and would otherwise assume SHA-256.
 * @throws HS-1213 for an algorithm that cannot be verified, which the library would report as an untrusted authority.
 */
export function selectTimestampDigests({ timestamps }: SignedEntity, what: string): void {
  for (const { timestamp } of timestamps.filter((one) => one.$case === 'timestamp-authority')) {
    const algorithm = (timestamp as unknown as SignerInfo).signatureAlgorithmObj.subs[0]?.toOID() ?? '';
    const digest: string | undefined = timestamp.signerDigestAlgorithm;
    if (algorithm === RSA_PSS || digest === undefined) {
      throw new HyperSyncError(
        codes.invalidSignatureBundle,
        `${what} has a timestamp with an unsupported signature algorithm. ` +
          'The authority must use ECDSA or RSA PKCS #1 v1.5, with SHA-256, SHA-384 or SHA-512.',
      );
    }
    if (RSA_PKCS1.test(algorithm)) Object.defineProperty(timestamp, 'signatureAlgorithm', { value: digest });
  }
}
