import { createHash, timingSafeEqual, X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { codes, HyperSyncError, sha256Hex } from '@hypersync/base';
import { ROLES, clientOf, nodeOf, type ClientIdentity, type Role } from '../tls/identity.ts';

/**
 * What a bearer token opens, or a certificate in place of the role that it names itself. The token is kept nowhere: files and
 * memory hold its digest.
 */
export interface ClientToken {
  /** Told in logs, and part of what makes an Idempotency-Key unique: the same on every node. */
  readonly name: string;
  /** `none`: taken back. */
  readonly role: Role | 'none';
  /** Of the token, or of a certificate's public key (SPKI, DER), 64 hex digits. A token is at least 128 bits of chance, so a plain digest is enough. */
  readonly sha256: string;
}

/**
 * Says who a client is: by its token, else by its certificate. On a plain listener without a list of tokens whoever reaches it, from this
 * machine, is its administrator.
 */
export class ClientAccess {
  /** May be replaced at any time. An empty list is one whose last token was taken back. */
  tokens: readonly ClientToken[] | null;

  constructor(tokens: readonly ClientToken[] | null) {
    this.tokens = tokens;
  }

  /** `authorization` is the header's text, empty without one. Throws HS-2210. */
  identify(authorization: string, socket: Socket): ClientIdentity {
    if (authorization !== '') {
      const holder = holderOf(authorization.replace(/^Bearer /i, ''), this.tokens ?? []);
      if (holder === null) throw new HyperSyncError(codes.clientUnauthenticated, 'the token is not known');
      return holder;
    }
    if (!(socket instanceof TLSSocket)) {
      if (this.tokens === null) return { name: 'this machine', role: 'admin' };
      throw new HyperSyncError(codes.clientUnauthenticated, 'a token is needed');
    }
    const identity = certifiedClient(socket, this.tokens ?? []);
    if (identity === null)
      throw new HyperSyncError(codes.clientUnauthenticated, 'a token or the certificate of a client is needed');
    return identity;
  }

  /** Whether a client that was let in would be let in again, as the same. */
  stillKnows({ name, role }: ClientIdentity, authorization: string, socket: Socket): boolean {
    try {
      const now = this.identify(authorization, socket);
      return now.name === name && now.role === role;
    } catch {
      return false;
    }
  }
}

/** Whom a token lets in; null: nobody. Takes as long whichever token it is, and whether it is one. */
export function holderOf(token: string, tokens: readonly ClientToken[]): ClientIdentity | null {
  const given = createHash('sha256').update(token).digest();
  let found: ClientToken | null = null;
  for (const known of tokens) if (timingSafeEqual(Buffer.from(known.sha256, 'hex'), given)) found = known;
  return found === null ? null : identityOf(found);
}

/**
 * Whom the certificate of a connection names: a client with its role, or a member, which may do everything; who is in the list is what the
 * list says. Null: nobody.
 */
export function certifiedClient(socket: TLSSocket, tokens: readonly ClientToken[]): ClientIdentity | null {
  if (!socket.authorized) return null;
  const { digests, names } = shownOn(socket);
  const listed = tokens.findLast(({ sha256 }) => digests.includes(sha256));
  if (listed !== undefined) return identityOf(listed);
  const node = nodeOf(names);
  return node === null ? clientOf(names) : { name: node, role: 'admin' };
}

interface Shown {
  readonly digests: readonly string[];
  readonly names: string | undefined;
}

/** In TLS 1.3 a connection keeps its certificate, and reading it costs more than a request. */
const shown = new WeakMap<TLSSocket, Shown>();

/**
 * The key is what counts: whoever has a certificate can give it another signature that is as good, and so another fingerprint. That is
 * still looked for, or lines that were written with it would let everybody in again.
 */
function shownOn(socket: TLSSocket): Shown {
  if (!shown.has(socket)) {
    const { raw, subjectaltname: names } = socket.getPeerCertificate();
    const key = new X509Certificate(raw).publicKey.export({ type: 'spki', format: 'der' });
    shown.set(socket, { digests: [sha256Hex(key), sha256Hex(raw)], names });
  }
  return shown.get(socket)!;
}

function identityOf({ name, role }: ClientToken): ClientIdentity | null {
  return role === 'none' ? null : { name, role };
}

/** Throws HS-2211. */
export function demandRole({ name, role }: ClientIdentity, needed: Role): void {
  if (ROLES.indexOf(role) >= ROLES.indexOf(needed)) return;
  throw new HyperSyncError(codes.clientForbidden, `${name} has the role ${role}; this needs ${needed}.`);
}
