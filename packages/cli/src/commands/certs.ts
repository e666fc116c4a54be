import { createPrivateKey, X509Certificate } from 'node:crypto';
import { chmodSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { dirname, join } from 'node:path';
import { cannotWrite, codes, HyperSyncError, LIMITS, readUserText } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import { offeredMechanism } from '@hypersync/manifest';
import { formatAddress, isGeneratedAuthority, loopbackHost, splitAddress } from '@hypersync/network';
import { ROLES, type ClientIdentity } from '@hypersync/access';
import { publicKeyOf } from '@hypersync/server/configuration';
import { readNodeConfiguration } from '@hypersync/settings';
import { activeCatalog } from '../catalog.ts';
import { clusterFiles, listeningAt, type ClusterFile, type NewMember } from '../cluster-files.ts';
import { membersIn } from '../stored-members.ts';
import { installedIn, requireDefaultMechanism } from '../default-mechanism.ts';
import { settingSources, uncheckedOffer } from '../configuration.ts';
import { absolute, usageError, type Context } from '../context.ts';
import { nodeRange } from './catalogue.ts';

export interface CertsFlags {
  readonly nodes?: string;
  readonly clients?: string;
  readonly dnsNames?: string;
  readonly out: string;
  readonly mechanism?: string;
  readonly openApi?: boolean;
  readonly closedApi?: boolean;
}

/**
 * Generates certificates, keys and a configuration for each node, and certificates and keys for clients. If the
 * directory already has a CA, that CA signs and existing signing keys, clients' keys and configurations are kept, so
 * the same command renews certificates and adds nodes.
 */
export async function certs(context: Context, flags: CertsFlags): Promise<number> {
  const wanted = parseRequest(context, flags);
  const { folder, members } = wanted;
  for (const { id } of members) refuseChangeOfKept(context, flags, join(folder, id, 'node.yaml'));
  const { mechanism, ...made } = make(context, wanted);
  const newcomers = members.filter(({ id, joins }) => joins && !made.kept.includes(`${id}/node.yaml`));
  const addCommands = newcomers.map((one) => addMemberCommand(folder, one));
  const isSmall = members.length > 0 && members.length < 3 && members.every(({ joins }) => !joins);
  context.report.result(
    { schemaVersion: 1, kind: 'certificates', mechanism: members.length === 0 ? null : mechanism, ...made },
    [
      textOf(made, addCommands),
      ...[...wanted.clientKeys.keys()].map(keptKeyText),
      ...(wanted.openApi ? [OPEN_API] : []),
      ...(isSmall ? [SMALL_CLUSTER] : []),
    ].join('\n'),
  );
  return 0;
}

const keptKeyText = (name: string): string =>
  `The client "${name}" keeps its key. If you have revoked that key, delete the client's directory, and run this again.`;

const SMALL_CLUSTER = 'A cluster of fewer than three nodes tolerates no failure. Use it for development only.';

const OPEN_API = "Each node's REST API is open to every user of its host. Use these files only for a trial.";

/**
 * Checks that a configuration that will be kept already says what the flags ask for.
 * @throws HS-1002 if it does not.
 */
function refuseChangeOfKept(context: Context, { mechanism, openApi, closedApi }: CertsFlags, path: string): void {
  if ((mechanism ?? openApi ?? closedApi) === undefined || !pathExists(path)) return;
  const sources = settingSources({ ...context.environment, env: {} }, path, {});
  const { protocol, isApiOpen } = readNodeConfiguration(sources, uncheckedOffer(context));
  const refusal = (flag: string, step: string): HyperSyncError =>
    usageError(`${flag} cannot apply to ${path}, because an existing configuration is kept.`, step);
  if (mechanism !== undefined && mechanism !== protocol.type)
    throw refusal('--mechanism', 'Leave the flag out. To change the mechanism, run hypersync migrate start.');
  if (isApiOpen ? closedApi : openApi)
    throw refusal(
      isApiOpen ? '--closed-api' : '--open-api',
      'Leave the flag out, and change security.open_api and security.api_tokens_file in that file.',
    );
}

/** The nodes and clients to generate files for. */
interface CertsRequest {
  readonly folder: string;
  /** Whether the directory already holds the CA of a cluster. */
  readonly hasAuthority: boolean;
  readonly members: readonly NewMember[];
  readonly clients: readonly ClientIdentity[];
  /** The private keys of the clients that already have one, by name. */
  readonly clientKeys: ReadonlyMap<string, string>;
  readonly dnsNames: readonly string[];
  readonly openApi: boolean;
  /** Null if `--mechanism` was not given. */
  readonly mechanism: string | null;
}

/**
 * Parses the flags.
 * @throws HS-1002 for invalid usage.
 */
function parseRequest(context: Context, flags: CertsFlags): CertsRequest {
  const { out, nodes, clients: names, mechanism } = flags;
  const folder = absolute(context.environment, out);
  const clients = clientsOf(names);
  const hasAuthority = pathExists(join(folder, 'ca.key'));
  if (!hasAuthority && pathExists(join(folder, 'ca.crt')))
    throw usageError(
      `${folder} contains ca.crt but not ca.key, so that CA cannot sign.`,
      "Copy the CA's key there as ca.key, or choose an empty --out directory to create a new CA.",
    );
  if (nodes === undefined && (clients.length === 0 || !hasAuthority))
    throw usageError(`--nodes is required, unless you only add --clients to a cluster whose ca.key is in ${folder}.`);
  const openApi = flags.openApi === true;
  const members = nodes === undefined ? [] : membersOf(nodes, folder);
  if (openApi && members.length === 0)
    throw usageError('--open-api needs --nodes, because it applies to their configurations.');
  return {
    folder,
    hasAuthority,
    openApi,
    members,
    clients,
    clientKeys: new Map(clients.flatMap((client) => keyToKeep(folder, client))),
    dnsNames: dnsNamesOf(flags),
    mechanism:
      mechanism === undefined ? null : namedMechanism(context, mechanism, hasAuthority ? null : members.length),
  };
}

/**
 * Returns the ID of the mechanism that the user has named.
 * @param founders The size of the cluster, if it is a new one.
 * @throws HS-2014 if the mechanism cannot run at that size.
 */
function namedMechanism(context: Context, name: string, founders: number | null): string {
  const { id, profile } = offeredMechanism(activeCatalog(context), name);
  const { minNodes, maxNodes } = profile;
  if (founders === null || (founders >= minNodes && (maxNodes === 0 || founders <= maxNodes))) return id;
  const message = `${id} runs on ${nodeRange(profile)}, but --nodes lists ${founders}.`;
  throw new HyperSyncError(codes.unsupportedClusterSize, message, {
    hint: 'Change --nodes, or name another --mechanism.',
  });
}

/**
 * Returns the name and private key of a client that already has a certificate. A revocation covers a key, so with a new
 * key, nothing would be left here to revoke the certificate that is in use.
 * @throws HS-1002 if the certificate is for another role, or its key is not beside it.
 */
function keyToKeep(folder: string, { name, role }: ClientIdentity): readonly (readonly [string, string])[] {
  const directory = join(folder, 'clients', name);
  const [certificateFile, keyFile] = [join(directory, 'client.crt'), join(directory, 'client.key')];
  if (!pathExists(certificateFile)) return [];
  const refusal = (problem: string): HyperSyncError =>
    usageError(
      `The client "${name}" already has a certificate, ${problem}. It would keep working beside a new one.`,
      `Run hypersync clients revoke --file ${quoted(certificateFile)}, delete ${quoted(directory)}, and run this command again.`,
    );
  const key = pathExists(keyFile) ? read(keyFile) : '';
  const names = namesInPair(read(certificateFile), key);
  if (names === null) throw refusal('but client.key is missing or does not match it');
  if (!names.includes(`URI:urn:hypersync:client:${role}:${name}`)) throw refusal(`whose role is not ${role}`);
  return [[name, key]];
}

/** Returns the alternative names of a certificate, or null if the texts are not a certificate and its private key. */
function namesInPair(certificate: string, key: string): readonly string[] | null {
  try {
    const parsed = new X509Certificate(certificate);
    return parsed.checkPrivateKey(createPrivateKey(key)) ? (parsed.subjectAltName ?? '').split(', ') : null;
  } catch {
    // These calls only parse, so every error means that a text is malformed.
    return null;
  }
}

interface Made {
  readonly folder: string;
  readonly configurations: readonly string[];
  readonly clients: readonly string[];
  readonly kept: readonly string[];
}

/** Writes the requested files, and leaves those of other members unchanged. */
function make(context: Context, wanted: CertsRequest): Made & { readonly mechanism: string } {
  const { folder, hasAuthority, members, clients, openApi } = wanted;
  const { clock, random } = context.environment;
  const others =
    hasAuthority && members.length > 0
      ? membersIn(folder, new Set(members.map(({ id }) => id)), uncheckedOffer(context))
      : { members: [], mechanism: null };
  const mechanism = wanted.mechanism ?? others.mechanism ?? chooseMechanism(context, members);
  const authoritySources = { certificate: join(folder, 'ca.crt'), key: join(folder, 'ca.key') };
  const authority = hasAuthority
    ? { certificate: read(authoritySources.certificate), key: read(authoritySources.key) }
    : null;
  const issuing = {
    dnsNames: wanted.dnsNames,
    clientKeys: wanted.clientKeys,
    authority,
    authoritySources,
    clock,
    random,
  };
  const all = clusterFiles({ members: [...others.members, ...members], clients, mechanism, openApi, ...issuing });
  const isTheirs = (path: string): boolean => others.members.some(({ id }) => path.startsWith(`${id}/`));
  return {
    mechanism,
    folder,
    configurations: members.map(({ id }) => join(folder, id, 'node.yaml')),
    clients: clients.map(({ name }) => join(folder, 'clients', name)),
    kept: writeFiles(folder, new Map([...all].filter(([path]) => !isTheirs(path)))),
  };
}

/**
 * Returns the recommended mechanism, with a warning if it is not installed. The files may be for hosts of another tier,
 * so this host's installation must not weaken their guarantee.
 */
function chooseMechanism(context: Context, members: readonly NewMember[]): string {
  const catalog = activeCatalog(context);
  const recommended = requireDefaultMechanism(catalog, Math.max(1, members.length));
  if (!installedIn(catalog).mechanisms.some(({ id }) => id === recommended) && members.some(({ joins }) => !joins))
    context.report.warn(
      `The nodes will need ${recommended}, which is not installed here. For this installation, pass an empty --out directory, and --mechanism with one that hypersync list shows as installed.`,
    );
  return recommended;
}

/** Returns the command that adds a new node to the cluster once it is running. */
function addMemberCommand(folder: string, { id, address }: NewMember): string {
  const publicKey = publicKeyOf(read(join(folder, id, 'signing.key')));
  return `hypersync members add ${id}=${address} --public-key ${publicKey}`;
}

function textOf({ folder, configurations, clients, kept }: Made, addCommands: readonly string[]): string {
  const forNodes = [
    `${folder} contains the CA (keep ca.key secret) and a directory for each node.`,
    ...(kept.length === 0 ? [] : [`These existing files were kept: ${kept.join(', ')}.`]),
    'Copy each directory to its host and start the node there, or start all of them here:',
    ...configurations.map((path) => `  hypersync serve --config ${quoted(path)}`),
    ...(addCommands.length === 0
      ? []
      : ['Then add the new nodes, on the host of an existing member:', ...addCommands.map(indented)]),
  ];
  return [
    ...(configurations.length === 0 ? [] : forNodes),
    ...(clients.length === 0
      ? []
      : ['Client credentials (ca.crt, client.crt and client.key) are in:', ...clients.map(indented)]),
  ].join('\n');
}

const quoted = (path: string): string => (/^[\w./-]+$/.test(path) ? path : JSON.stringify(path));
const indented = (line: string): string => `  ${line}`;

/** A name that ends in a number is a mistyped IPv4 address. A certificate cannot hold the zone of an IPv6 address. */
function isHost(name: string): boolean {
  if (isIP(name) !== 0) return !name.includes('%');
  return name.length <= 253 && /^(\*\.)?[\w-]{1,63}(\.[\w-]{1,63})*$/.test(name) && !/\.\d+$/.test(name);
}

/** @throws HS-1002 if a name is malformed, or there is no node to give it to. */
function dnsNamesOf({ dnsNames, nodes }: CertsFlags): readonly string[] {
  if (dnsNames === undefined) return [];
  if (nodes === undefined) throw usageError('--dns-names needs --nodes, because it applies to their certificates.');
  const names = dnsNames.split(',').map((name) => name.trim());
  const wrong = names.find((name) => !isHost(name));
  if (wrong === undefined) return names;
  throw usageError(
    `--dns-names: ${JSON.stringify(wrong.slice(0, 80))} is not a DNS name or an IP address.`,
    'For example: --dns-names db.example,*.db.example',
  );
}

/**
 * Parses `name=role,name=role`.
 * @throws HS-1002 if it is malformed.
 */
function clientsOf(text: string | undefined): readonly ClientIdentity[] {
  if (text === undefined) return [];
  const clients = text.split(',').map((part): ClientIdentity => {
    const [, name = '', word = ''] = /^([a-z0-9._-]{1,64})=([a-z]+)$/.exec(part.trim()) ?? [];
    const role = ROLES.find((one) => one === word);
    if (role !== undefined && !/^\.+$/.test(name)) return { name, role };
    throw usageError(
      `--clients: ${JSON.stringify(part.slice(0, 80))} is not of the form name=role.`,
      `For example: --clients shop=write,grafana=read. Roles are ${ROLES.join(', ')}. Names may contain a-z 0-9 . _ -`,
    );
  });
  if (new Set(clients.map(({ name }) => name)).size < clients.length)
    throw usageError('--clients contains a duplicate name.');
  return clients;
}

/**
 * Parses `a=host:port,b=host:port`.
 * @throws HS-1002 if it is malformed.
 */
function membersOf(text: string, folder: string): readonly NewMember[] {
  const joins = hasCluster(folder);
  const members = text.split(',').map((part): NewMember => {
    const [, id = '', address = ''] =
      /^([a-z0-9._-]{1,64})=((?:\[[0-9A-Fa-f:.]+\]|[^\s:[\]]+):\d{1,5})$/.exec(part.trim()) ?? [];
    if (splitAddress(address) === null || /^\.+$/.test(id))
      throw usageError(
        `--nodes: ${JSON.stringify(part.slice(0, 80))} is not of the form name=host:port.`,
        'For example: --nodes a=127.0.0.1:7001,b=127.0.0.1:7002,c=127.0.0.1:7003. Names may contain a-z 0-9 . _ -',
      );
    const key = join(folder, id, 'signing.key');
    const signingKey = pathExists(key) ? read(key) : null;
    return { id, address, ...servicesBeside(address), signingKey, joins };
  });
  if (new Set(members.map(({ id }) => id)).size < members.length)
    throw usageError('--nodes contains a duplicate name.');
  if (new Set(members.map(({ address }) => address)).size < members.length)
    throw usageError('--nodes contains a duplicate address.');
  return members;
}

/**
 * Whether the files of a cluster were generated here before. The members' directories may have been moved to their
 * hosts since, so a generated CA is proof enough. An operator's own CA is not.
 */
function hasCluster(folder: string): boolean {
  if (!pathExists(join(folder, 'ca.key'))) return false;
  const hasMembers = readdirSync(folder).some((name) => pathExists(join(folder, name, 'node.yaml')));
  return hasMembers || isGeneratedAuthority(read(join(folder, 'ca.crt')));
}

/** Derives the service addresses: clients on the peer port + 100, and the API on loopback at the peer port + 1000. */
function servicesBeside(address: string): Pick<NewMember, 'clientAddress' | 'apiAddress'> {
  const port = Number(address.slice(address.lastIndexOf(':') + 1));
  if (port > 64_000) return { clientAddress: null, apiAddress: null };
  return {
    clientAddress: listeningAt(address, 100),
    apiAddress: formatAddress({ host: loopbackHost(), port: port + 1000 }),
  };
}

const read = (path: string): string => readUserText(path, LIMITS.keyFileBytes);

/**
 * Writes the files. Certificates and their TLS keys are replaced. Existing signing keys, token files and
 * configurations are kept, because other nodes and clients depend on them.
 * @returns The configurations that were kept.
 */
export function writeFiles(folder: string, files: ReadonlyMap<string, ClusterFile>): readonly string[] {
  const kept: string[] = [];
  try {
    for (const [path, { text, secret }] of files) {
      const target = join(folder, path);
      mkdirSync(dirname(target), { recursive: true });
      if (pathExists(target) && /(?:signing\.key|api\.tokens|node\.yaml)$/.test(path)) {
        if (path.endsWith('node.yaml')) kept.push(path);
        continue;
      }
      writeFileSync(target, text, { mode: secret ? 0o600 : 0o644 });
      if (secret) chmodSync(target, 0o600);
    }
  } catch (cause) {
    throw cannotWrite(folder, cause);
  }
  return kept;
}
