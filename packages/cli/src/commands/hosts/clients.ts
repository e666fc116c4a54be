/** @file Issues, lists and revokes the certificates of clients. */
import { hash, X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import type { Role } from '@hypersync/access';
import { isHyperSyncError, LIMITS, readUserText } from '@hypersync/base';
import { ISSUER_NAME, listIssued, Signer } from '@hypersync/enrollment';
import { withRevocations, type RevokedKey } from '@hypersync/host';
import { formatAddress, splitAddress } from '@hypersync/network';
import { absolute, usageError, type Context } from '../../context.ts';
import { remoteOf, type NodeFlags } from '../../remote/endpoints.ts';
import { plain, table } from '../../report.ts';
import { shellCommand } from '../../shell-command.ts';
import { changeSettings, planChange, readSecurity, type ChangeFlags } from '../access/change.ts';
import { createFolderForCaller, writeForCaller } from './caller-files.ts';
import { checkedName, lifetimeFlag } from './flags.ts';
import { requireIssuer } from './host-issuer.ts';
import { CLIENT_PORT_OFFSET } from './host-node.ts';

export interface IssueFlags {
  readonly role: Role;
  readonly out?: string;
  readonly expires?: string;
}

export interface RevokeFlags extends ChangeFlags {
  readonly file?: string;
}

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
  if (taken !== undefined) throw usageError(`${taken} already exists.`, 'Pass another directory with --out.');

  createFolderForCaller(context, folder);
  const signer = new Signer(issuer, environment.clock, environment.random);
  const { ca, certificate, key } = signer.issueClient({ name, role: flags.role }, lifetimeMs);
  writeForCaller(context, files.ca, ca);
  writeForCaller(context, files.cert, certificate);
  writeForCaller(context, files.key, key);

  const expires = new X509Certificate(certificate).validToDate.toISOString();
  const clients = nodes
    .flatMap(({ address }) => splitAddress(address) ?? [])
    .map(({ host, port }) => formatAddress({ host, port: port + CLIENT_PORT_OFFSET }));
  const lines = [
    `${folder} has the credentials of the client "${name}", with the role ${flags.role}, until ${expires}. For example:`,
    `  ${shellCommand(['get', 'greeting'], { clients: clients.join(','), ...files })}`,
  ];
  const facts = { name, role: flags.role, folder, expires, clients };
  report.result({ schemaVersion: 1, kind: 'client-credentials', ...facts }, lines.map(plain).join('\n'));
  return 0;
}

export async function listClients(context: Context, flags: NodeFlags): Promise<number> {
  const issuer = requireIssuer('clients list');
  const revoked = await readRevoked(context, flags);
  const now = context.environment.clock.now();
  const stateOf = (sha256: string, expires: number): string => {
    if (expires < now) return 'expired';
    if (revoked === null) return 'unknown';
    return revoked.some((key) => key.sha256 === sha256) ? 'revoked' : 'valid';
  };
  const clients = listIssued(issuer).map(({ name, role, sha256, expires }) => ({
    name,
    role,
    state: stateOf(sha256, expires),
    expires: new Date(expires).toISOString(),
    sha256,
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
    plain(table([['name', 'role', 'state', 'expires', 'key'], ...rows])),
  );
  return 0;
}

/** Returns null if the cluster does not answer. */
async function readRevoked(context: Context, flags: NodeFlags): Promise<readonly RevokedKey[] | null> {
  try {
    return (await readSecurity(remoteOf(context, flags))).settings.revoked ?? [];
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    context.report.note(plain(`Warning: The revocations are not known. ${thrown.message}`));
    return null;
  }
}

/** Adds keys to the cluster's security settings, through which they reach every member, also one that is down. */
export async function revokeClient(context: Context, flags: RevokeFlags, name: string | undefined): Promise<number> {
  if ((name === undefined) === (flags.file === undefined))
    throw usageError('Name either a client or, with --file, a certificate.');
  const now = context.environment.clock.now();
  const keys = (name === undefined ? [keyInFile(context, flags.file!)] : keysOf(name)).filter(
    ({ expires }) => expires > now,
  );
  type Listed = { readonly members: readonly { readonly id: string }[] };
  const { members } = await remoteOf(context, flags).request<Listed>('GET', '/v1/cluster/members');
  const member = members.find(({ id }) => keys.some((key) => key.name === id));
  if (member !== undefined)
    throw usageError(
      `"${member.id}" is a member, and revoking its certificate would not end that.`,
      `First run hypersync members remove ${member.id}.`,
    );

  const plan = await planChange(context, flags, {});
  const command = { words: ['clients', 'revoke', ...(name === undefined ? [] : [name])], flags: { file: flags.file } };
  return changeSettings(context, flags, command, { ...plan, after: withRevocations(plan.after, keys, now) });
}

function keysOf(name: string): readonly RevokedKey[] {
  const issued = listIssued(requireIssuer('clients revoke NAME')).filter((one) => one.name === name);
  if (issued.length > 0) return issued.map(({ sha256, expires }) => ({ name, sha256, expires }));
  throw usageError(
    `This issuer has no certificate for ${JSON.stringify(name.slice(0, 80))}.`,
    'Run sudo hypersync clients list to see the names, or pass a certificate with --file. Those of a replaced CA all end with hypersync issuer retire.',
  );
}

function keyInFile({ environment }: Context, file: string): RevokedKey {
  const pem = readUserText(absolute(environment, file), LIMITS.keyFileBytes);
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(pem);
  } catch {
    throw usageError(`${file} does not contain a certificate in PEM format.`);
  }
  if (certificate.ca) throw usageError(`${file} is the certificate of a CA, not of a client.`);
  return {
    name: (/^CN=(.*)$/m.exec(certificate.subject ?? '')?.[1] ?? 'unnamed').replaceAll(/[^\w.@-]/g, '_').slice(0, 64),
    sha256: hash('sha256', certificate.publicKey.export({ type: 'spki', format: 'der' })),
    expires: certificate.validToDate.getTime(),
  };
}
