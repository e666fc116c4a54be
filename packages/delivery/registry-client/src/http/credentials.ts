import { HyperSyncError, LIMITS } from '@hypersync/base';
import { credentialInNpmrc, decodeBase64 } from './npmrc.ts';
import { parseSecret, readSecretText, secretOf, type Secret } from './secret.ts';

/** A credential that states its kind, as an .npmrc file does. */
const NPMRC_LINE = /^_auth(Token)?=(.+)$/;
/** Artifactory's reference tokens are bearer tokens, although they are base64 of text that contains colons. */
const REFERENCE_TOKEN = 'reftkn:';
/** Verdaccio's tokens are base64 of an initialization vector and a ciphertext. A login can look the same. */
const VERDACCIO_TOKEN = /^[0-9a-f]{32}(?::[0-9a-f]+)+$/;

/**
 * Reads the credential for a registry: a token, `user:password`, or that registry's lines of an .npmrc file.
 * @throws HS-1404 if the file is unreadable or contains none of these.
 */
export async function readCredentialFile(path: string): Promise<Secret> {
  return parseCredential(readSecretText(path, LIMITS.keyFileBytes), path);
}

/** Parses the text of a credential file. `source` names it in errors. */
export function parseCredential(text: string, source: string): Secret {
  const lines = text.split('\n').flatMap((line) => line.trim() || []);
  const stated = credentialInNpmrc(lines, source);
  if (stated !== null) return secretOf(stated);
  const [first = ''] = lines;
  // Unlike a token, a password may contain spaces and any letter.
  return /^[^\s"':{]+:/.test(first) ? secretOf(first) : parseSecret(text, source);
}

/**
 * Returns the Authorization header for a credential. `user:password` and its base64 form, which npm calls `_auth`, use
 * basic authentication. Anything else is a bearer token, and so is what looks like Verdaccio's token. A line from
 * .npmrc states the kind itself.
 */
export function authorizationOf(credential: Secret): string {
  const text = credential.reveal();
  const line = NPMRC_LINE.exec(text);
  if (line !== null) return `${line[1] === undefined ? 'Basic' : 'Bearer'} ${line[2]}`;
  if (text.includes(':')) return `Basic ${Buffer.from(text).toString('base64')}`;
  return `${isEncodedLogin(text) ? 'Basic' : 'Bearer'} ${text}`;
}

/**
 * Sends a request with a credential. A Verdaccio token and an encoded login can look alike, so if the registry denies
 * such a credential as a token, the request is sent again with basic authentication.
 */
export async function withLoginFallback<T>(
  credential: Secret | null,
  send: (credential: Secret | null) => Promise<T>,
): Promise<T> {
  try {
    return await send(credential);
  } catch (error) {
    const status = error instanceof HyperSyncError ? error.details['status'] : undefined;
    const text = credential?.reveal() ?? '';
    if ((status !== 401 && status !== 403) || !VERDACCIO_TOKEN.test(decodeBase64(text))) throw error;
    return send(secretOf(`_auth=${text}`));
  }
}

function isEncodedLogin(text: string): boolean {
  const plain = decodeBase64(text);
  const isToken = plain.startsWith(REFERENCE_TOKEN) || VERDACCIO_TOKEN.test(plain);
  return /^[^:\p{C}\uFFFD]+:[^\p{C}\uFFFD]*$/u.test(plain) && !isToken;
}
