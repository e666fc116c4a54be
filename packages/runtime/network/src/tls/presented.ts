/** @file The certificate that the other end of a connection has presented. */
import { X509Certificate } from 'node:crypto';
import type { PeerCertificate, TLSSocket } from 'node:tls';
import { sha256Hex } from '@hypersync/base';
import { clientOf, dnsNamesOf, nodeOf } from './identity.ts';
import type { ClientIdentity } from '@hypersync/access';
import type { CertificateNames } from './member-identity.ts';

/** A parsed certificate, with the identity that it claims. */
export interface Presented {
  readonly leaf: X509Certificate;
  /** When it was first read on this connection, by `performance.now()`. */
  readonly at: number;
  /** The digest of its public key. */
  readonly key: string;
  /**
   * The digest of the whole certificate, for older access lists. Signatures are malleable, so the holder can change it.
   */
  readonly fingerprint: string;
  readonly names: CertificateNames;
  /** The node or the client that its URI names. */
  readonly node: string | null;
  readonly client: ClientIdentity | null;
  /** The Ed25519 key of the node, if the subject names it. */
  readonly signingKey: string | null;
  /** A name for its holder that is safe to print. */
  readonly holder: string;
}

const MAX_SHARED = 256;

/** Caches parsed certificates by connection and by fingerprint, because parsing costs more than a request. */
const bySocket = new WeakMap<TLSSocket, Presented | null>();
const shared = new Map<string, Presented>();

/** Returns the SHA-256 of a certificate's public key (SPKI, DER), as hex. */
export const keyDigestOf = ({ publicKey }: X509Certificate): string =>
  sha256Hex(publicKey.export({ type: 'spki', format: 'der' }));

/** Returns a connection's certificate, or null. */
export function presentedOn(socket: TLSSocket): Presented | null {
  const known = bySocket.get(socket);
  if (known !== undefined) return known;
  const shown = socket.getPeerCertificate() as PeerCertificate | null;
  const presented = shown?.raw === undefined ? null : parsePresented(shown, socket.authorized);
  bySocket.set(socket, presented);
  return presented;
}

/**
 * Parses a certificate from a handshake.
 * @param isVerified Whether the handshake has accepted it. Only such certificates are cached.
 */
export function parsePresented(shown: PeerCertificate, isVerified = true): Presented {
  const at = performance.now();
  const known = shared.get(shown.fingerprint256);
  if (known !== undefined) return { ...known, at };

  const { raw, subjectaltname, ext_key_usage: purposes } = shown;
  const leaf = new X509Certificate(raw);
  const node = nodeOf(subjectaltname);
  const client = clientOf(subjectaltname);
  const name = node ?? client?.name ?? shown.subject?.CN ?? dnsNamesOf(subjectaltname)[0] ?? 'unnamed';
  const presented = {
    leaf,
    at,
    key: keyDigestOf(leaf),
    fingerprint: sha256Hex(raw),
    names: { ...(subjectaltname && { subjectaltname }), ...(purposes && { ext_key_usage: purposes }) },
    node,
    client,
    signingKey: /^serialNumber=([0-9a-f]{64})$/m.exec(leaf.subject)?.[1] ?? null,
    holder: String(name)
      .slice(0, 64)
      .replaceAll(/[^\w.@ -]/g, '?'),
  };
  if (shared.size >= MAX_SHARED) shared.clear();
  if (isVerified) shared.set(shown.fingerprint256, presented);
  return presented;
}
