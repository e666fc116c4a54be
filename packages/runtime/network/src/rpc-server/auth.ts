import { hash, timingSafeEqual } from 'node:crypto';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { codes, HyperSyncError } from '@hypersync/base';
import type { CertificateCheck } from '../tls/certificate-check.ts';
import { presentedOn } from '../tls/presented.ts';
import type { ClientIdentity, Role } from '@hypersync/access';
import { identifyMember, type Roster } from '../tls/member-identity.ts';
import { describeUnverified } from '../tls/refused-certificate.ts';

/**
 * Access list entry: grants a role to a bearer token, or overrides the role in a certificate. Only the digest of a
 * token is stored, on disk and in memory.
 */
export interface ClientToken {
  /** Client name. It appears in logs and scopes Idempotency-Key values, so it must be the same on every node. */
  readonly name: string;
  /** `none` revokes the token or certificate. */
  readonly role: Role | 'none';
  /**
   * SHA-256 of the token, or of the certificate's public key (SPKI, DER), as 64 hex digits. A token has at least 128
   * random bits, so an unsalted digest is sufficient.
   */
  readonly sha256: string;
}

/**
 * Authenticates clients by bearer token, or else by certificate. On a plaintext (loopback) listener without a token
 * list, every caller is an admin.
 */
export class ClientAuthenticator {
  /** May be replaced at any time. An empty list, unlike null, means that every token has been revoked. */
  tokens: readonly ClientToken[] | null;
  readonly #roster: (() => Roster) | undefined;
  readonly #check: CertificateCheck | undefined;

  constructor(tokens: readonly ClientToken[] | null, roster?: () => Roster, check?: CertificateCheck) {
    this.#check = check;
    this.tokens = tokens;
    this.#roster = roster;
  }

  /**
   * @param authorization Value of the authorization header; empty if absent.
   * @throws HS-2210 if the client cannot be authenticated.
   */
  identify(authorization: string, socket: Socket): ClientIdentity {
    if (authorization !== '') {
      const holder = holderOf(authorization.replace(/^Bearer /i, ''), this.tokens ?? []);
      if (holder === null) throw new HyperSyncError(codes.clientUnauthenticated, 'The token is unknown or revoked.');
      return holder;
    }
    if (!(socket instanceof TLSSocket)) {
      if (this.tokens === null) return { name: 'this machine', role: 'admin' };
      throw new HyperSyncError(codes.clientUnauthenticated, 'A token is required.');
    }
    const { client, refusal } = judgeCertificate(socket, this.tokens ?? [], this.#roster, this.#check);
    if (client !== null) return client;
    throw new HyperSyncError(codes.clientUnauthenticated, refusal ?? 'A token or a client certificate is required.');
  }

  /** Returns the name of the client that a connection identifies without a token, or null. */
  nameOf(socket: Socket): string | null {
    try {
      // A client whose certificate has no role may still send a token, so this is not a refusal.
      if (socket instanceof TLSSocket && certifiedClient(socket, this.tokens ?? [], this.#roster) === null) return null;
      return this.identify('', socket).name;
    } catch {
      // The connection stays anonymous. Its first call repeats the check, and reports the error.
      return null;
    }
  }

  /** Whether a connected client would still authenticate with the same name and role. */
  isStillValid({ name, role }: ClientIdentity, authorization: string, socket: Socket): boolean {
    try {
      const now = this.identify(authorization, socket);
      return now.name === name && now.role === role;
    } catch {
      // A check that cannot be completed counts as failed, and the client is disconnected.
      return false;
    }
  }
}

/** Returns the client that a token belongs to, or null. Takes the same time whichever entry matches, or none. */
export function holderOf(token: string, tokens: readonly ClientToken[]): ClientIdentity | null {
  const given = hash('sha256', token, 'buffer');
  let found: ClientToken | null = null;
  for (const known of tokens) if (timingSafeEqual(Buffer.from(known.sha256, 'hex'), given)) found = known;
  return found === null ? null : identityOf(found);
}

/**
 * Returns the client that a connection's certificate identifies, or null. A client certificate has the role it names,
 * and a member certificate is an admin. An entry in `tokens` overrides either. Any other certificate has no role,
 * because a company's CA signs for many parties.
 * @param roster Returns the current members. Without it, only a URI identifies a member.
 */
export function certifiedClient(
  socket: TLSSocket,
  tokens: readonly ClientToken[],
  roster?: () => Roster,
): ClientIdentity | null {
  return judgeCertificate(socket, tokens, roster).client;
}

/**
 * Like {@link certifiedClient}, but also asks the node's check, and says why a certificate is refused. Both results are
 * null if the connection has no certificate.
 */
export function judgeCertificate(
  socket: TLSSocket,
  tokens: readonly ClientToken[],
  roster?: () => Roster,
  check?: CertificateCheck,
): { readonly client: ClientIdentity | null; readonly refusal: string | null } {
  const certificate = presentedOn(socket);
  if (certificate === null) return { client: null, refusal: null };
  const refuse = (refusal: string): ReturnType<typeof judgeCertificate> => {
    check?.noteRefusal(certificate, refusal, socket);
    return { client: null, refusal };
  };
  if (!socket.authorized) return refuse(describeUnverified(socket, certificate));

  const listed = tokens.findLast(({ sha256 }) => sha256 === certificate.key || sha256 === certificate.fingerprint);
  if (listed?.role === 'none') return refuse('The client certificate was revoked.');
  let { node } = certificate;
  if ((node ?? listed ?? certificate.client) === null && roster !== undefined)
    node = identifyMember(certificate.names, roster(), socket.getCertificate() ?? {}).id;
  const named: ClientIdentity | null = node === null ? certificate.client : { name: node, role: 'admin' };
  const client = listed === undefined ? named : identityOf(listed);
  if (client === null) return refuse('The client certificate has no role.');
  const objection = check?.admitClient(socket, certificate, node) ?? null;
  return objection === null ? { client, refusal: null } : refuse(`The client certificate ${objection.reason}.`);
}

function identityOf({ name, role }: ClientToken): ClientIdentity | null {
  return role === 'none' ? null : { name, role };
}
