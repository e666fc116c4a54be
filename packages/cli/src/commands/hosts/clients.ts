/** @file Issues, lists and revokes the certificates of clients. */
import { X509Certificate } from 'node:crypto';
import { existsSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import type { Role } from '@hypersync/access';
import { isHyperSyncError, LIMITS, readUserText } from '@hypersync/base';
import { isClientKey, mergeKeyRecords, type KeyRecord } from '@hypersync/base/key-records';
import { digestOf, ISSUER_NAME, listOtherRecords, listIssued, Signer } from '@hypersync/enrollment';
import { apiAddressOf, issuerAddresses } from '@hypersync/enrollment/ports';
import { withRevocations, type RevokedKey } from '@hypersync/host';
import { formatAddress, splitAddress } from '@hypersync/network';
import { activeCatalog } from '../../catalog.ts';
import { absolute, usageError, type Context } from '../../context.ts';
import { readCredentialRecord, type CredentialRecord } from '../../remote/credential-record.ts';
import { namedApis, remoteOf, type NodeFlags } from '../../remote/endpoints.ts';
import type { Remote } from '../../remote/remote.ts';
import { plain, table } from '../../report.ts';
import { shellCommand } from '../../shell-command.ts';
import { changeSettings, planChange, type ChangeFlags } from '../access/change.ts';
import { createFolderForCaller, writeForCaller } from './caller-files.ts';
import { ISSUERS_FILE, issuersText } from './client-renewal.ts';
import { checkedName, lifetimeFlag } from './flags.ts';
import { hasIssuer, HOST_ISSUER, requireIssuer, syncIssuer } from './host-issuer.ts';
import { CLIENT_PORT_OFFSET, HostNode } from './host-node.ts';

const DAY_MS = 86_400_000;

const NO_RECORDS =
  'The cluster records only the certificates from hypersync clients issue. To revoke one from hypersync certs or from your own CA, run hypersync clients revoke --file DIRECTORY/clients/NAME/client.crt.';

export interface IssueFlags {
  readonly role: Role;
  readonly out?: string;
  readonly expires?: string;
  readonly temporary?: boolean;
}

export interface RevokeFlags extends ChangeFlags {
  readonly file?: string;
  readonly keyId?: string;
  readonly member?: boolean;
}

/** Issues a certificate for a client, and writes it to a folder with its key and the CA. */
export async function issueClient(context: Context, flags: IssueFlags, name: string): Promise<number> {
  const { environment, report } = context;
  checkedName(name, 'The client name');
  const lifetimeMs = lifetimeFlag(flags.expires ?? '365d', '--expires', '1m', '1825d');
  const issuer = requireIssuer('clients issue');
  const { members, founders } = issuer.readState();
  const nodes = members.length > 0 ? members : founders;
  if (name === ISSUER_NAME || nodes.some(({ id }) => id === name))
    throw usageError(`The name "${name}" belongs to a member or to the issuer.`, 'Choose another name for the client.');
  const folder = absolute(environment, flags.out ?? name);
  const files = { ca: `${folder}/ca.crt`, cert: `${folder}/client.crt`, key: `${folder}/client.key` };
  const taken = Object.values(files).find((path) => existsSync(path));
  if (taken !== undefined)
    throw usageError(
      `${taken} already exists.`,
      `To renew those credentials, run ${shellCommand(['clients', 'renew', folder], {})}. For new ones, pass another directory with --out.`,
    );

  createFolderForCaller(context, folder);
  const signer = new Signer(issuer, environment.clock, environment.random);
  const { ca, certificate, key } = signer.issueClient(
    { name, role: flags.role, isTemporary: flags.temporary || undefined },
    lifetimeMs,
  );
  writeForCaller(context, files.ca, ca);
  writeForCaller(context, files.cert, certificate);
  writeForCaller(context, files.key, key);
  writeForCaller(
    context,
    `${folder}/${ISSUERS_FILE}`,
    issuersText(issuerAddresses(issuer.readSettings().address, nodes)),
  );

  const { publicKey, validToDate } = new X509Certificate(certificate);
  const synced = await syncIssuer(
    context,
    "The cluster has not recorded the credentials yet. They work unless it has retired this issuer's CA.",
  );
  if (synced?.recorded?.includes(digestOf(publicKey)) === false)
    report.warn(
      "The cluster's record is full, so only the issuer knows this client. Run sudo hypersync issuer backup FILE.",
    );
  const expires = validToDate.toISOString();
  const clients = nodes
    .flatMap(({ address }) => splitAddress(address) ?? [])
    .map(({ host, port }) => formatAddress({ host, port: port + CLIENT_PORT_OFFSET }));
  const lines = [
    `${folder} has the credentials of the client "${name}", with the role ${flags.role}, until ${expires}. For example:`,
    `  ${shellCommand(['get', 'greeting'], { clients: clients.join(','), ...files })}`,
    ...(flags.temporary === true
      ? []
      : [
          `To keep them valid, let a timer on the application's host run: ${shellCommand(['clients', 'renew', folder], {})}`,
        ]),
  ];
  const facts = { name, role: flags.role, folder, expires, clients };
  report.result({ schemaVersion: 1, kind: 'client-credentials', ...facts }, lines.map(plain).join('\n'));
  return 0;
}

/** Lists the certificates that the issuer and the cluster have on record, with their state. */
export async function listClients(context: Context, flags: NodeFlags): Promise<number> {
  using cleanup = new DisposableStack();
  const recorded = await readIfUp(context, () => reachCluster(context, flags, cleanup));
  if (recorded?.isFull === true && !readsIssuer())
    throw usageError(
      "The cluster's record is full, so a list from this host could lack valid clients.",
      "Run the command with sudo on the issuer's host, which knows every key.",
    );
  const keys = knownKeys(recorded);
  const now = context.environment.clock.now();
  const retired = keys.filter(({ role }) => role === 'authority').map(({ authority }) => authority);
  const stateOf = ({ sha256, role, authority, expires, isRevoked }: KeyRecord): string => {
    if (expires < now) return 'expired';
    const isRetired = role !== 'member' && retired.includes(authority);
    if (isRevoked || isRetired || recorded?.revoked.some((key) => key.sha256 === sha256)) return 'revoked';
    return recorded === null ? 'unknown' : 'valid';
  };
  // Only the issuer knows when the certificates of members expire.
  const clients = keys
    .filter((key) => isClientKey(key) || (key.role === 'member' && readsIssuer()))
    .toSorted((a, b) => a.name.localeCompare(b.name) || a.expires - b.expires)
    .map((key) => ({
      name: key.name,
      role: key.role,
      state: stateOf(key),
      expires: new Date(key.expires).toISOString(),
      sha256: key.sha256,
    }));
  const rows = clients.map(({ name, role, state, expires, sha256 }) => [
    name,
    role,
    state,
    expires,
    sha256.slice(0, 12),
  ]);
  context.report.result(
    { schemaVersion: 1, kind: 'clients', clients },
    rows.length === 0
      ? `No certificate is on record. ${NO_RECORDS}`
      : plain(table([['name', 'role', 'state', 'expires', 'key'], ...rows])),
  );
  return 0;
}

const readsIssuer = (): boolean => process.geteuid?.() === 0 && hasIssuer();

function knownKeys(recorded: CredentialRecord | null): readonly KeyRecord[] {
  return mergeKeyRecords(
    recorded?.keys ?? [],
    readsIssuer() ? [...listIssued(HOST_ISSUER), ...listOtherRecords(HOST_ISSUER)] : [],
  );
}

/** Returns null if the cluster does not answer, and the issuer's files have to do. */
async function readIfUp(context: Context, reach: () => Promise<NodeFlags>): Promise<CredentialRecord | null> {
  try {
    return await readCredentialRecord(remoteOf(context, await reach()));
  } catch (thrown) {
    if (!isHyperSyncError(thrown) || !readsIssuer()) throw thrown;
    context.report.warn(`The revocations are not known. ${thrown.message}`);
    return null;
  }
}

/** On an issuer's host without a node, it adds the flags with which the command calls the members as the issuer. */
async function reachCluster<Flags extends NodeFlags>(
  context: Context,
  flags: Flags,
  cleanup: DisposableStack,
): Promise<Flags> {
  const isNamed = flags.config !== undefined || namedApis(context, flags) !== null;
  if (isNamed || !readsIssuer() || HostNode.find() !== null) return flags;
  const { up = [] } = (await syncIssuer(context, 'The issuer does not know which members are up.')) ?? {};
  const { members, mechanism } = HOST_ISSUER.readState();
  const apis = members
    .filter(({ id }) => up.length === 0 || up.includes(id))
    .map(({ address }) => `https://${apiAddressOf(address)}`);
  const trustsRelays =
    activeCatalog(context).mechanisms.find(({ id }) => id === mechanism)?.capabilities.faults === 'crash';

  const { clock, random } = context.environment;
  const { ca, certificate, key } = new Signer(HOST_ISSUER, clock, random).ownCredentials();
  const { path } = cleanup.use(mkdtempDisposableSync('/run/hypersync-issuer-'));
  const write = (name: string, content: string): string => {
    writeFileSync(`${path}/${name}`, content, { mode: 0o600 });
    return `${path}/${name}`;
  };
  const api = (trustsRelays ? apis.slice(0, 1) : apis).join(',');
  return {
    ...flags,
    api,
    ca: write('ca.crt', ca),
    cert: write('client.crt', certificate),
    key: write('client.key', key),
  };
}

/** Adds keys to the cluster's security settings, through which they reach every member, also one that is down. */
export async function revokeClient(context: Context, given: RevokeFlags, name: string | undefined): Promise<number> {
  const { file, keyId, member } = given;
  if ([name, file, keyId].filter((one) => one !== undefined).length !== 1)
    throw usageError('Name either a client or, with --file, a certificate or, with --key-id, a key.');
  if (keyId !== undefined && !/^[0-9a-f]{12,64}$/.test(keyId))
    throw usageError('--key-id needs at least 12 hex digits, as hypersync clients list prints them.');
  const inFile = file === undefined ? null : keyInFile(context, file);
  using cleanup = new DisposableStack();
  const flags = await reachCluster(context, given, cleanup);
  const remote = remoteOf(context, flags);
  const recorded = await readCredentialRecord(remote);
  if (name !== undefined && recorded.isFull === true && !readsIssuer())
    throw usageError(
      `The cluster's record is full, so it may lack keys of ${JSON.stringify(name.slice(0, 80))}. Nothing has changed.`,
      "Run the command with sudo on the issuer's host, which knows every key, or name one key with --file or --key-id.",
    );
  const all = knownKeys(recorded).filter((key) => isClientKey(key) || key.role === 'member');
  const prefix = keyId ?? inFile?.sha256;
  const known = all.filter((key) => (prefix === undefined ? key.name === name : key.sha256.startsWith(prefix)));
  if (known.length === 0 && inFile === null)
    throw usageError(
      `There is no record of a certificate for ${JSON.stringify((name ?? keyId)!.slice(0, 80))}.`,
      all.length === 0
        ? NO_RECORDS
        : "Run sudo hypersync clients list on the issuer's host to see the names and keys, or pass a certificate with --file.",
    );
  if (member !== true)
    await requireNoMember(remote, known.length > 0 ? known.filter((key) => !key.isRevoked) : [inFile!]);

  const now = context.environment.clock.now();
  // A recorded expiry can be out of date. The bound is a whole day, because Byzantine members need equal requests.
  const today = now - (now % DAY_MS);
  const keys = known.map((key) => ({
    name: key.name,
    sha256: key.sha256,
    expires: key.isRevoked ? key.expires : Math.max(key.expires, today),
  }));
  const plan = await planChange(context, flags, {});
  const command = {
    words: ['clients', 'revoke', ...(name === undefined ? [] : [name])],
    flags: { file, keyId, member },
  };
  return await changeSettings(context, flags, command, {
    ...plan,
    after: withRevocations(plan.after, [...keys, ...(inFile === null ? [] : [inFile])], now),
  });
}

async function requireNoMember(remote: Remote, keys: readonly RevokedKey[]): Promise<void> {
  const { members } = await remote.call('listMembers');
  const member = members.find(({ id }) => keys.some((key) => key.name === id));
  if (member === undefined) return;
  throw usageError(
    `"${member.id}" is a member, and the others would refuse a node with this key from then on.`,
    'If that is what you want, because the key is stolen or is that of a former host, pass --member.',
  );
}

function keyInFile({ environment }: Context, file: string): RevokedKey {
  const pem = readUserText(absolute(environment, file), LIMITS.keyFileBytes);
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(pem);
  } catch {
    // The constructor only parses, so every error means that the text is no certificate.
    throw usageError(`${file} does not contain a certificate in PEM format.`);
  }
  if (certificate.ca) throw usageError(`${file} is the certificate of a CA, not of a client.`);
  return {
    name: (/^CN=(.*)$/m.exec(certificate.subject ?? '')?.[1] ?? 'unnamed').replaceAll(/[^\w.@-]/g, '_').slice(0, 64),
    sha256: digestOf(certificate.publicKey),
    expires: certificate.validToDate.getTime(),
  };
}
