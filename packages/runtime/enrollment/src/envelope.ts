/** @file Signed requests. A host signs with its node's Ed25519 key, and a client or the CA with its TLS key. */
import { createPublicKey, sign, verify, type KeyObject } from 'node:crypto';
import { LIMITS } from '@hypersync/base';
import { anyText, decode, record, text, type Shape } from '@hypersync/base/shape';
import { digestOf } from './issued.ts';
import { malformed } from './protocol.ts';

interface Envelope {
  /** The request as JSON, so that the signature covers exactly what was sent. */
  readonly content: string;
  /** An Ed25519 key as hex, or another key as PEM. */
  readonly publicKey: string;
  readonly signature: string;
}

const ENVELOPE = record<Envelope>({ content: anyText, publicKey: text, signature: text });

/**
 * Returns the bytes to sign. The same keys sign votes and handshakes, so the text starts with a context that neither
 * uses.
 */
const signedBytes = (path: string, content: string): Buffer => Buffer.from(`hypersync enrollment\n${path}\n${content}`);

/** Signs a request for one path with a private key in PEM. */
export function signEnvelope(path: string, request: object, privateKey: string): Envelope {
  const content = JSON.stringify(request);
  const key = createPublicKey(privateKey);
  const publicKey =
    key.asymmetricKeyType === 'ed25519'
      ? Buffer.from(key.export({ format: 'jwk' }).x!, 'base64url').toString('hex')
      : key.export({ type: 'spki', format: 'pem' });
  return { content, publicKey, signature: sign(null, signedBytes(path, content), privateKey).toString('base64') };
}

/**
 * Verifies a signed request, and returns it with its signer: a signing key as hex, or the digest of a TLS key.
 * @throws HS-2905 if the request is malformed or the signature is wrong.
 */
export function verifyEnvelope<T>(
  path: string,
  body: unknown,
  shape: Shape<T>,
  kind: 'signing' | 'tls' = 'signing',
): { request: T; publicKey: string } {
  if (!ENVELOPE(body)) throw malformed();
  const key = verifiedKey(path, body, kind);
  if (key === null) throw malformed();
  const { content, publicKey } = body;
  const request = decode(Buffer.from(content), shape, LIMITS.enrollmentMessageBytes);
  if (request === null) throw malformed();
  return { request, publicKey: kind === 'signing' ? publicKey : digestOf(key) };
}

function verifiedKey(
  path: string,
  { content, publicKey, signature }: Envelope,
  kind: 'signing' | 'tls',
): KeyObject | null {
  if (kind === 'signing' && !/^[0-9a-f]{64}$/.test(publicKey)) return null;
  const x = Buffer.from(publicKey, 'hex').toString('base64url');
  try {
    const key = createPublicKey(kind === 'tls' ? publicKey : { format: 'jwk', key: { kty: 'OKP', crv: 'Ed25519', x } });
    return verify(null, signedBytes(path, content), key, Buffer.from(signature, 'base64')) ? key : null;
  } catch {
    // The text is not a key that can sign.
    return null;
  }
}
