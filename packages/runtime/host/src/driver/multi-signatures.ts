import { createPublicKey, sign, verify, type KeyObject } from 'node:crypto';
import { ML_DSA_87, type MessageSigner, type SignatureVerifier } from '@hypersync/governance';

/** The DER prefix of an ML-DSA-87 public key (RFC 9881); the raw key follows it. */
const DER_PREFIX = Buffer.from('30820a32300b060960864801650304031303820a2100', 'hex');
/** Size of the cache of parsed public keys, which should hold the keys of all committees in use. */
const MAX_KEYS = 1024;

/**
 * ML-DSA-87 (FIPS 204) signing and verification for `MultiSignatureManager`. Both run in Node's thread pool, so they do
 * not block the node.
 */
export interface MultiSignatureDriver {
  /** The raw public key, in the form that `registerPublicKey` takes. */
  readonly publicKey: Uint8Array;
  readonly sign: MessageSigner;
  /** Yields false for a malformed key or an invalid signature; never rejects. */
  readonly verify: SignatureVerifier;
}

/**
 * Creates a driver that signs with a key from `generateKeyPair('ml-dsa-87')`. The key stays inside the driver.
 *
 * @throws RangeError for a key of another type.
 */
export function multiSignatureDriver(privateKey: KeyObject): MultiSignatureDriver {
  if (privateKey.asymmetricKeyType !== 'ml-dsa-87') throw new RangeError('The private key must be an ML-DSA-87 key.');
  const der = createPublicKey(privateKey).export({ type: 'spki', format: 'der' });
  return {
    publicKey: new Uint8Array(der.subarray(DER_PREFIX.length)),
    sign: (message) =>
      new Promise((resolve, reject) => {
        sign(null, message, privateKey, (error, signature) => (error === null ? resolve(signature) : reject(error)));
      }),
    verify: verifyMlDsa,
  };
}

// Parsing a key is a pure function of its bytes, so all nodes of a process can share this cache.
const keys = new Map<string, KeyObject | null>();

/** Verifies an ML-DSA-87 signature with a raw public key. It yields false for a malformed key, and never rejects. */
export const verifyMlDsa: SignatureVerifier = ({ publicKey, message, signature }) => {
  const key = keyOf(publicKey);
  if (key === null) return false;
  return new Promise((resolve) => {
    verify(null, message, key, signature, (error, valid) => resolve(error === null && valid));
  });
};

function keyOf(raw: Uint8Array): KeyObject | null {
  const name = Buffer.from(raw).toString('latin1');
  const known = keys.get(name);
  if (known !== undefined) return known;
  const key = publicKeyFrom(raw);
  if (keys.size >= MAX_KEYS) keys.delete(keys.keys().next().value!);
  keys.set(name, key);
  return key;
}

function publicKeyFrom(raw: Uint8Array): KeyObject | null {
  if (raw.length !== ML_DSA_87.publicKeyBytes) return null;
  try {
    return createPublicKey({ key: Buffer.concat([DER_PREFIX, raw]), format: 'der', type: 'spki' });
  } catch {
    // Parsing does no I/O, so every failure means that the key is malformed.
    return null;
  }
}
