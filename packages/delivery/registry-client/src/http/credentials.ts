import { codes, HyperSyncError } from '@hypersync/base';
import { parseSecret, readSecretText, secretOf, type Secret } from './secret.ts';

/** An `_auth` or `_authToken` line of an .npmrc file, with or without the registry's prefix. */
const NPMRC_LINE = /^(?:\/\/\S+:)?_auth(Token)?\s*=\s*(["']?)([\x21-\x7e]+)\2$/;
const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;
/** Artifactory's reference tokens are bearer tokens, although they are base64 of text that contains colons. */
const REFERENCE_TOKEN = 'reftkn:';
/** Verdaccio's tokens are base64 of an initialization vector and a ciphertext. A login can look the same. */
const VERDACCIO_TOKEN = /^[0-9a-f]{32}(?::[0-9a-f]+)+$/;

/**
 * Reads the credential for a registry: a token, `user:password`, or an `_auth` or `_authToken` line of an .npmrc file.
 * @throws HS-1404 if the file is unreadable or contains none of these.
 */
export async function readCredentialFile(path: string): Promise<Secret> {
  const text = readSecretText(path);
  const lines = text.split('\n').flatMap((line) => line.trim() || []);
  const [first = ''] = lines;
  // A whole .npmrc file may hold the tokens of other registries, which must not be sent to this one.
  if (lines.length > 1 && lines.some((line) => NPMRC_LINE.test(line))) {
    const message = `${path} looks like an .npmrc file, but must contain only the line for this registry.`;
    throw new HyperSyncError(codes.invalidSecretFile, message, { details: { path } });
  }
  // Unlike a token, a password may contain spaces and any letter.
  return NPMRC_LINE.test(first) || /^[^\s"':]+:/.test(first) ? secretOf(first) : parseSecret(text, path);
}

/**
 * Returns the Authorization header for a credential. `user:password` and its base64 form, which npm calls `_auth`, use
 * basic authentication. Anything else is a bearer token, and so is what looks like Verdaccio's token. A line from
 * .npmrc states the kind itself.
 */
export function authorizationOf(credential: Secret): string {
  const text = credential.reveal();
  const line = NPMRC_LINE.exec(text);
  if (line !== null) return `${line[1] === undefined ? 'Basic' : 'Bearer'} ${line[3]}`;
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
    if ((status !== 401 && status !== 403) || !VERDACCIO_TOKEN.test(decoded(text))) throw error;
    return send(secretOf(`_auth=${text}`));
  }
}

function isEncodedLogin(text: string): boolean {
  const plain = decoded(text);
  const isToken = plain.startsWith(REFERENCE_TOKEN) || VERDACCIO_TOKEN.test(plain);
  return /^[^:\p{C}\uFFFD]+:[^\p{C}\uFFFD]*$/u.test(plain) && !isToken;
}

/** Decodes base64. Returns an empty string for any other text. */
function decoded(text: string): string {
  return BASE64.test(text) ? Buffer.from(text, 'base64').toString('utf8') : '';
}
