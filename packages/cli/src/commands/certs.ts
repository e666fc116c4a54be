import { chmodSync, existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { cannotWrite, LIMITS } from '@hypersync/base';
import { mechanismOf } from '@hypersync/manifest';
import { ROLES, type ClientIdentity } from '@hypersync/network';
import { clusterFiles, listeningAt, publicKeyOf, type ClusterFile, type NewMember } from '../cluster-files.ts';
import { membersIn } from '../stored-members.ts';
import { usualMechanism } from '../default-mechanism.ts';
import { offerOfVendor } from '../configuration.ts';
import { absolute, wrongUsage, type Context } from '../context.ts';
import { readBytes } from '../files.ts';

export interface CertsFlags {
  readonly nodes?: string;
  readonly clients?: string;
  readonly out: string;
  readonly mechanism?: string;
}

/**
 * Certificates, keys and a configuration for every node, certificates and keys for clients. In a folder that has an authority already, that one signs, and keys
 * and configurations that are there stay: so certificates are renewed, and a cluster grows.
 */
export async function certs(context: Context, flags: CertsFlags): Promise<number> {
  const wanted = wantedOf(context, flags);
  const { folder, members } = wanted;
  const { mechanism, ...made } = make(context, wanted);
  const newcomers = members.filter(({ id, joins }) => joins && !made.kept.includes(`${id}/node.yaml`));
  context.report.result(
    { schemaVersion: 1, kind: 'certificates', mechanism: members.length === 0 ? null : mechanism, ...made },
    textOf(
      made,
      newcomers.map((one) => letIn(folder, one)),
    ),
  );
  return 0;
}

/** Whom there is something to be made for. */
interface Wanted {
  readonly folder: string;
  /** Of a cluster that is there already. */
  readonly hasAuthority: boolean;
  readonly members: readonly NewMember[];
  readonly clients: readonly ClientIdentity[];
  /** Null where nobody named one. */
  readonly mechanism: string | null;
}

/** Throws HS-1002. */
function wantedOf({ environment }: Context, { out, nodes, clients: names, mechanism }: CertsFlags): Wanted {
  const folder = absolute(environment, out);
  const clients = clientsOf(names);
  const hasAuthority = existsSync(join(folder, 'ca.key'));
  if (nodes === undefined && (clients.length === 0 || !hasAuthority))
    throw wrongUsage(
      `--nodes says for whom. Without it there are only certificates for --clients, of a cluster whose ca.key is in ${folder}.`,
    );
  return {
    folder,
    hasAuthority,
    members: nodes === undefined ? [] : membersOf(nodes, folder),
    clients,
    mechanism: mechanism === undefined ? null : mechanismOf(environment.catalog(), mechanism).id,
  };
}

interface Made {
  readonly folder: string;
  readonly configurations: readonly string[];
  readonly clients: readonly string[];
  readonly kept: readonly string[];
}

/** Writes what is wanted; what is there for other members stays as it is. */
function make(context: Context, wanted: Wanted): Made & { readonly mechanism: string } {
  const { folder, hasAuthority, members, clients } = wanted;
  const { clock, random, catalog } = context.environment;
  const others =
    hasAuthority && members.length > 0
      ? membersIn(folder, new Set(members.map(({ id }) => id)), offerOfVendor(context))
      : { members: [], mechanism: null };
  const mechanism = wanted.mechanism ?? others.mechanism ?? usualMechanism(catalog(), members.length);
  const authority = hasAuthority
    ? { certificate: read(join(folder, 'ca.crt')), key: read(join(folder, 'ca.key')) }
    : null;
  const all = clusterFiles({ members: [...others.members, ...members], clients, mechanism, authority, clock, random });
  const isTheirs = (path: string): boolean => others.members.some(({ id }) => path.startsWith(`${id}/`));
  return {
    mechanism,
    folder,
    configurations: members.map(({ id }) => join(folder, id, 'node.yaml')),
    clients: clients.map(({ name }) => join(folder, 'clients', name)),
    kept: writeFiles(folder, new Map([...all].filter(([path]) => !isTheirs(path)))),
  };
}

/** What somebody tells the cluster once the newcomer runs. */
function letIn(folder: string, { id, address }: NewMember): string {
  const publicKey = publicKeyOf(read(join(folder, id, 'signing.key')));
  return `hypersync members add ${id}=${address} --public-key ${publicKey}`;
}

function textOf({ folder, configurations, clients, kept }: Made, invitations: readonly string[]): string {
  const forNodes = [
    `${folder} has an authority (ca.key: keep it safe) and a folder for each node.`,
    ...(kept.length === 0 ? [] : [`What was there stays as it is: ${kept.join(', ')}.`]),
    'Copy each folder to its host and start the node there, or all of them here:',
    ...configurations.map((path) => `  hypersync serve --config ${quoted(path)}`),
    ...(invitations.length === 0
      ? []
      : ['Then, where a member runs, let in who is new:', ...invitations.map(indented)]),
  ];
  return [
    ...(configurations.length === 0 ? [] : forNodes),
    ...(clients.length === 0
      ? []
      : ['For applications: ca.crt, client.crt and client.key in', ...clients.map(indented)]),
  ].join('\n');
}

const quoted = (path: string): string => (/^[\w./-]+$/.test(path) ? path : JSON.stringify(path));
const indented = (line: string): string => `  ${line}`;

/** `name=role,name=role`. Throws HS-1002. */
function clientsOf(text: string | undefined): readonly ClientIdentity[] {
  if (text === undefined) return [];
  const clients = text.split(',').map((part): ClientIdentity => {
    const [, name = '', word = ''] = /^([a-z0-9._-]{1,64})=([a-z]+)$/.exec(part.trim()) ?? [];
    const role = ROLES.find((one) => one === word);
    if (role !== undefined && !/^\.+$/.test(name)) return { name, role };
    throw wrongUsage(
      `--clients: ${JSON.stringify(part.slice(0, 80))} is not name=role.`,
      `For example: --clients shop=write,grafana=read. Roles are ${ROLES.join(', ')}; names are of a-z 0-9 . _ -`,
    );
  });
  if (new Set(clients.map(({ name }) => name)).size < clients.length) throw wrongUsage('--clients has a name twice.');
  return clients;
}

/** `a=host:port,b=host:port`. Throws HS-1002. */
function membersOf(text: string, folder: string): readonly NewMember[] {
  const members = text.split(',').map((part): NewMember => {
    const [, id = '', address = ''] =
      /^([a-z0-9._-]{1,64})=((?:\[[0-9A-Fa-f:.]+\]|[^\s:[\]]+):\d{1,5})$/.exec(part.trim()) ?? [];
    if (id === '' || /^\.+$/.test(id))
      throw wrongUsage(
        `--nodes: ${JSON.stringify(part.slice(0, 80))} is not name=host:port.`,
        'For example: --nodes a=127.0.0.1:7001,b=127.0.0.1:7002,c=127.0.0.1:7003. Names are of a-z 0-9 . _ -',
      );
    const key = join(folder, id, 'signing.key');
    const signingKey = existsSync(key) ? read(key) : null;
    return { id, address, ...servicesBeside(address), signingKey, joins: existsSync(join(folder, 'ca.key')) };
  });
  if (new Set(members.map(({ id }) => id)).size < members.length) throw wrongUsage('--nodes has a name twice.');
  if (new Set(members.map(({ address }) => address)).size < members.length)
    throw wrongUsage('--nodes has an address twice.');
  return members;
}

/** Clients a hundred above the port for peers; a thousand above it the API, for this machine only. */
function servicesBeside(address: string): Pick<NewMember, 'clientAddress' | 'apiAddress'> {
  const port = Number(address.slice(address.lastIndexOf(':') + 1));
  if (port > 64_000) return { clientAddress: null, apiAddress: null };
  return { clientAddress: listeningAt(address, 100), apiAddress: `127.0.0.1:${port + 1000}` };
}

const read = (path: string): string => Buffer.from(readBytes(path, LIMITS.keyFileBytes)).toString();

/** Certificates are replaced; keys and configurations that are there are not: others rely on them. Returns the latter. */
export function writeFiles(folder: string, files: ReadonlyMap<string, ClusterFile>): readonly string[] {
  const kept: string[] = [];
  try {
    for (const [path, { text, secret }] of files) {
      const target = join(folder, path);
      mkdirSync(dirname(target), { recursive: true });
      if (existsSync(target) && /(?:signing\.key|ca\.key|node\.yaml)$/.test(path)) {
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
