import { X509Certificate } from 'node:crypto';
import type { PeerCertificate } from 'node:tls';
import { sha256Hex } from '@hypersync/base';
import { checkHostOrAddress } from '@hypersync/base/server-identity';
import type { NodeId } from '@hypersync/interface';
import { dnsNameOf, splitAddress } from '../primitives/address.ts';
import { describeNode, dnsNamesOf, hasHyperSyncUri, nodeOf } from './identity.ts';

/** The members that a node knows, including itself. `address` is `host:port`, or empty if none is configured. */
export interface Roster {
  readonly self: NodeId;
  readonly members: readonly { readonly id: NodeId; readonly address: string }[];
}

/** The fields of a certificate that determine its identity. */
export type CertificateNames = Pick<PeerCertificate, 'subjectaltname' | 'ext_key_usage'>;

/** The node that a certificate identifies. */
export interface Identification {
  /** Null unless the certificate identifies exactly one node. */
  readonly id: NodeId | null;
  /** Completes the sentence "The certificate names …". */
  readonly description: string;
}

/** Object identifiers of the extended key usages that a member needs (RFC 5280, 4.2.1.12). */
export const KEY_PURPOSES = { serverAuth: '1.3.6.1.5.5.7.3.1', clientAuth: '1.3.6.1.5.5.7.3.2' } as const;

/**
 * Returns the node that a verified certificate identifies. The first rule that applies decides:
 *
 * 1. A certificate with a HyperSync URI is identified by that URI alone.
 * 2. If DNS names are or begin with member IDs, they must all point to one member. One of them must also be the bare
 *    ID, the host of the member's address, or in a domain in which `own` names this node. A company CA also signs for
 *    `n2.other-team.example`.
 * 3. Otherwise a DNS name must be the host of exactly one member's address.
 *
 * Only the last condition of rule 2 depends on who asks, and it can only refuse. Two nodes with the same roster
 * therefore never take one certificate for different members.
 * @param own The certificate of the node that asks.
 */
export function identifyMember(certificate: CertificateNames, roster: Roster, own: CertificateNames): Identification {
  const { subjectaltname, ext_key_usage: purposes } = certificate;
  if (hasHyperSyncUri(subjectaltname)) return identified(nodeOf(subjectaltname));
  if (purposes?.includes(KEY_PURPOSES.serverAuth) === false)
    return { id: null, description: 'no node (it lacks the serverAuth key usage)' };
  const names = dnsNamesOf(subjectaltname);
  const byId = roster.members.filter(({ id }) => names.some((name) => idAtStart(name, roster) === id));
  const candidates = byId.length > 0 ? byId : membersAtHosts(names, roster);
  const [member, other] = candidates;
  if (member !== undefined && other !== undefined)
    return { id: null, description: `both node "${member.id}" and node "${other.id}"` };
  if (member !== undefined && acceptedNames(member, roster.self, own).some((name) => names.includes(name)))
    return identified(member.id);
  const listed = names.length === 0 ? 'it has no DNS name without a wildcard' : `only ${names.slice(0, 5).join(', ')}`;
  return { id: null, description: `no member (${listed})` };
}

/**
 * Returns the ID of a peer that is known only by its address, from its verified certificate: the ID in its URI, or else
 * the first label of its DNS names. Names that `own` has too, such as a service's, are ignored. Null unless there is
 * exactly one such label that `identifyMember` would accept.
 */
export function nodeNamedBy(certificate: CertificateNames, self: NodeId, own: CertificateNames): NodeId | null {
  if (hasHyperSyncUri(certificate.subjectaltname)) return nodeOf(certificate.subjectaltname);
  const shared = ['localhost', ...dnsNamesOf(own.subjectaltname)];
  const names = dnsNamesOf(certificate.subjectaltname).filter((name) => !shared.includes(name));
  const ids = [...new Set(names.map((name) => name.split('.')[0]!))].filter((id) => {
    const members = [...new Set([self, id])].map((one) => ({ id: one, address: '' }));
    return identifyMember(certificate, { self, members }, own).id === id;
  });
  return ids.length === 1 ? ids[0]! : null;
}

const identified = (id: NodeId | null): Identification => ({ id, description: describeNode(id) });

/** Returns the longest member ID that is the name or its leading labels. An ID may contain dots. */
function idAtStart(name: string, { members }: Roster): NodeId | undefined {
  const ids = members.map(({ id }) => id).filter((id) => name === id || name.startsWith(`${id}.`));
  return ids.toSorted((a, b) => b.length - a.length)[0];
}

/** Returns the members whose host is among the names. A host that several members share identifies none of them. */
function membersAtHosts(names: readonly string[], { members }: Roster): Roster['members'] {
  return [...new Set(names)].flatMap((name) => {
    const there = members.filter(({ address }) => hostOf(address) === name);
    return there.length === 1 ? there : [];
  });
}

function acceptedNames({ id, address }: Roster['members'][number], self: NodeId, own: CertificateNames): string[] {
  const siblings = dnsNamesOf(own.subjectaltname)
    .filter((name) => name.startsWith(`${self}.`))
    .map((name) => id + name.slice(self.length));
  return [id, hostOf(address) ?? id, ...siblings];
}

/** Returns the DNS name in an address. Many certificates list `localhost`, so it does not count as one. */
function hostOf(address: string): string | null {
  const host = splitAddress(address)?.host;
  const name = host === undefined ? null : dnsNameOf(host);
  return name === 'localhost' ? null : name;
}

/**
 * Checks a node's verified certificate on behalf of a client. It must be valid for the dialed host, unless it has a
 * node URI or the same names as the client's own. A command on a node's host uses that node's certificate and reaches
 * it on loopback.
 * @param own The client's certificate as PEM, if it has one.
 */
export function checkNodeIdentity(host: string, shown: PeerCertificate, own?: string): Error | undefined {
  const names = shown.subjectaltname;
  if (nodeOf(names) !== null) return undefined;
  if (own !== undefined && names !== undefined && new X509Certificate(own).subjectAltName === names) return undefined;
  return checkHostOrAddress(host, shown);
}

/**
 * Returns what distinguishes a node for a client, which has no roster: the ID in its URI, or else the digest of its
 * public key. One certificate at several addresses thus counts as one node.
 */
export function serverIdOf({ subjectaltname, raw }: PeerCertificate): string {
  return (
    nodeOf(subjectaltname) ?? sha256Hex(new X509Certificate(raw).publicKey.export({ type: 'spki', format: 'der' }))
  );
}
