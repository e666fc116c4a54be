/** @file The files of a node that `hypersync init` or `join` has set up. */
import { createPublicKey } from 'node:crypto';
import { chmodSync, chownSync, existsSync, mkdirSync, readdirSync } from 'node:fs';
import { cannotWrite, codes, HyperSyncError, LIMITS, readUserText } from '@hypersync/base';
import { authorityHash, IssuerClient } from '@hypersync/base/enrollment';
import { oneOf, record, text } from '@hypersync/base/shape';
import { MemberClient, readRecord, writeOwned, writeRecord, type Place } from '@hypersync/enrollment';
import { API_PORT_OFFSET } from '@hypersync/enrollment/ports';
import { parseAddress } from '@hypersync/network';
import { certificatesIn, newTlsKeys, pemOf } from '@hypersync/network/issuing';
import { newSigningKey, publicKeyOf } from '@hypersync/server/configuration';
import { memberSettingLines } from '../../cluster-files.ts';
import { CONFIG_ROOT, ENROLLMENT_FILE, serviceNames } from '../../host-nodes.ts';

/** The distance from a node's peer port to the port of its client service. */
export const CLIENT_PORT_OFFSET = 100;

export interface Enrollment {
  /** The node's peer address. */
  readonly address: string;
  /** The `host:port` of the issuer. */
  readonly issuer: string;
  /** The command that has set the host up, and the hash of the CA then. They keep it safe to repeat. */
  readonly command: 'init' | 'join';
  readonly firstAuthority: string;
  /** `founding` waits for other founders. `joining` and `left` remain only if a command was cut off. */
  readonly stage: 'joining' | 'founding' | 'member' | 'left';
}

const ENROLLMENT = record<Enrollment>({
  address: text,
  issuer: text,
  command: oneOf('init', 'join'),
  firstAuthority: text,
  stage: oneOf('joining', 'founding', 'member', 'left'),
});

/** The node's group may read its files, and nobody else. */
const FILE_MODE = 0o640;

const FOUNDS = '  join: false # until the cluster is founded';
const JOINS = '  join: true';

/** The files of the node that `init` or `join` has set up on this host. */
export class HostNode {
  readonly name: string;
  readonly folder: string;
  readonly configuration: string;
  readonly dataDir: string;
  readonly clusterFile: string;

  constructor(name: string) {
    this.name = name;
    this.folder = `${CONFIG_ROOT}/${name}`;
    this.configuration = `${this.folder}/node.yaml`;
    this.dataDir = `/var/lib/hypersync-nodes/${name}`;
    this.clusterFile = `/var/lib/hypersync-clusters/${name}/cluster.json`;
  }

  static find(): HostNode | null {
    const [name] = serviceNames(ENROLLMENT_FILE);
    return name === undefined ? null : new HostNode(name);
  }

  /** @throws HS-2906 if the host has none. */
  static require(): HostNode {
    const node = HostNode.find();
    if (node !== null) return node;
    throw new HyperSyncError(codes.hostNotReady, 'This host has no node from hypersync init or hypersync join.', {
      hint: 'For a node from hypersync certs, use that command for certificates, and hypersync members remove and hypersync wipe to take it out.',
    });
  }

  /** Whether the node has been in a cluster. */
  get hasData(): boolean {
    const epochs = `${this.dataDir}/epochs`;
    return existsSync(this.clusterFile) || (existsSync(epochs) && readdirSync(epochs).length > 0);
  }

  get enrollment(): Enrollment {
    return readRecord(this.path(ENROLLMENT_FILE), ENROLLMENT)!;
  }

  updateEnrollment(change: Partial<Enrollment>): void {
    writeRecord(this.path(ENROLLMENT_FILE), { ...this.enrollment, ...change }, FILE_MODE);
  }

  path(file: string): string {
    return `${this.folder}/${file}`;
  }

  read(file: string): string {
    return readUserText(this.path(file), LIMITS.keyFileBytes);
  }

  write(file: string, content: string): void {
    writeOwned(this.path(file), content, FILE_MODE);
  }

  /** Creates the directory and the private keys. The enrollment is written last, and marks the rest as complete. */
  create(first: Omit<Enrollment, 'stage' | 'firstAuthority'>, authority: string, group: number): void {
    try {
      if (mkdirSync(CONFIG_ROOT, { recursive: true }) !== undefined) chmodSync(CONFIG_ROOT, 0o755);
      mkdirSync(this.folder, { recursive: true, mode: 0o700 });
      chownSync(this.folder, 0, group);
      chmodSync(this.folder, 0o750);
    } catch (cause) {
      throw cannotWrite(this.folder, cause);
    }
    this.write('signing.key', newSigningKey());
    this.write('node.key', pemOf(newTlsKeys().privateKey));
    this.write('ca.crt', authority);
    this.write('api.tokens', '');
    const enrollment: Enrollment = { ...first, firstAuthority: authorityHash(authority), stage: 'joining' };
    writeRecord(this.path(ENROLLMENT_FILE), enrollment, FILE_MODE);
  }

  /** Writes the certificates and the configuration with which the node starts. */
  configure(place: Place): void {
    this.write('ca.crt', place.authorities);
    this.write('node.crt', place.certificate);
    // An attempt that was cut off has made the host a member, with the settings that it had taken over.
    if (place.isMember === true && existsSync(this.configuration)) return;
    if (place.needsAuditKey) this.createAuditKey();
    this.write('node.yaml', configurationText(this, place));
  }

  /** Keeps the key of an attempt that was cut off, which may have signed checkpoints already. */
  createAuditKey(): void {
    if (!existsSync(this.path('audit.key'))) this.write('audit.key', newSigningKey());
    this.write('audit.pub', this.#publicHalfOf('audit.key'));
  }

  /**
   * The folder for signed audit checkpoints; null without a key for them. Each key has its own, because the checkpoints
   * of an earlier node on this host stay, and would fail a verification with this key.
   */
  get checkpointDir(): string | null {
    if (!existsSync(this.path('audit.key'))) return null;
    return `${this.dataDir}/audit-checkpoints/${publicKeyOf(this.read('audit.key')).slice(0, 8)}`;
  }

  /** Keeps a founder that later loses both its data and its cluster file from founding a second cluster. */
  markFounded(): void {
    const configuration = this.read('node.yaml');
    if (configuration.includes(FOUNDS)) this.write('node.yaml', configuration.replace(FOUNDS, JOINS));
  }

  /** The public half of the node's TLS key, as PEM. */
  get tlsKey(): string {
    return this.#publicHalfOf('node.key');
  }

  #publicHalfOf(file: string): string {
    return createPublicKey(this.read(file)).export({ type: 'spki', format: 'pem' });
  }

  trusts(hash: string): boolean {
    return certificatesIn(this.read('ca.crt')).some((certificate) => authorityHash(certificate.toString()) === hash);
  }

  issuerClient(signal: AbortSignal): MemberClient {
    const issuer = new IssuerClient(this.enrollment.issuer, this.read('ca.crt'), signal);
    return new MemberClient(issuer, this.read('signing.key'));
  }
}

/** Returns where a node listens: on all interfaces, so that a NAT or a late address does no harm. */
export function listenAddressesOf(address: string): Readonly<Record<'peers' | 'clients' | 'api', string>> {
  const { port } = parseAddress(address);
  return { peers: `[::]:${port}`, clients: `[::]:${port + CLIENT_PORT_OFFSET}`, api: `[::]:${port + API_PORT_OFFSET}` };
}

function configurationText(node: HostNode, { members, mechanism, joins }: Place): string {
  const { address } = node.enrollment;
  const { checkpointDir } = node;
  const { peers, clients, api } = listenAddressesOf(address);
  const peerLines = members.map(
    (one) => `    - { id: "${one.id}", address: "${one.address}", public_key: "${one.publicKey}" }`,
  );
  return [
    `# After a change, run: systemctl restart hypersync@${node.name}`,
    '# The peers and the protocol matter only for the first start. From then on, the cluster decides them.',
    'consensus:',
    `  node_id: "${node.name}"`,
    `  bind_address: "${peers}"`,
    `  client_address: "${clients}"`,
    `  api_address: "${api}" # the issuer and the other members expect it at the peer port + ${API_PORT_OFFSET}`,
    `  data_dir: ${node.dataDir}`,
    `  cluster_file: ${node.clusterFile}`,
    joins ? JOINS : FOUNDS,
    ...memberSettingLines(peerLines, mechanism),
    '    api_tokens_file: api.tokens',
    ...(checkpointDir === null
      ? []
      : ['  audit:', '    checkpoint_key_file: audit.key', `    checkpoint_dir: ${checkpointDir}`]),
    '',
  ].join('\n');
}
