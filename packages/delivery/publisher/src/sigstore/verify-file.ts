import { createPublicKey } from 'node:crypto';
import { codes, HyperSyncError, LIMITS, readUserFile, readUserText, toUtf8 } from '@hypersync/base';
import { parseSigstoreRoot, verifySigstoreBundle, type ExpectedSigner, type VerifiedBundle } from '@hypersync/trust';

/** The flags of `hyper-publish verify-bundle`. */
export interface VerifyFlags {
  readonly bundle: string;
  readonly trustedRoot: string;
  readonly key?: string;
  readonly certificateIdentity?: string;
  readonly certificateOidcIssuer?: string;
  readonly requireTimestamp?: boolean;
  readonly requireLog: boolean;
}

/** Verifies a file against a Sigstore bundle with the function that installers and hosts use. */
export function verifyFile(path: string, flags: VerifyFlags): VerifiedBundle & Pick<ExpectedSigner, 'mode'> {
  const signer = expectedSigner(flags);
  const verified = verifySigstoreBundle({
    bundle: toUtf8(readUserText(flags.bundle, LIMITS.bundleBytes)),
    root: parseSigstoreRoot(toUtf8(readUserText(flags.trustedRoot, LIMITS.trustedRootBytes)), flags.trustedRoot),
    policy: { signer, timestamp: flags.requireTimestamp ?? false, log: flags.requireLog },
    artifact: readUserFile(path, LIMITS.tarballBytes),
    what: flags.bundle,
  });
  return { ...verified, mode: signer.mode };
}

function expectedSigner({
  key,
  certificateIdentity: identity,
  certificateOidcIssuer: issuer,
}: VerifyFlags): ExpectedSigner {
  if (key === undefined && identity && issuer) return { mode: 'keyless', issuer, identity };
  if (key === undefined || identity !== undefined || issuer !== undefined) {
    const message = 'Give either --key, or both --certificate-identity and --certificate-oidc-issuer.';
    throw new HyperSyncError(codes.invalidUsage, message);
  }
  const pem = readUserText(key, LIMITS.configBytes);
  try {
    return { mode: 'public-key', key: createPublicKey(pem) };
  } catch (cause) {
    throw new HyperSyncError(codes.invalidUsage, `${key} does not contain a valid public key in PEM format.`, {
      cause,
    });
  }
}
