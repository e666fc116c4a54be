import { X509Certificate } from 'node:crypto';
import type { NodeId } from '@hypersync/interface';
import { identifyMember, type CertificateNames, type Identification, type Roster } from '../tls/member-identity.ts';
import type { Purpose } from './peer-link.ts';
import type { PeerAddress } from './transport.ts';

/**
 * Identifies peers by their certificates. What a DNS name identifies depends on the membership, so the certificates of
 * open connections are checked again when it changes.
 */
export class PeerIdentities {
  readonly #self: PeerAddress;
  /** The certificate of each peer's latest connection for each purpose. */
  readonly #presented = new Map<NodeId, Partial<Record<Purpose, CertificateNames>>>();
  #roster: Roster;
  #own: CertificateNames = {};

  constructor(self: PeerAddress) {
    this.#self = self;
    this.#roster = { self: self.id, members: [self] };
  }

  setOwnCertificate(pem: string): void {
    this.#own = new X509Certificate(pem).toLegacyObject();
  }

  /** Replaces the peers. Returns those that connected with a certificate that no longer identifies them. */
  setPeers(peers: readonly PeerAddress[]): readonly NodeId[] {
    this.#roster = { self: this.#self.id, members: [this.#self, ...peers] };
    const outdated = [...this.#presented]
      .filter(([id, certificates]) => Object.values(certificates).some((one) => this.identify(one).id !== id))
      .map(([id]) => id);
    for (const id of outdated) this.#presented.delete(id);
    return outdated;
  }

  identify(certificate: CertificateNames): Identification {
    return identifyMember(certificate, this.#roster, this.#own);
  }

  /** Records the certificate with which a peer connected. */
  record(id: NodeId, purpose: Purpose, certificate: CertificateNames): void {
    this.#presented.set(id, { ...this.#presented.get(id), [purpose]: certificate });
  }
}
