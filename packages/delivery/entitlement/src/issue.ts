import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { claimsOf, type License, LICENSE_TYPE } from './license.ts';

/** The terms of a license to issue, including the issuing vendor. Times are in ms since the Unix epoch. */
export interface LicenseTerms extends License {
  readonly vendor: string;
}

/** The key that signs licenses. `kid` must be listed in `license-keys.json`. */
export interface LicenseSigner {
  readonly kid: string;
  /** Returns the 64-byte Ed25519 signature of `message`. */
  sign(message: Uint8Array): Promise<Uint8Array>;
}

/**
 * Issues a license as a compact JWS.
 * @throws HS-1308 for terms that verification would reject.
 */
export async function issueLicense(terms: LicenseTerms, signer: LicenseSigner): Promise<string> {
  checkTerms(terms);
  const header = base64url(toUtf8(JSON.stringify({ alg: 'EdDSA', typ: LICENSE_TYPE, kid: signer.kid })));
  const signed = `${header}.${base64url(claimsOf(terms))}`;
  return `${signed}.${base64url(await signer.sign(toUtf8(signed)))}`;
}

/** Checks whether a token has exactly these terms. It does not verify the signature. */
export function statesTerms(token: string, terms: LicenseTerms): boolean {
  return token.split('.')[1] === base64url(claimsOf(terms));
}

function checkTerms(terms: LicenseTerms): void {
  const refuse = (what: string): never => {
    throw new HyperSyncError(codes.invalidLicenseTerms, `Cannot issue a license: ${what}.`);
  };
  for (const name of ['vendor', 'customer', 'name', 'serial', 'tier'] as const) {
    const text = terms[name];
    if (text !== undefined && (text.trim() === '' || text.length > 200))
      refuse(`${name} must have 1 to 200 characters`);
  }
  for (const name of ['nodes', 'issuedAt', 'notBefore', 'expires', 'graceDays', 'sequence', 'floor'] as const) {
    if (!Number.isSafeInteger(terms[name]) || terms[name] < 0) refuse(`${name} must be a whole number, 0 or more`);
  }
  if (terms.graceDays > 365) refuse('graceDays must be at most 365');
  if (terms.expires <= terms.notBefore) refuse('it would expire before it begins');
}

function base64url(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('base64url');
}
