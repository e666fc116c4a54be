/** @file The text of an invitation: `hsi1.<JSON in base64url>.<checksum>`. */
import { hash, X509Certificate } from 'node:crypto';
import { HyperSyncError } from '../error.ts';
import { codes } from '../errors/codes.ts';
import { decode, record, text } from '../shape.ts';

export interface Invitation {
  /** The `host:port` of the issuer. */
  readonly issuer: string;
  /** The {@link authorityHash} of the cluster's CA. */
  readonly authority: string;
  readonly id: string;
  readonly secret: string;
}

const INVITATION = record<Invitation>({ issuer: text, authority: text, id: text, secret: text });

const checksumOf = (payload: string): string => hash('sha256', payload).slice(0, 8);

export function formatInvitation({ issuer, authority, id, secret }: Invitation): string {
  const payload = Buffer.from(JSON.stringify({ issuer, authority, id, secret })).toString('base64url');
  return `hsi1.${payload}.${checksumOf(payload)}`;
}

/**
 * Finds an invitation in a text, which a mail client or a terminal may have wrapped or quoted.
 * @throws HS-2900 if there is none, or it is incomplete.
 */
export function parseInvitation(content: string, source: string): Invitation {
  const unwrapped = content.replaceAll(/=\n|[\s>\u200B\u00AD]/g, '');
  const [, payload, checksum] = /hsi1\.([\w-]+)\.([0-9a-f]{8})/.exec(unwrapped) ?? [];
  const isIntact = payload !== undefined && checksumOf(payload) === checksum;
  const invitation = isIntact ? decode(Buffer.from(payload, 'base64url'), INVITATION) : null;
  if (invitation !== null) return invitation;
  const problem = unwrapped.includes('hsi1.') ? 'an invitation that is cut off or altered' : 'no invitation';
  throw new HyperSyncError(codes.invalidInvitation, `${source} contains ${problem}.`);
}

/** Returns `sha256:` and the digest of a certificate's public key (SPKI, DER). */
export function authorityHash(certificate: string): string {
  return `sha256:${hash('sha256', new X509Certificate(certificate).publicKey.export({ type: 'spki', format: 'der' }))}`;
}
