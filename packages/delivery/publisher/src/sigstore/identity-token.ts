import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { readSecretFile, secretOf, type Secret } from '@hypersync/registry-client';
import { CIContextProvider } from '@sigstore/sign';
import type { KeylessSettings } from './settings.ts';

const unusable = (message: string): HyperSyncError => new HyperSyncError(codes.identityTokenUnusable, message);

/**
 * Gets an OIDC token from `SIGSTORE_ID_TOKEN`, the configured file or the CI provider, in that order. Tokens expire
 * within minutes, so call it for each signature.
 * @throws HS-1762 if there is none, or it is not from the configured issuer.
 */
export async function identityToken({ tokenFile, issuer }: KeylessSettings): Promise<Secret> {
  const token = await findToken(tokenFile);
  const actual = issuerOf(token);
  // The library would quote a malformed token in its error message.
  if (actual === null) throw unusable('The identity token is not a JSON Web Token with an issuer.');
  if (actual !== issuer) {
    throw unusable(`The identity token is from ${JSON.stringify(actual.slice(0, 200))}, not from ${issuer}.`);
  }
  return token;
}

async function findToken(file: string | null): Promise<Secret> {
  const variable = process.env['SIGSTORE_ID_TOKEN']?.trim() ?? '';
  if (variable !== '') return secretOf(variable);
  if (file !== null) {
    return readSecretFile(file).catch((thrown: unknown) => {
      throw unusable(`The identity token cannot be read: ${errorFrom(thrown).message}`);
    });
  }
  return new CIContextProvider('sigstore')
    .getToken()
    .then(secretOf)
    .catch(() => {
      throw unusable('SIGSTORE_ID_TOKEN is not set, no token file is configured, and no CI provider gave a token.');
    });
}

function issuerOf(token: Secret): string | null {
  try {
    const claims = Buffer.from(token.reveal().split('.')[1] ?? '', 'base64url').toString();
    const { iss } = JSON.parse(claims) as { iss?: unknown };
    return typeof iss === 'string' ? iss : null;
  } catch {
    return null;
  }
}
