/** @file Signs with an issuer's CA, and records each key that it has certified, so that it can be revoked by name. */
import { createPublicKey, hash, X509Certificate, type KeyObject } from 'node:crypto';
import type { ClientIdentity } from '@hypersync/access';
import type { Clock, Random } from '@hypersync/base';
import { ISSUER_URI } from '@hypersync/base/enrollment';
import { count, oneOf, record, text } from '@hypersync/base/shape';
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
import { readRecord, writeRecord } from './files.ts';
import type { IssuerFolder } from './folder.ts';
import { ISSUER_NAME, malformed, type Member } from './protocol.ts';

export interface Issued {
  readonly name: string;
  readonly role: ClientIdentity['role'] | 'member';
  /** The digest of the public key (SPKI, DER). */
  readonly sha256: string;
  /** When the last certificate for the key expires, in ms since the Unix epoch. */
  readonly expires: number;
}

const ISSUED = record<Issued>({
  name: text,
  role: oneOf('read', 'write', 'admin', 'member'),
  sha256: text,
  expires: count,
});

export function listIssued(folder: IssuerFolder): readonly Issued[] {
  return folder.readAll('issued', ISSUED).toSorted((a, b) => a.name.localeCompare(b.name) || a.expires - b.expires);
}

/** Returns the DNS names and IP addresses in a member's certificate. */
export function hostsOf({ address }: Member): readonly string[] {
  const host = splitAddress(address)?.host;
  return [...new Set([...(host === undefined ? [] : [host]), 'localhost', '127.0.0.1', '::1'])];
}

export class Signer {
  readonly #folder: IssuerFolder;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #authority: Authority;

  /** @throws HS-2202 if the CA is unusable. */
  constructor(folder: IssuerFolder, clock: Clock, random: Random) {
    this.#folder = folder;
    this.#clock = clock;
    this.#random = random;
    const sources = { certificate: folder.file('ca.crt'), key: folder.file('ca.key') };
    this.#authority = openAuthority(folder.readAuthority(), sources, clock.now());
  }

  get certificate(): X509Certificate {
    return this.#authority.certificate!;
  }

  /**
   * Certifies a member's public key, which is PEM.
   * @throws HS-2905 if that is not a key.
   */
  signMember(member: Member, tlsKey: string, lifetimeMs: number): string {
    const publicKey = readPublicKey(tlsKey);
    const certificate = this.#sign(nodeSubject(member.id, hostsOf(member)), publicKey, lifetimeMs);
    this.#record(member.id, 'member', certificate);
    return certificate;
  }

  issueClient(client: ClientIdentity, lifetimeMs: number): Credentials {
    const credentials = this.#newClient(client, lifetimeMs);
    this.#record(client.name, client.role, credentials.certificate);
    return credentials;
  }

  /** Returns short-lived credentials with which the issuer calls the members. */
  ownCredentials(): Credentials {
    return this.#newClient({ name: ISSUER_NAME, role: 'admin' }, BACKDATING_MS);
  }

  /** Returns the issuer's TLS identity. Its key never leaves the process, so it is valid for as long as the CA. */
  serverIdentity(): KeyPair {
    const { privateKey, publicKey } = newTlsKeys();
    const subject: Subject = { name: ISSUER_NAME, uri: ISSUER_URI, hosts: [], purposes: ['serverAuth'] };
    const validity = { from: this.certificate.validFromDate.getTime(), to: this.#authority.expires };
    return {
      certificate: signLeaf(this.#authority, subject, publicKey, validity, this.#random),
      key: pemOf(privateKey),
    };
  }

  #newClient(client: ClientIdentity, lifetimeMs: number): Credentials {
    const { privateKey, publicKey } = newTlsKeys();
    const certificate = this.#sign(clientSubject(client), publicKey, lifetimeMs);
    return { ca: this.#folder.readTrusted(), certificate, key: pemOf(privateKey) };
  }

  #sign(subject: Subject, publicKey: KeyObject, lifetimeMs: number): string {
    const now = this.#clock.now();
    const validity = { from: now - BACKDATING_MS, to: now + lifetimeMs };
    return signLeaf(this.#authority, subject, publicKey, validity, this.#random);
  }

  #record(name: string, role: Issued['role'], certificate: string): void {
    const { publicKey, validToDate } = new X509Certificate(certificate);
    const sha256 = hash('sha256', publicKey.export({ type: 'spki', format: 'der' }));
    const path = this.#folder.file(`issued-${sha256}.json`);
    const expires = Math.max(validToDate.getTime(), readRecord(path, ISSUED)?.expires ?? 0);
    writeRecord(path, { name, role, sha256, expires });
  }
}

export function readPublicKey(pem: string): KeyObject {
  try {
    return createPublicKey(pem);
  } catch {
    throw malformed();
  }
}
