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
  const claims = claimsOf(token);
  // The library would quote a malformed token in its error message.
  if (claims === null) throw unusable('The identity token is not a JSON Web Token with an issuer.');
  // Fulcio's `issuer-claim` setting can take the certificate's issuer from any claim. The certificate is checked later.
  if (hasValue(claims, issuer)) return token;
  const upstream = claims.federated_claims?.connector_id;
  const actual = typeof upstream === 'string' ? upstream : claims.iss;
  throw unusable(`The identity token is from ${JSON.stringify(actual.slice(0, 200))}, not from ${issuer}.`);
}

interface Claims {
  readonly iss: string;
  /** Sigstore's Dex names the upstream provider here, and Fulcio puts that into the certificate. */
  readonly federated_claims?: { readonly connector_id?: unknown } | null;
}

function hasValue(claim: unknown, value: string): boolean {
  if (typeof claim !== 'object' || claim === null) return claim === value;
  return Object.values(claim).some((inner) => hasValue(inner, value));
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

function claimsOf(token: Secret): Claims | null {
  try {
    const text = Buffer.from(token.reveal().split('.')[1] ?? '', 'base64url').toString();
    const claims = JSON.parse(text) as Claims;
    return typeof claims.iss === 'string' ? claims : null;
  } catch {
    // Any error means that the token is malformed. The error is dropped because its message may quote the token.
    return null;
  }
}
