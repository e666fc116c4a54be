import { createPublicKey, type KeyObject } from 'node:crypto';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { withTrustedCertificates } from '@hypersync/registry-client';
import { bundleBytes, IN_TOTO_PAYLOAD_TYPE, verifySigstoreBundle, type BundlePolicy } from '@hypersync/trust';
import { bundleFromJSON, type Bundle } from '@sigstore/bundle';
import { DSSEBundleBuilder, RekorWitness } from '@sigstore/sign';
import { attest } from 'sigstore';
import type { Signer } from '../signer.ts';
import { identityToken } from './identity-token.ts';
import {
  readCertificates,
  type KeylessSettings,
  type SigstoreConfiguration,
  type SigstoreSettings,
} from './settings.ts';
import { requestTimestamp, SERVICE_TIMEOUT_MS } from './timestamp-authority.ts';

const REQUESTS = { retry: { retries: 2, minTimeout: 250 }, timeout: SERVICE_TIMEOUT_MS };

/**
 * Signs a statement and has the configured services witness the signature. Returns a bundle that has been verified
 * against the trusted root. `packageKey` is not called for keyless signing.
 * @throws HS-1761 if a service fails, or HS-1762 if there is no identity token.
 */
export async function signWitnessed(
  statement: Uint8Array,
  { settings, root }: SigstoreConfiguration,
  packageKey: () => Signer,
): Promise<Uint8Array> {
  const { keyless, timestampUrl, rekorUrl } = settings;
  const ca = readCertificates(settings);
  const sign = (): Promise<Bundle> =>
    keyless === null ? signWithKey(statement, packageKey(), rekorUrl) : signKeyless(statement, keyless, rekorUrl);
  const usesTls = [rekorUrl, keyless?.fulcioUrl].some((url) => /^https:/i.test(url ?? ''));
  const bundle = await (usesTls ? withTrustedCertificates(ca, process.env, sign) : sign()).catch((thrown: unknown) => {
    throw isHyperSyncError(thrown) ? thrown : libraryFailure(thrown, settings);
  });
  if (timestampUrl !== null) await addTimestamp(bundle, timestampUrl, ca);
  const bytes = bundleBytes(bundle);
  const signer: BundlePolicy['signer'] =
    keyless === null ? { mode: 'public-key', key: publicKeyOf(packageKey()) } : { mode: 'keyless', ...keyless };
  const policy = { signer, timestamp: timestampUrl !== null, log: rekorUrl !== null };
  try {
    verifySigstoreBundle({ bundle: bytes, root, policy, what: 'The new bundle' });
  } catch (thrown) {
    if (isHyperSyncError(thrown) && thrown.code === codes.invalidSignatureBundle)
      throw failure('The evidence from the services cannot be used', thrown);
    throw failure('The evidence from the services does not match the configured trusted root or identity', thrown);
  }
  return bytes;
}

function publicKeyOf(signer: Signer): KeyObject {
  return createPublicKey({ key: Buffer.from(signer.publicKey), format: 'der', type: 'spki' });
}

/** The library appends its paths to a base URL as they are. */
const baseOf = (url: string): string => url.replace(/\/+$/, '');

function signWithKey(statement: Uint8Array, signer: Signer, rekorUrl: string | null): Promise<Bundle> {
  const publicKey = publicKeyOf(signer).export({ format: 'pem', type: 'spki' });
  // A hint would also become the signature's key ID, which cosign rejects, and the log covers that field.
  const sign = async (message: Buffer) => ({
    signature: Buffer.from(await signer.sign(message)),
    key: { $case: 'publicKey' as const, publicKey },
  });
  const witnesses =
    rekorUrl === null ? [] : [new RekorWitness({ rekorBaseURL: baseOf(rekorUrl), entryType: 'dsse', ...REQUESTS })];
  return new DSSEBundleBuilder({ signer: { sign }, witnesses })
    .create({ data: Buffer.from(statement), type: IN_TOTO_PAYLOAD_TYPE })
    .then((bundle) => {
      bundle.verificationMaterial.content = { $case: 'publicKey', publicKey: { hint: signer.id } };
      return bundle;
    });
}

async function signKeyless(statement: Uint8Array, keyless: KeylessSettings, rekorUrl: string | null): Promise<Bundle> {
  const options = {
    ...REQUESTS,
    fulcioURL: baseOf(keyless.fulcioUrl),
    identityToken: (await identityToken(keyless)).reveal(),
    // Unless the upload is turned off, the library uses the public log when it is given no URL.
    ...(rekorUrl === null ? { tlogUpload: false } : { rekorURL: baseOf(rekorUrl) }),
  };
  return bundleFromJSON(await attest(Buffer.from(statement), IN_TOTO_PAYLOAD_TYPE, options));
}

async function addTimestamp(bundle: Bundle, url: string, ca: string | undefined): Promise<void> {
  const envelope = bundle.content.$case === 'dsseEnvelope' ? bundle.content.dsseEnvelope : null;
  try {
    const replies = (envelope?.signatures ?? []).map(({ sig }) => requestTimestamp(new URL(url), sig, ca));
    const rfc3161Timestamps = (await Promise.all(replies)).map((signedTimestamp) => ({ signedTimestamp }));
    bundle.verificationMaterial.timestampVerificationData = { rfc3161Timestamps };
  } catch (thrown) {
    throw failure(`The timestamp authority at ${url} failed`, thrown);
  }
}

function libraryFailure(thrown: unknown, { keyless, rekorUrl }: SigstoreSettings): HyperSyncError {
  const { code = '', cause = thrown } = thrown as { code?: string; cause?: unknown };
  const isFulcio = keyless !== null && (rekorUrl === null || /^(CA|IDENTITY)_/.test(code));
  return failure(isFulcio ? `Fulcio at ${keyless.fulcioUrl} failed` : `Rekor at ${rekorUrl} failed`, cause);
}

function failure(summary: string, thrown: unknown): HyperSyncError {
  // A service may quote the identity token in its reply.
  const reason = (thrown instanceof Error ? thrown.message : String(thrown)).replaceAll(/eyJ[\w.-]+/g, '***');
  return new HyperSyncError(codes.sigstoreServiceFailed, `${summary}: ${reason.slice(0, 400)}`);
}
