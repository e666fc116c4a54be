import { isIP } from 'node:net';
import type { Clock, Random } from '@hypersync/base';
import { formatAddress, issueCertificates, parseAddress, type KeyPair } from '@hypersync/network';
import type { ClientIdentity } from '@hypersync/access';
import { newSigningKey, publicKeyOf } from '@hypersync/server/configuration';

export interface NewMember {
  readonly id: string;
  /** `host:port` at which the other members reach it. */
  readonly address: string;
  /** Addresses of the client service and the REST API; null to disable. */
  readonly clientAddress: string | null;
  readonly apiAddress: string | null;
  /** Signing key as PEM; null to generate one. */
  readonly signingKey: string | null;
  /** Whether it joins a cluster that is already running. */
  readonly joins: boolean;
}

export interface ClusterFile {
  readonly text: string;
  readonly secret: boolean;
}

/**
 * Generates the files of a cluster, keyed by relative path: a new CA's key and certificate, a self-contained directory
 * per member to copy to its host, and `clients/<name>` per client.
 */
export function clusterFiles(options: {
  readonly members: readonly NewMember[];
  readonly clients?: readonly ClientIdentity[];
  /** The private keys, as PEM by name, of the clients that keep their key. */
  readonly clientKeys?: ReadonlyMap<string, string>;
  /** Further names for the certificate of every member. */
  readonly dnsNames?: readonly string[];
  readonly mechanism: string;
  /** Whether the REST APIs serve every user of their host without credentials. */
  readonly openApi?: boolean;
  /** Existing CA; null to generate one. */
  readonly authority: KeyPair | null;
  /** The files that `authority` was read from, for error messages. */
  readonly authoritySources?: KeyPair;
  readonly clock: Clock;
  readonly random: Random;
}): ReadonlyMap<string, ClusterFile> {
  const { members, clients = [], dnsNames = [], mechanism, openApi = false, authority: known, ...issuing } = options;
  const signing = members.map((member) => {
    const key = member.signingKey ?? newSigningKey();
    return { ...member, key, publicKey: publicKeyOf(key) };
  });
  const nodes = signing.map(({ id, address, publicKey }) => ({
    id,
    hosts: hostsOf(address, dnsNames),
    signingKey: publicKey,
  }));
  const issued = issueCertificates({ nodes, clients, ...issuing, ...(known === null ? {} : { authority: known }) });
  const { authority } = issued;
  const peers = signing.map(
    ({ id, address, publicKey }) => `    - { id: ${id}, address: "${address}", public_key: ${publicKey} }`,
  );
  const files = new Map<string, ClusterFile>();
  if (known === null) {
    files.set('ca.crt', { text: authority.certificate, secret: false });
    files.set('ca.key', { text: authority.key, secret: true });
  }
  for (const member of signing) {
    const { id, key } = member;
    const { certificate, key: tlsKey } = issued.nodes.get(id)!;
    files.set(`${id}/ca.crt`, { text: authority.certificate, secret: false });
    files.set(`${id}/node.crt`, { text: certificate, secret: false });
    files.set(`${id}/node.key`, { text: tlsKey, secret: true });
    files.set(`${id}/signing.key`, { text: key, secret: true });
    files.set(`${id}/node.yaml`, { text: configurationText(member, mechanism, peers, openApi), secret: false });
    if (!openApi) files.set(`${id}/api.tokens`, { text: '', secret: true });
  }
  for (const [name, { certificate, key }] of issued.clients) {
    files.set(`clients/${name}/ca.crt`, { text: authority.certificate, secret: false });
    files.set(`clients/${name}/client.crt`, { text: certificate, secret: false });
    files.set(`clients/${name}/client.key`, { text: key, secret: true });
  }
  return files;
}

function configurationText(member: NewMember, mechanism: string, peers: readonly string[], openApi: boolean): string {
  const { id, address, clientAddress, apiAddress } = member;
  return [
    '# Start this node with: hypersync serve --config node.yaml',
    '# Paths are relative to this file. Use the same peers and protocol on every member.',
    'consensus:',
    `  node_id: ${id}`,
    `  bind_address: "${listeningAt(address)}"`,
    ...(clientAddress === null ? [] : [`  client_address: "${clientAddress}"`]),
    ...(apiAddress === null ? [] : [`  api_address: "${apiAddress}"`]),
    '  data_dir: data',
    ...(member.joins ? ['  join: true # wait to be added with hypersync members add'] : []),
    ...memberSettingLines(peers, mechanism),
    openApi ? '    open_api: true # every user of this host is an administrator' : '    api_tokens_file: api.tokens',
    '',
  ].join('\n');
}

/**
 * Returns the lines of a generated `node.yaml` that name the peers, the mechanism and the member's credentials. They
 * end inside `security`, so the caller can add to that.
 */
export function memberSettingLines(peerLines: readonly string[], mechanism: string): readonly string[] {
  return [
    '  peers:',
    ...peerLines,
    '  protocol:',
    `    type: ${mechanism}`,
    '  security:',
    '    tls_enabled: true',
    '    cert_file: node.crt',
    '    key_file: node.key',
    '    ca_file: ca.crt',
    '    signing_key_file: signing.key',
  ];
}

/**
 * Returns the listen address for an advertised address, with `above` added to the port. A host name may resolve to any
 * interface, and to IPv4 or IPv6, so it becomes `[::]`, which listens on all of them.
 */
export function listeningAt(address: string, above = 0): string {
  const { host, port } = parseAddress(address);
  return formatAddress({ host: host === 'localhost' || isIP(host) !== 0 ? host : '::', port: port + above });
}

function hostsOf(address: string, dnsNames: readonly string[]): readonly string[] {
  return [...new Set([parseAddress(address).host, ...dnsNames, 'localhost', '127.0.0.1', '::1'])];
}
