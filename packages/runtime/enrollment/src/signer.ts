/** @file Signs with an issuer's CA, and records each key that it has certified. */
import { createPublicKey, X509Certificate, type KeyObject } from 'node:crypto';
import type { ClientIdentity } from '@hypersync/access';
import type { Clock, Random } from '@hypersync/base';
import { ISSUER_URI, requireUnexpired } from '@hypersync/base/enrollment';
import type { KeyRecord } from '@hypersync/base/key-records';
import { splitAddress, type Credentials, type KeyPair } from '@hypersync/network';
import {
  BACKDATING_MS,
  clientSubject,
  newTlsKeys,
  nodeSubject,
  openAuthority,
  pemOf,
  signLeaf,
  type Authority,
  type Subject,
} from '@hypersync/network/issuing';
import { caChangeOf, mayUseNewCa } from './ca-change.ts';
import type { IssuerFolder } from './folder.ts';
import { authorityId, digestOf, recordKey } from './issued.ts';
import { ISSUER_NAME, malformed, type Member } from './protocol.ts';

type Holder = Omit<KeyRecord, 'sha256' | 'authority' | 'issued' | 'expires'>;

/** Returns the DNS names and IP addresses in a member's certificate. */
export function hostsOf({ address }: Member): readonly string[] {
  const host = splitAddress(address)?.host;
  return [...new Set([...(host === undefined ? [] : [host]), 'localhost', '127.0.0.1', '::1'])];
}

/**
 * Signs the certificates of members, clients and the issuer itself, with the CA that the phase of a CA change calls
 * for.
 */
export class Signer {
  /** The newest CA. */
  readonly authority: Authority;
  readonly #folder: IssuerFolder;
  readonly #clock: Clock;
  readonly #random: Random;

  /** @throws HS-2202 if the CA is unusable. */
  constructor(folder: IssuerFolder, clock: Clock, random: Random) {
    this.#folder = folder;
    this.#clock = clock;
    this.#random = random;
    requireUnexpired(new X509Certificate(folder.readAuthority().certificate), clock.now());
    this.authority = this.#open(folder.readAuthority(), 'ca');
  }

  get certificate(): X509Certificate {
    return this.authority.certificate!;
  }

  /** The CA that is being replaced; null if there is none, or its key is lost, or it has expired. */
  get previous(): Authority | null {
    const pair = this.#folder.readPreviousAuthority();
    const isUsable = pair !== null && new X509Certificate(pair.certificate).validToDate.getTime() > this.#clock.now();
    return isUsable ? this.#open(pair, 'previous-ca') : null;
  }

  /** Returns the CA that all counterparts of a client or member trust; null if the issuer cannot sign with it. */
  trustedFor(holder: 'client' | 'member'): Authority | null {
    return mayUseNewCa(caChangeOf(this.#folder).phase, holder) ? this.authority : this.previous;
  }

  /**
   * Certifies a member's public key, which is PEM.
   * @throws HS-2905 if that is not a key.
   */
  signMember(member: Member, tlsKey: string, lifetimeMs: number, authority = this.#bestFor('member')): string {
    const subject = nodeSubject(member.id, hostsOf(member));
    const certificate = this.#sign(authority, subject, readPublicKey(tlsKey), lifetimeMs);
    this.#record({ name: member.id, role: 'member', signingKey: member.publicKey }, certificate, authority);
    return certificate;
  }

  issueClient(client: ClientIdentity & Pick<KeyRecord, 'isTemporary'>, lifetimeMs: number): Credentials {
    const authority = this.#bestFor('client');
    const credentials = this.#newClient(authority, client, lifetimeMs);
    this.#record(client, credentials.certificate, authority);
    return credentials;
  }

  /**
   * Renews a client's certificate. The key record keeps the former CA and issue time until the client shows that it has
   * stored the new certificate.
   */
  renewClient(key: KeyRecord & ClientIdentity, publicKey: KeyObject, lifetimeMs: number, authority: Authority): string {
    const certificate = this.#sign(authority, clientSubject(key), publicKey, lifetimeMs);
    recordKey(this.#folder, { ...key, expires: new X509Certificate(certificate).validToDate.getTime() });
    return certificate;
  }

  /** Returns short-lived credentials with which the issuer calls the members. */
  ownCredentials(authority = this.#bestFor('client')): Credentials {
    return this.#newClient(authority, { name: ISSUER_NAME, role: 'admin' }, BACKDATING_MS);
  }

  /** Returns a TLS identity of the issuer. Its key never leaves the process, so it is valid for as long as the CA. */
  serverIdentity(authority = this.authority): KeyPair {
    const { privateKey, publicKey } = newTlsKeys();
    const subject: Subject = { name: ISSUER_NAME, uri: ISSUER_URI, hosts: [], purposes: ['serverAuth'] };
    const validity = { from: authority.certificate!.validFromDate.getTime(), to: authority.expires };
    return { certificate: signLeaf(authority, subject, publicKey, validity, this.#random), key: pemOf(privateKey) };
  }

  #bestFor(holder: 'client' | 'member'): Authority {
    return this.trustedFor(holder) ?? this.authority;
  }

  #open(pair: KeyPair, name: string): Authority {
    const sources = { certificate: this.#folder.file(`${name}.crt`), key: this.#folder.file(`${name}.key`) };
    return openAuthority(pair, sources, this.#clock.now());
  }

  #newClient(authority: Authority, client: ClientIdentity, lifetimeMs: number): Credentials {
    const { privateKey, publicKey } = newTlsKeys();
    const certificate = this.#sign(authority, clientSubject(client), publicKey, lifetimeMs);
    return { ca: this.#folder.readTrusted(), certificate, key: pemOf(privateKey) };
  }

  #sign(authority: Authority, subject: Subject, publicKey: KeyObject, lifetimeMs: number): string {
    const now = this.#clock.now();
    return signLeaf(authority, subject, publicKey, { from: now - BACKDATING_MS, to: now + lifetimeMs }, this.#random);
  }

  #record(holder: Holder, certificate: string, authority: Authority): void {
    const { publicKey, validToDate } = new X509Certificate(certificate);
    recordKey(this.#folder, {
      ...holder,
      sha256: digestOf(publicKey),
      authority: authorityId(authority.certificate!),
      issued: Math.floor(this.#clock.now()),
      expires: validToDate.getTime(),
    });
  }
}

/**
 * Parses a public key from a request.
 * @throws HS-2905 if the PEM is not a key.
 */
export function readPublicKey(pem: string): KeyObject {
  try {
    return createPublicKey(pem);
  } catch {
    throw malformed();
  }
}
