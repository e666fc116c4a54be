import { hash, timingSafeEqual, X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { TLSSocket, type PeerCertificate } from 'node:tls';
import { codes, HyperSyncError, sha256Hex } from '@hypersync/base';
import { clientOf, nodeOf } from '../tls/identity.ts';
import type { ClientIdentity, Role } from '@hypersync/access';
import { identifyMember, type CertificateNames, type Roster } from '../tls/member-identity.ts';
import { describeRefusedCertificate } from '../tls/refused-certificate.ts';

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

  constructor(tokens: readonly ClientToken[] | null, roster?: () => Roster) {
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
    const identity = certifiedClient(socket, this.tokens ?? [], this.#roster);
    if (identity === null)
      throw new HyperSyncError(
        codes.clientUnauthenticated,
        describeRefusedCertificate(socket) ?? 'A token or a client certificate is required.',
      );
    return identity;
  }

  /** Returns the name of the client that a connection identifies without a token, or null. */
  nameOf(socket: Socket): string | null {
    try {
      return this.identify('', socket).name;
    } catch {
      return null;
    }
  }

  /** Whether a connected client would still authenticate with the same name and role. */
  isStillValid({ name, role }: ClientIdentity, authorization: string, socket: Socket): boolean {
    try {
      const now = this.identify(authorization, socket);
      return now.name === name && now.role === role;
    } catch {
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
  if (!socket.authorized) return null;
  const { digests, names, identity } = certificateOf(socket);
  const listed = tokens.findLast(({ sha256 }) => digests.includes(sha256));
  if (listed !== undefined) return identityOf(listed);
  if (identity !== null || roster === undefined) return identity;
  const { id } = identifyMember(names, roster(), socket.getCertificate() as PeerCertificate);
  return id === null ? null : { name: id, role: 'admin' };
}

interface PeerCertificateInfo {
  readonly digests: readonly string[];
  readonly names: CertificateNames;
  /** The member or client that its URI names. */
  readonly identity: ClientIdentity | null;
}

/** Cached per socket: a TLS 1.3 connection keeps its certificate, and parsing it costs more than a request. */
const certificateCache = new WeakMap<TLSSocket, PeerCertificateInfo>();

/**
 * Returns the digests and alternative names of the peer's certificate. Entries should use the public key's digest,
 * because signatures are malleable and the holder can change the certificate's fingerprint. The fingerprint is matched
 * too, so that existing revocations that use it stay effective.
 */
function certificateOf(socket: TLSSocket): PeerCertificateInfo {
  const cached = certificateCache.get(socket);
  if (cached !== undefined) return cached;
  const names = socket.getPeerCertificate();
  const { raw, subjectaltname } = names;
  const key = new X509Certificate(raw).publicKey.export({ type: 'spki', format: 'der' });
  const node = nodeOf(subjectaltname);
  const identity: ClientIdentity | null = node === null ? clientOf(subjectaltname) : { name: node, role: 'admin' };
  const certificate = { digests: [sha256Hex(key), sha256Hex(raw)], names, identity };
  certificateCache.set(socket, certificate);
  return certificate;
}

function identityOf({ name, role }: ClientToken): ClientIdentity | null {
  return role === 'none' ? null : { name, role };
}
