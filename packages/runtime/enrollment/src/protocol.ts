/** @file The messages between hosts and the issuer. Both sides ignore unknown fields. */
import { createPublicKey, sign, verify } from 'node:crypto';
import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { decode, flag, list, nullable, record, text, textUpTo, type Shape } from '@hypersync/base/shape';
import { splitAddress } from '@hypersync/network';
import { API_PORT_OFFSET } from './ports.ts';

/** The client as which the issuer calls the members. */
export const ISSUER_NAME = 'issuer';

const matching =
  (pattern: RegExp): Shape<string> =>
  (value): value is string =>
    typeof value === 'string' && pattern.test(value);

/** A name must also do as a directory and as the instance of a unit. */
export const isName = matching(/^[a-z0-9][a-z0-9._-]{0,63}$/);
const isPublicKey = matching(/^[0-9a-f]{64}$/);
const isPem = textUpTo(LIMITS.keyFileBytes);

function isPeerAddress(value: unknown): value is string {
  const port = matching(/^[\w.:[\]-]{1,270}$/)(value) ? (splitAddress(value)?.port ?? 0) : 0;
  return port > 0 && port + API_PORT_OFFSET <= 65_535;
}

export interface Member {
  readonly id: string;
  readonly address: string;
  /** Its Ed25519 signing key, as hex. */
  readonly publicKey: string;
}

export const MEMBER = record<Member>({
  id: matching(/^[a-z0-9._-]{1,64}$/),
  address: matching(/^[\w.:[\]-]{0,270}$/),
  publicKey: matching(/^([0-9a-f]{64})?$/),
});

export interface Ticket {
  readonly id: string;
  readonly secret: string;
}

export const TICKET = record<Ticket>({ id: text, secret: text });

export interface EnrollRequest {
  readonly invitation: Ticket;
  readonly name: string;
  readonly address: string;
}

export const ENROLL_REQUEST = record<EnrollRequest>({ invitation: TICKET, name: isName, address: isPeerAddress });

export interface PlaceRequest {
  /** The public key to certify, as PEM. */
  readonly tlsKey: string;
}

export const PLACE_REQUEST = record<PlaceRequest>({ tlsKey: isPem });

/** What a host needs to start its node. */
export interface Place {
  readonly mechanism: string;
  /** They include the host. */
  readonly members: readonly Member[];
  /** False for a founder. */
  readonly joins: boolean;
  /** Whether the cluster adds the host only with a key for audit checkpoints. */
  readonly needsAuditKey: boolean;
  readonly certificate: string;
  readonly authorities: string;
}

export interface PlaceAnswer {
  /** Null while the host must wait. */
  readonly place: Place | null;
  /** Whether it waits for further founders, which can take days, and not for another host's turn. */
  readonly isFounding: boolean;
  readonly message: string;
}

export const PLACE_ANSWER = record<PlaceAnswer>({
  place: nullable(
    record<Place>({
      mechanism: matching(/^[a-z0-9][a-z0-9-]{0,63}$/),
      members: list(MEMBER),
      joins: flag,
      needsAuditKey: flag,
      certificate: isPem,
      authorities: isPem,
    }),
  ),
  isFounding: flag,
  message: text,
});

export interface Standing {
  readonly isMember: boolean;
  readonly message: string;
}

export const STANDING = record<Standing>({ isMember: flag, message: text });

export interface RenewRequest extends PlaceRequest {
  /** The member's present certificate and CA file. Each is empty if it is missing. */
  readonly certificate: string;
  readonly authorities: string;
  /** Whether the operator asks for a certificate that is not due yet. */
  readonly isForced: boolean;
}

export const RENEW_REQUEST = record<RenewRequest>({
  tlsKey: isPem,
  certificate: isPem,
  authorities: isPem,
  isForced: flag,
});

export interface RenewAnswer {
  readonly authorities: string;
  /** Null if the present one stays. */
  readonly certificate: string | null;
  /** The members that must trust a new CA before anyone gets a certificate from it. */
  readonly waitsFor: readonly string[];
  /** The member's peer address, as the cluster knows it now; empty if it does not. */
  readonly address: string;
}

export const RENEW_ANSWER = record<RenewAnswer>({
  authorities: isPem,
  certificate: nullable(isPem),
  waitsFor: list(text),
  address: text,
});

export const ANYTHING = record<object>({});

interface Envelope {
  /** The request as JSON, so that the signature covers exactly what was sent. */
  readonly content: string;
  readonly publicKey: string;
  readonly signature: string;
}

const ENVELOPE = record<Envelope>({
  content: textUpTo(LIMITS.enrollmentMessageBytes),
  publicKey: isPublicKey,
  signature: text,
});

/** The key also signs votes, so the text starts with a context that no mechanism uses. */
const signedBytes = (path: string, content: string): Buffer => Buffer.from(`hypersync enrollment\n${path}\n${content}`);

export function seal(path: string, request: object, signingKey: string): Envelope {
  const content = JSON.stringify(request);
  const { x = '' } = createPublicKey(signingKey).export({ format: 'jwk' });
  const signature = sign(null, signedBytes(path, content), signingKey).toString('base64');
  return { content, publicKey: Buffer.from(x, 'base64url').toString('hex'), signature };
}

/**
 * Returns a signed request and the key that has signed it.
 * @throws HS-2905 if it is malformed or the signature is wrong.
 */
export function unseal<T>(path: string, body: unknown, shape: Shape<T>): { request: T; publicKey: string } {
  const request = ENVELOPE(body) && isSigned(path, body) ? decode(Buffer.from(body.content), shape) : null;
  if (request === null) throw malformed();
  return { request, publicKey: (body as Envelope).publicKey };
}

function isSigned(path: string, { content, publicKey, signature }: Envelope): boolean {
  const x = Buffer.from(publicKey, 'hex').toString('base64url');
  const key = createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'Ed25519', x } });
  return verify(null, signedBytes(path, content), key, Buffer.from(signature, 'base64'));
}

export function malformed(): HyperSyncError {
  return new HyperSyncError(codes.enrollmentRefused, 'The request is malformed or not signed correctly.', {
    hint: 'Use the hypersync or hyper-install command.',
  });
}
