import { createPrivateKey, createPublicKey, generateKeyPairSync, sign, type KeyObject } from 'node:crypto';
import type { Secret } from '@hypersync/registry-client';

/** The algorithms of a vendor's keys. */
export type SignatureAlgorithm = 'ecdsa-p256-sha256' | 'ed25519' | 'ml-dsa-87';

/**
 * A signing key. The interface is asynchronous and hides the private key, so that an HSM or remote service can
 * implement it.
 */
export interface Signer {
  readonly id: string;
  readonly algorithm: SignatureAlgorithm;
  /** The DER-encoded SubjectPublicKeyInfo. */
  readonly publicKey: Uint8Array;
  /** Returns a DER signature over SHA-256 for ECDSA, or the plain signature for Ed25519 and ML-DSA. */
  sign(message: Uint8Array): Promise<Uint8Array>;
}

/** Creates a signer for a private key that is in memory. */
export function signerOf(id: string, algorithm: SignatureAlgorithm, privateKey: KeyObject): Signer {
  const digest = algorithm === 'ecdsa-p256-sha256' ? 'sha256' : null;
  return {
    id,
    algorithm,
    publicKey: new Uint8Array(createPublicKey(privateKey).export({ format: 'der', type: 'spki' })),
    sign: async (message) => new Uint8Array(sign(digest, message, privateKey)),
  };
}

/** Generates a private key. */
export function makePrivateKey(algorithm: SignatureAlgorithm): KeyObject {
  if (algorithm === 'ed25519') return generateKeyPairSync('ed25519').privateKey;
  if (algorithm === 'ml-dsa-87') return generateKeyPairSync('ml-dsa-87').privateKey;
  return generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey;
}

/** Encrypts a private key as PKCS#8 PEM (PBES2, AES-256). */
export function encryptPrivateKey(key: KeyObject, passphrase: Secret): string {
  return key.export({ type: 'pkcs8', format: 'pem', cipher: 'aes-256-cbc', passphrase: passphrase.reveal() });
}

/** Decrypts what {@link encryptPrivateKey} wrote. It throws OpenSSL's error for a wrong passphrase. */
export function decryptPrivateKey(pem: Uint8Array, passphrase: Secret): KeyObject {
  return createPrivateKey({ key: Buffer.from(pem), format: 'pem', passphrase: passphrase.reveal() });
}
