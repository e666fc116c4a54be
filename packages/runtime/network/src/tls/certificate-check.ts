/** @file The one rule by which all listeners of a node accept a certificate that has passed the TLS handshake. */
import { X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { systemClock, type Clock } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { certificatesIn, chainOf, isIssuedBy } from './chain.ts';
import type { Credentials } from './credentials.ts';
import { keyDigestOf, type Presented } from './presented.ts';

/** What a cluster has decided about keys, each of which is named by its digest. */
export interface ClusterKeys {
  readonly revoked: ReadonlySet<string>;
  /** The present members, each with its TLS keys as far as they are recorded. */
  readonly members: ReadonlyMap<NodeId, readonly string[]>;
  readonly hasBeenMember: (id: NodeId) => boolean;
  /** Whether a present member has had this signing key, and has another one now. */
  readonly isReplaced?: (id: NodeId, signingKey: string) => boolean;
}

/** Why a certificate is not accepted. */
export interface Objection {
  /** The holder of an `outdated` certificate may have a newer one, and should connect again. */
  readonly kind: 'revoked' | 'outdated';
  /** Completes the sentence "The certificate …". */
  readonly reason: string;
}

/** A client's certificate, and when it was first and last presented, in ms since the Unix epoch. */
interface Sighting {
  readonly certificate: Presented;
  readonly since: number;
  readonly at: number;
}

interface CheckOptions {
  /** Whether a node certificate may have been issued before its host became a member. */
  readonly isFromIssuer?: (certificate: X509Certificate) => boolean;
  /** Whether the holder makes a new certificate for each use, so that the expiry needs no warning. */
  readonly isDisposable?: (certificate: Presented) => boolean;
  /** Called with a sentence whenever a client's certificate is refused. */
  readonly onRefused?: (certificate: Presented, why: string, socket: Socket) => void;
  readonly clock?: Clock;
}

/** The path from a certificate through the CA file. */
interface TrustPath {
  /** Whether a CA that was removed from the file has issued it. */
  readonly isRetired: boolean;
  /** The keys of its CAs in the file. */
  readonly authorities: readonly string[];
  /** When its first certificate expires. */
  readonly expires: number;
}

const SWEEP_MS = 1000;
const MAX_SIGHTINGS = 256;
/** The longest time from the start of a connection to its first request. */
const FIRST_REQUEST_MS = 120_000;

const refusalListeners = new WeakMap<Socket, Set<(objection: Objection) => void>>();

/**
 * Calls `listener` if the certificate of a connected client is no longer accepted. Returns a function that
 * unsubscribes.
 */
export function onCertificateRefused(socket: Socket, listener: (objection: Objection) => void): () => void {
  const listeners = refusalListeners.get(socket) ?? new Set();
  refusalListeners.set(socket, listeners.add(listener));
  return () => void listeners.delete(listener);
}

/**
 * Judges certificates by the CA file, the access list, the cluster's record and the time. It judges open connections
 * again when any of these changes.
 */
export class CertificateCheck {
  readonly #options: CheckOptions;
  readonly #clock: Clock;
  #authorities: readonly X509Certificate[] = [];
  /** The CAs that have last left the file, and when. */
  #removed = { authorities: [] as readonly X509Certificate[], at: Number.NEGATIVE_INFINITY };
  #ownKey: string | null = null;
  #denied: ReadonlySet<string> = new Set();
  #cluster: ClusterKeys | null = null;
  #paths = new WeakMap<X509Certificate, TrustPath>();
  /** The open connections of accepted clients. */
  readonly #accepted = new Map<Socket, { readonly certificate: Presented; readonly node: NodeId | null }>();
  /** By fingerprint, with the latest one last. */
  readonly #sightings = new Map<string, Sighting>();
  readonly #listeners = new Set<() => void>();
  #timer: NodeJS.Timeout | undefined;

  constructor(options: CheckOptions = {}) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
  }

  /** Takes the node's credentials, which must be valid. */
  setCredentials({ ca, certificate }: Credentials): void {
    const next = certificatesIn(ca);
    const removed = this.#authorities.filter((one) => !next.some(({ raw }) => raw.equals(one.raw)));
    if (removed.length > 0) this.#removed = { authorities: removed, at: performance.now() };
    this.#authorities = next;
    this.#ownKey = keyDigestOf(new X509Certificate(certificate));
    this.#paths = new WeakMap();
    this.#changed();
  }

  /** Takes the access list, in which the last entry for a digest decides. */
  setTokens(tokens: readonly { readonly sha256: string; readonly role: string }[]): void {
    const roles = new Map(tokens.map(({ sha256, role }) => [sha256, role]));
    this.#denied = new Set(roles.keys().filter((digest) => roles.get(digest) === 'none'));
    this.#changed();
  }

  setCluster(cluster: ClusterKeys): void {
    this.#cluster = cluster;
    this.#changed();
  }

  /**
   * Calls `listener` after the credentials, the access list or the cluster's keys change. Returns a function that
   * unsubscribes.
   */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  readonly isRevoked = (digest: string): boolean =>
    this.#denied.has(digest) || this.#cluster?.revoked.has(digest) === true;

  /** Returns an objection if the certificate's own key is revoked. */
  revocationOf({ key, fingerprint, node, signingKey }: Presented, isRevoked = this.isRevoked): Objection | null {
    const isOfOtherNode = node !== null && signingKey !== null && key !== this.#ownKey;
    if (isOfOtherNode && this.#cluster?.isReplaced?.(node, signingKey) === true)
      return { kind: 'revoked', reason: 'is that of a node that was replaced' };
    return isRevoked(key) || isRevoked(fingerprint) ? { kind: 'revoked', reason: 'was revoked' } : null;
  }

  /**
   * Returns why no listener accepts a certificate, or null. An unknown key is accepted, because it may belong to a
   * member's replacement.
   */
  objectionTo(certificate: Presented, isRevoked = this.isRevoked): Objection | null {
    const revocation = this.revocationOf(certificate, isRevoked);
    if (revocation !== null) return revocation;
    const path = this.#pathOf(certificate);
    if (!this.#hasTrustedCa(certificate, isRevoked))
      return { kind: 'outdated', reason: 'is from a CA that this cluster no longer trusts' };
    if (this.#clock.now() <= path.expires) return null;
    return { kind: 'outdated', reason: `expired on ${new Date(path.expires).toISOString()}` };
  }

  /**
   * Judges a client's connection. If there is no objection, it is watched: see {@link onCertificateRefused}.
   * @param node The node that the certificate names.
   */
  admitClient(socket: Socket, certificate: Presented, node: NodeId | null): Objection | null {
    if (this.#accepted.has(socket)) return null;
    const objection = this.#objectionToClient(certificate, node);
    if (objection !== null || socket.destroyed) return objection;
    this.#accepted.set(socket, { certificate, node });
    if (node === null) this.#noteSighting(certificate);
    socket.once('close', () => this.#forget(socket));
    this.#timer ??= setInterval(() => this.#sweep(), SWEEP_MS).unref();
    return null;
  }

  /** Reports a client's certificate that a listener has refused, for whatever reason. */
  noteRefusal(certificate: Presented, why: string, socket: Socket): void {
    this.#options.onRefused?.(certificate, why, socket);
    const { client, leaf } = certificate;
    const hasExpired = client !== null && leaf.validToDate.getTime() < this.#clock.now();
    // Only a certificate from a trusted CA is recorded, because anyone can make up an expired certificate.
    if (hasExpired && this.#pathOf(certificate).authorities.length > 0) this.#noteSighting(certificate);
  }

  /** The latest certificates of clients that are accepted, or would be if they had not expired. */
  get sightings(): readonly (Sighting & { readonly isOpen: boolean })[] {
    const open = new Set(this.#accepted.values().map(({ certificate }) => certificate.fingerprint));
    return [...this.#sightings.values()]
      .filter(({ certificate }) => this.revocationOf(certificate) === null && this.#hasTrustedCa(certificate))
      .map((sighting) => ({ ...sighting, isOpen: open.has(sighting.certificate.fingerprint) }));
  }

  #noteSighting(certificate: Presented): void {
    if (this.#options.isDisposable?.(certificate) === true) return;
    const { fingerprint } = certificate;
    const at = this.#clock.now();
    const since = this.#sightings.get(fingerprint)?.since ?? at;
    this.#sightings.delete(fingerprint);
    this.#sightings.set(fingerprint, { certificate, since, at });
    if (this.#sightings.size > MAX_SIGHTINGS) this.#sightings.delete(this.#sightings.keys().next().value!);
  }

  #hasTrustedCa(certificate: Presented, isRevoked = this.isRevoked): boolean {
    const path = this.#pathOf(certificate);
    return !this.#mayHaveLostItsCa(certificate, path) && !path.authorities.some(isRevoked);
  }

  #objectionToClient(certificate: Presented, node: NodeId | null): Objection | null {
    // Commands on a host that is joining or was removed must still reach its node.
    if (certificate.key === this.#ownKey) return this.objectionTo(certificate, (digest) => this.#denied.has(digest));
    const objection = this.objectionTo(certificate);
    if (objection?.kind === 'revoked' || node === null || this.#mayActAs(node, certificate)) return objection;
    return { kind: 'revoked', reason: 'is that of a node that is not a member' };
  }

  #mayActAs(node: NodeId, { leaf, key }: Presented): boolean {
    if (this.#cluster === null) return true;
    const keys = this.#cluster.members.get(node);
    if (this.#options.isFromIssuer?.(leaf) !== true) return keys !== undefined || !this.#cluster.hasBeenMember(node);
    return keys !== undefined && (keys.length === 0 || keys.includes(key));
  }

  /**
   * Whether a certificate may depend on a CA that has been removed. Node.js does not show a server the intermediate CAs
   * that a client has sent. If the CA file lacks a certificate's issuer, only the handshake has verified the chain, so
   * the handshake must have begun after the last removal of a CA.
   */
  #mayHaveLostItsCa({ at }: Presented, { authorities, isRetired }: TrustPath): boolean {
    const certainFrom = this.#removed.at + FIRST_REQUEST_MS;
    if (authorities.length > 0 || at >= certainFrom) return false;
    return isRetired || at < this.#removed.at || performance.now() >= certainFrom;
  }

  #pathOf({ leaf }: Presented): TrustPath {
    const now = this.#clock.now();
    const known = this.#paths.get(leaf);
    // The file may list a renewed CA beside the one that has now expired.
    if (known !== undefined && (now <= known.expires || now > leaf.validToDate.getTime())) return known;
    const chain = chainOf(leaf, this.#authorities, now);
    // An intermediate CA that has left the file still counts if its root has stayed.
    const isGone = (one: X509Certificate): boolean => chainOf(one, this.#authorities, now).length === 1;
    const path = {
      isRetired: this.#removed.authorities.some((one) => isIssuedBy(leaf, one) && isGone(one)),
      authorities: chain.slice(1).map(keyDigestOf),
      expires: Math.min(...chain.map(({ validToDate }) => validToDate.getTime())),
    };
    this.#paths.set(leaf, path);
    return path;
  }

  #changed(): void {
    this.#sweep();
    for (const listener of this.#listeners) listener();
  }

  #sweep(): void {
    for (const [socket, { certificate, node }] of this.#accepted) {
      const objection = this.#objectionToClient(certificate, node);
      if (objection === null) continue;
      this.#forget(socket);
      for (const listener of refusalListeners.get(socket) ?? []) listener(objection);
    }
  }

  #forget(socket: Socket): void {
    this.#accepted.delete(socket);
    if (this.#accepted.size > 0) return;
    clearInterval(this.#timer);
    this.#timer = undefined;
  }
}
