import { createPublicKey, generateKeyPairSync } from 'node:crypto';

/** Generates a member's Ed25519 signing key, as PEM. */
export function newSigningKey(): string {
  return generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' });
}

/** Returns the public key as 64 hex digits, the format of the peers list. */
export function publicKeyOf(signingKey: string): string {
  const { x = '' } = createPublicKey(signingKey).export({ format: 'jwk' });
  return Buffer.from(x, 'base64url').toString('hex');
}
