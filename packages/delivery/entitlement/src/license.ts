import { createPublicKey, verify } from 'node:crypto';
import { codes, HyperSyncError, isHyperSyncError, LIMITS, parseJson, toUtf8 } from '@hypersync/base';
import * as shape from '@hypersync/base/shape';

/** A tier's slug. This package has no tier list of its own; callers pass the tiers in order. */
export type TierName = string;

/** The contents of `license-keys.json`. */
export interface LicenseKeySet {
  readonly schemaVersion: 1;
  readonly kind: 'license-keys';
  readonly vendor: string;
  /** Ed25519 JWKs with `kid`. */
  readonly keys: readonly LicenseKey[];
  readonly revokedSerials: readonly string[];
}

/** A public key that verifies licenses, as an Ed25519 JWK. */
export interface LicenseKey {
  readonly kid: string;
  readonly kty: 'OKP';
  readonly crv: 'Ed25519';
  readonly x: string;
}

/** A license with a verified signature. Times are in ms since the Unix epoch. */
export interface License {
  /** The customer's ID, which never changes. */
  readonly customer: string;
  /** The customer's name when the license was issued, if it differs from the ID. */
  readonly name?: string;
  readonly serial: string;
  readonly tier: TierName;
  /** The node limit, or 0 to use the tier's limit. */
  readonly nodes: number;
  readonly issuedAt: number;
  readonly notBefore: number;
  /** The end, or {@link NO_END}. */
  readonly expires: number;
  readonly graceDays: number;
  /** The license's position among those issued to the customer. A higher number supersedes lower ones. */
  readonly sequence: number;
  /** The lowest manifest release number that this customer's hosts accept. */
  readonly floor: number;
  /**
   * Whether it is a trial, which leaves the paid license valid. Licenses that releases up to 0.3.0 issued lack this
   * field.
   */
  readonly trial?: boolean;
}

/** The expiry of a license without an end. The token states a date, because releases up to 0.5.0 demand one. */
export const NO_END = Date.UTC(9999, 0);

/** Checks whether a license ever expires. */
export const hasEnd = ({ expires }: Pick<License, 'expires'>): boolean => expires < NO_END;

/** Returns a license's expiry in ISO 8601, or null if it has no end. */
export const expiryOf = (license: Pick<License, 'expires'>): string | null =>
  hasEnd(license) ? new Date(license.expires).toISOString() : null;

/** Returns what messages call a license's customer. */
export const licensee = (license: Pick<License, 'customer' | 'name'>): string => license.name ?? license.customer;

/** The `aud` claim of every license. */
export const LICENSE_AUDIENCE = 'hypersync';
/** The `typ` header of every license. */
export const LICENSE_TYPE = 'hypersync-license+jwt';

/**
 * Parses `license-keys.json`, or `license-keys-full.json`, which has the same format.
 * @throws HS-1003 for malformed JSON, or HS-1309 for an unsupported format.
 */
export function parseLicenseKeys(bytes: Uint8Array, source: string): LicenseKeySet {
  const value = parseJson(bytes, {
    maxBytes: LIMITS.tufTargetsBytes,
    maxDepth: LIMITS.manifestDepth,
    source,
  });
  if (!isLicenseKeySet(value))
    throw new HyperSyncError(codes.malformedLicenseKeys, `${source} is not a license key list with schema version 1.`);
  return value;
}

const isLicenseKeySet = shape.record<LicenseKeySet>({
  schemaVersion: (value) => value === 1,
  kind: shape.oneOf('license-keys'),
  vendor: shape.anyText,
  keys: shape.list(
    shape.record<LicenseKey>({
      kid: shape.anyText,
      kty: shape.oneOf('OKP'),
      crv: shape.oneOf('Ed25519'),
      x: shape.anyText,
    }),
  ),
  revokedSerials: shape.list(shape.anyText),
});

/**
 * Verifies a license's format, signature, audience, issuer and revocation status. Use `licenseState` to check its
 * dates.
 * @throws HS-1306 if it is invalid, or HS-1307 if it is revoked.
 */
export async function verifyLicense(token: string, keys: LicenseKeySet): Promise<License> {
  const license = genuineLicense(token, keys);
  if (keys.revokedSerials.includes(license.serial)) {
    throw new HyperSyncError(
      codes.licenseRevoked,
      `License ${license.serial} of ${licensee(license)} was revoked by ${keys.vendor}.`,
      {
        details: { serial: license.serial, customer: license.customer },
      },
    );
  }
  return license;
}

/** Returns the terms of a license that a published key has signed, even if it is revoked. Otherwise returns null. */
export function signedLicense(token: string, keys: LicenseKeySet): License | null {
  try {
    return genuineLicense(token, keys);
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return null;
    throw thrown;
  }
}

function genuineLicense(token: string, keys: LicenseKeySet): License {
  const compact = token.trim();
  if (compact.length > LIMITS.licenseBytes || !/^[\w-]+\.[\w-]+\.[\w-]+$/.test(compact)) {
    throw new HyperSyncError(codes.invalidLicense, 'The license is not a signed token with three base64url parts.');
  }
  return licenseFromClaims(signedPayload(compact, keys), keys.vendor);
}

/**
 * Verifies a compact JWS (RFC 7515, RFC 8037) and returns its payload. It requires EdDSA, the license type, a published
 * key and no critical headers. It uses `node:crypto` directly, because loading a JOSE library would slow down startup.
 */
function signedPayload(compact: string, keys: LicenseKeySet): Uint8Array {
  const refuse = (what: string, cause?: unknown): never => {
    throw new HyperSyncError(
      codes.invalidLicense,
      `The license is invalid: ${what}.`,
      cause === undefined ? {} : { cause },
    );
  };
  const parts = compact.split('.').map((part) => Buffer.from(part, 'base64url'));
  const [header, payload, signature] = parts as [Buffer, Buffer, Buffer];
  // Decoders ignore the spare bits of base64, so require the one canonical encoding.
  if (parts.map((part) => part.toString('base64url')).join('.') !== compact) refuse('its base64url is not canonical');
  const { alg, typ, kid, crit } = readHeader(header);
  // Accept only EdDSA: `none`, and HMAC with the public key as the secret, are the classic forgeries (attack L02).
  if (alg !== 'EdDSA') refuse(`alg is ${JSON.stringify(alg ?? null)}`);
  if (typ !== LICENSE_TYPE) refuse(`typ is ${JSON.stringify(typ ?? null)}`);
  if (crit !== undefined) refuse('it has an unsupported critical header');
  const key = keys.keys.find((candidate) => candidate.kid === kid);
  if (key === undefined) {
    const message = `The license is invalid: its key ${JSON.stringify(kid ?? null)} is not a published license key.`;
    throw new HyperSyncError(codes.invalidLicense, message, { details: { reason: 'unknown-key' } });
  }
  const signed = toUtf8(compact.slice(0, compact.lastIndexOf('.')));
  let genuine: boolean;
  try {
    const jwk = { kty: key.kty, crv: key.crv, x: key.x };
    genuine = verify(null, signed, createPublicKey({ key: jwk, format: 'jwk' }), signature);
  } catch (cause) {
    return refuse(`the published key ${JSON.stringify(kid)} cannot be used`, cause);
  }
  return genuine ? payload : refuse('its signature does not verify');
}

function readHeader(bytes: Uint8Array): Readonly<Record<string, unknown>> {
  const limits = { maxBytes: LIMITS.licenseBytes, maxDepth: 4, source: 'the header of the license' };
  let value: unknown;
  try {
    value = parseJson(bytes, limits);
  } catch (cause) {
    throw new HyperSyncError(codes.invalidLicense, `The license is invalid: ${(cause as Error).message}`, {
      cause,
    });
  }
  return shape.isObject(value) ? value : {};
}

function licenseFromClaims(payload: Uint8Array, vendor: string): License {
  const parsed: unknown = parseJson(payload, { maxBytes: LIMITS.licenseBytes, maxDepth: 4, source: 'license' });
  const claims = shape.isObject(parsed) ? parsed : {};
  const text = (name: string): string => {
    const value = claims[name];
    if (typeof value !== 'string' || value === '' || value.length > 200) throw claimError(name);
    return value;
  };
  const whole = (name: string): number => {
    const value = claims[name];
    if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < 0) throw claimError(name);
    return value;
  };
  if (text('aud') !== LICENSE_AUDIENCE) throw claimError('aud');
  if (text('iss') !== vendor) throw claimError('iss');
  return {
    customer: text('sub'),
    ...(claims['name'] !== undefined && { name: text('name') }),
    serial: text('jti'),
    tier: text('tier'),
    nodes: whole('nodes'),
    issuedAt: whole('iat') * 1000,
    notBefore: whole('nbf') * 1000,
    expires: whole('exp') * 1000,
    graceDays: whole('grace'),
    sequence: whole('seq'),
    floor: whole('floor'),
    ...(typeof claims['trial'] === 'boolean' && { trial: claims['trial'] }),
  };
}

function claimError(name: string): HyperSyncError {
  return new HyperSyncError(codes.invalidLicense, `The license’s claim "${name}" is missing or invalid.`, {
    details: { claim: name },
  });
}

/** Encodes license terms as JWT claims. It is the inverse of `licenseFromClaims`. */
export function claimsOf(terms: License & { readonly vendor: string }): Uint8Array {
  const seconds = (ms: number): number => Math.floor(ms / 1000);
  return toUtf8(
    JSON.stringify({
      iss: terms.vendor,
      aud: LICENSE_AUDIENCE,
      sub: terms.customer,
      jti: terms.serial,
      iat: seconds(terms.issuedAt),
      nbf: seconds(terms.notBefore),
      exp: seconds(terms.expires),
      tier: terms.tier,
      nodes: terms.nodes,
      grace: terms.graceDays,
      seq: terms.sequence,
      floor: terms.floor,
      trial: terms.trial,
      name: terms.name,
    }),
  );
}
