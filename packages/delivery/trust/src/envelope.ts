import { createPublicKey, type KeyObject } from 'node:crypto';
import { canonicalJsonBytes, codes, HyperSyncError, sha512Hex } from '@hypersync/base';
import type { PackageRule, SignerKey, SignerPolicy } from '@hypersync/manifest';
import { BUNDLE_V03_MEDIA_TYPE, bundleToJSON, type Bundle, type BundleWithDsseEnvelope } from '@sigstore/bundle';
import { TrustedRoot } from '@sigstore/protobuf-specs';
import { toSignedEntity, toTrustMaterial, Verifier } from '@sigstore/verify';
import { IN_TOTO_PAYLOAD_TYPE, parseBundle } from './sigstore/verify-bundle.ts';
import { withTrustError } from './trust-error.ts';
import { verifyOnce } from './verify-once.ts';

/** A verified in-toto statement and the ID of the policy key that signed it. */
export interface OpenedEnvelope {
  readonly keyId: string;
  readonly payload: Uint8Array;
}

/**
 * Verifies a Sigstore bundle (v0.3) containing a DSSE envelope with exactly one public-key signature. The signer
 * policy, never the bundle, determines the signing mode and the allowed keys.
 * @throws HS-1213 for an invalid bundle, HS-1214 for a disallowed signer, or HS-1215 for an invalid signature.
 */
export function openEnvelope(name: string, bytes: Uint8Array, rule: PackageRule, policy: SignerPolicy): OpenedEnvelope {
  const what = `The signature bundle of ${name}`;
  const bundle = parseBundle(bytes, what);
  const { hint, envelope } = checkMode(bundle, rule, what);
  const key = allowedKey(hint, rule, policy, name);
  verifyOnce(['dsse', key.algorithm, key.spki, sha512Hex(bytes)], () => checkSignature(bundle, publicKeyOf(key), what));
  return { keyId: hint, payload: envelope.payload };
}

function checkSignature(bundle: Bundle, publicKey: KeyObject, what: string): void {
  withTrustError(codes.invalidSignature, what, () => {
    const material = toTrustMaterial(TrustedRoot.fromJSON({}), () => ({ publicKey, validFor: () => true }));
    // Public-key mode uses no transparency log or timestamp, and `checkMode` has rejected bundles that contain them.
    new Verifier(material, { tlogThreshold: 0, timestampThreshold: 0 }).verify(toSignedEntity(bundle));
  });
}

function checkMode(bundle: Bundle, rule: PackageRule, what: string) {
  const refuse = (problem: string) => new HyperSyncError(codes.invalidSignatureBundle, `${what} ${problem}.`);
  if (bundle.mediaType !== BUNDLE_V03_MEDIA_TYPE) throw refuse('is not a Sigstore bundle v0.3');
  const { content, tlogEntries, timestampVerificationData } = bundle.verificationMaterial;
  if (rule.mode !== 'public-key' || content.$case !== 'publicKey')
    throw refuse(`is not signed in the mode ${rule.mode}`);
  // Reject evidence that this mode does not verify, so that nobody mistakes it for verified (attacks N08, N10, N11,
  // N14).
  if (tlogEntries.length > 0 || (timestampVerificationData?.rfc3161Timestamps.length ?? 0) > 0) {
    throw refuse('contains log entries or timestamps, which the policy does not use');
  }
  // @sigstore/bundle has already checked that there is exactly one signature (attack N21).
  if (!isEnvelope(bundle)) throw refuse('contains no DSSE envelope');
  const envelope = bundle.content.dsseEnvelope;
  if (envelope.payloadType !== IN_TOTO_PAYLOAD_TYPE) {
    throw refuse(`signs a payload of type ${JSON.stringify(envelope.payloadType.slice(0, 60))}`);
  }
  return { hint: content.publicKey.hint, envelope };
}

function isEnvelope(bundle: Bundle): bundle is BundleWithDsseEnvelope {
  return bundle.content.$case === 'dsseEnvelope';
}

/** Returns the key that a bundle names. Throws HS-1214 unless it may sign the package. */
export function signerKey(hint: string, rule: PackageRule, policy: SignerPolicy, name: string): KeyObject {
  return publicKeyOf(allowedKey(hint, rule, policy, name));
}

function allowedKey(hint: string, rule: PackageRule, policy: SignerPolicy, name: string): SignerKey {
  const refuse = (problem: string) =>
    new HyperSyncError(
      codes.signerNotAllowed,
      `${name} is signed by the key ${JSON.stringify(hint.slice(0, 64))}, ${problem}.`,
    );
  if (!rule.keys.includes(hint)) throw refuse('which may not sign this package');
  const keys = policy.keys.filter((key) => key.id === hint);
  const [key] = keys;
  if (key === undefined || keys.length !== 1) throw refuse(`which the policy lists ${keys.length} times`);
  if (key.revoked) throw refuse('which is revoked');
  return key;
}

const MAX_IMPORTED_KEYS = 64;

/** Public keys by their SPKI. Importing a key takes about as long as verifying a signature with it. */
const importedKeys = new Map<string, KeyObject>();

function importKey(spki: string): KeyObject {
  const known = importedKeys.get(spki);
  if (known !== undefined) return known;
  const key = createPublicKey({ key: Buffer.from(spki, 'base64'), format: 'der', type: 'spki' });
  if (importedKeys.size >= MAX_IMPORTED_KEYS) importedKeys.clear();
  importedKeys.set(spki, key);
  return key;
}

function publicKeyOf(key: SignerKey): KeyObject {
  const object = withTrustError(codes.signerNotAllowed, `The key ${key.id}`, () => importKey(key.spki));
  const curve = object.asymmetricKeyDetails?.namedCurve;
  const fits = {
    'ecdsa-p256-sha256': object.asymmetricKeyType === 'ec' && curve === 'prime256v1',
    ed25519: object.asymmetricKeyType === 'ed25519',
    'ml-dsa-87': String(object.asymmetricKeyType) === 'ml-dsa-87',
  }[key.algorithm];
  if (!fits)
    throw new HyperSyncError(
      codes.signerNotAllowed,
      `The key ${key.id} does not match its declared algorithm, ${key.algorithm}.`,
    );
  return object;
}

/** Serializes a Sigstore bundle for publication as canonical JSON, so that the encoding is reproducible. */
export function bundleBytes(bundle: Bundle): Uint8Array {
  return canonicalJsonBytes(bundleToJSON(bundle));
}
