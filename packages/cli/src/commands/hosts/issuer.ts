/** @file Starts, moves, replaces and removes the issuer of a host. */
import { chmodSync, existsSync, lchownSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { cannotWrite, codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { authorityHash, IssuerClient } from '@hypersync/base/enrollment';
import type { IssuerFolder, Member } from '@hypersync/enrollment';
import { openClusterFile } from '@hypersync/host';
import { formatAddress, loopbackHost, parseAddress } from '@hypersync/network';
import { readConfiguration, uncheckedOffer } from '../../configuration.ts';
import { usageError, type Context } from '../../context.ts';
import { quotedList } from '../../report.ts';
import { addressFlag, certificateLifetime, PEER_PORT } from './flags.ts';
import { HOST_ISSUER, HostNode, ISSUER_PORT_OFFSET } from './host-node.ts';
import {
  idsOf,
  lastLogged,
  lockHost,
  removeUnits,
  requireRoot,
  requireServices,
  runInstaller,
  systemctl,
} from './machine.ts';
import { apiOf } from './node-services.ts';
import { renewCertificate, reportRenewal } from './renew.ts';

export interface StartFlags {
  readonly newCa?: boolean;
  readonly address?: string;
  readonly certificateLifetime?: string;
}

export interface UseFlags {
  readonly caHash?: string;
}

const UNIT = 'hypersync-issuer.service';
const DEFAULT_PORT = PEER_PORT + ISSUER_PORT_OFFSET;
const START_MS = 60_000;

/** @throws HS-2906 for a user other than root, and HS-2908 on another host than the issuer's. */
export function requireIssuer(command: string): IssuerFolder {
  requireRoot(command);
  if (HOST_ISSUER.exists) return HOST_ISSUER;
  const address = HostNode.find()?.enrollment.issuer;
  if (address === undefined) throw new HyperSyncError(codes.noIssuer, 'This host has no issuer.');
  throw new HyperSyncError(codes.noIssuer, `The issuer of this cluster is at ${address}, not on this host.`, {
    hint: 'Run the command there. If that host is lost, see hypersync issuer start --help.',
  });
}

/** Returns the loopback address of this host's issuer; null unless it has one with this CA. */
export function issuerAddressOn(folder: IssuerFolder, authority: string): string | null {
  if (!folder.exists || authorityHash(folder.readAuthority().certificate) !== authority) return null;
  return formatAddress({ host: loopbackHost(), port: parseAddress(folder.readSettings().address).port });
}

/** Creates the issuer's directory, or takes over a copied one. Its user is not that of the nodes. */
export async function ownIssuerFolder(context: Context): Promise<void> {
  const { uid, gid } = await idsOf(context, 'hypersync-issuer');
  const { path } = HOST_ISSUER;
  try {
    mkdirSync(path, { recursive: true, mode: 0o700 });
    chmodSync(path, 0o700);
    for (const name of ['.', ...readdirSync(path)]) lchownSync(HOST_ISSUER.file(name), uid, gid);
  } catch (cause) {
    throw cannotWrite(path, cause);
  }
}

/** Starts the service, and waits until it answers. */
export async function runIssuer(context: Context): Promise<void> {
  const { interrupted: signal } = context.environment;
  await systemctl(context, 'enable', '--quiet', '--now', UNIT);
  const authority = authorityHash(HOST_ISSUER.readAuthority().certificate);
  const deadline = performance.now() + START_MS;
  for (;;) {
    try {
      return void (await IssuerClient.pinned(issuerAddressOn(HOST_ISSUER, authority)!, authority, signal));
    } catch (thrown) {
      if (!isHyperSyncError(thrown)) throw thrown;
      if (performance.now() > deadline)
        throw new HyperSyncError(
          codes.serviceFailed,
          `The issuer has not started. Its journal ends with: ${await lastLogged(context, UNIT)}`,
        );
    }
    await delay(100, undefined, { signal });
  }
}

export async function removeIssuer(context: Context): Promise<void> {
  await removeUnits(context, [UNIT]);
  rmSync(HOST_ISSUER.file('issuer.json'), { force: true });
  rmSync(HOST_ISSUER.path, { recursive: true, force: true });
}

/** Starts an issuer from a directory that was copied here, or with a new CA. */
export async function startIssuer(context: Context, flags: StartFlags): Promise<number> {
  const lifetimeMs = certificateLifetime(flags.certificateLifetime);
  requireServices(context, 'issuer start');
  using _ = lockHost();
  const node = flags.newCa === true ? HostNode.require() : HostNode.find();
  if (flags.newCa !== true && !HOST_ISSUER.exists)
    throw new HyperSyncError(codes.noIssuer, `${HOST_ISSUER.path} holds no issuer.`, {
      hint: 'Stop the issuer on its present host, and copy that directory here. If it is lost, pass --new-ca.',
    });
  const cluster = node === null ? null : await knownCluster(context, node);
  const ownAddress = cluster?.members.find(({ id }) => id === node?.name)?.address ?? node?.enrollment.address;
  const address = issuerAddress(flags.address, ownAddress);

  await runInstaller(context, ['services', 'install']);
  await removeUnits(context, [UNIT]);
  await ownIssuerFolder(context);
  if (flags.newCa === true) {
    const { clock, random } = context.environment;
    const settings = { address, certificateLifetimeMs: lifetimeMs };
    const state = { ...cluster!, expect: 0, localMember: node!.name };
    HOST_ISSUER.create({ ...state, settings, previousAuthorities: node!.read('ca.crt') }, clock, random);
  } else {
    const { certificateLifetimeMs } =
      flags.certificateLifetime === undefined ? HOST_ISSUER.readSettings() : { certificateLifetimeMs: lifetimeMs };
    HOST_ISSUER.writeSettings({ address, certificateLifetimeMs });
    HOST_ISSUER.writeState({ ...HOST_ISSUER.readState(), localMember: node?.name ?? null });
  }
  await runIssuer(context);

  const authority = authorityHash(HOST_ISSUER.readAuthority().certificate);
  const lines = [
    `The issuer listens at ${address}. On every member, including this host, run:`,
    `  sudo hypersync issuer use ${address}${HOST_ISSUER.isReplacing ? ` --ca-hash ${authority}` : ''}`,
    ...(HOST_ISSUER.isReplacing
      ? [
          'The members then renew within an hour. Issue new credentials to the clients, and run sudo hypersync issuer retire here.',
        ]
      : []),
  ];
  return reportIssuer(context, lines);
}

function issuerAddress(flag: string | undefined, ownAddress: string | undefined): string {
  if (flag !== undefined) return addressFlag(flag, DEFAULT_PORT);
  if (ownAddress === undefined)
    throw usageError('This host is not a member, so the issuer needs --address HOST[:PORT].');
  const { host, port } = parseAddress(ownAddress);
  return formatAddress({ host, port: port + ISSUER_PORT_OFFSET });
}

interface KnownCluster {
  readonly mechanism: string;
  readonly members: readonly Member[];
}

/** Asks the host's node for the members. If it is down, as when its certificate has expired, its files must do. */
async function knownCluster(context: Context, node: HostNode): Promise<KnownCluster> {
  const { peers, protocol } = readConfiguration(context, { config: node.configuration }, uncheckedOffer(context));
  const mechanism = protocol.type ?? '';
  try {
    const { members } = await apiOf(context, node).request<KnownCluster>('GET', '/v1/cluster/members');
    return { mechanism, members: members.map(({ id, address, publicKey }) => ({ id, address, publicKey })) };
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    const recorded = existsSync(node.clusterFile) ? (await openClusterFile(node.clusterFile, false)).found : null;
    const members = (recorded?.members ?? peers).map(({ id, address, publicKey }) => ({
      id,
      address: address ?? '',
      publicKey: publicKey ?? '',
    }));
    return { mechanism, members };
  }
}

/** Points this member at an issuer that has moved or has a new CA. */
export async function useIssuer(context: Context, { caHash }: UseFlags, named: string): Promise<number> {
  if (caHash !== undefined && !/^sha256:[0-9a-f]{64}$/.test(caHash))
    throw usageError('--ca-hash must be sha256: and 64 hex digits, as hypersync issuer start prints it.');
  const given = addressFlag(named, DEFAULT_PORT, 'The address');
  requireRoot('issuer use');
  const node = HostNode.require();
  const ownAuthority =
    HOST_ISSUER.exists && HOST_ISSUER.readSettings().address === given
      ? authorityHash(HOST_ISSUER.readAuthority().certificate)
      : '';
  const address = issuerAddressOn(HOST_ISSUER, ownAuthority) ?? given;

  const before = { issuer: node.enrollment.issuer, authorities: node.read('ca.crt') };
  if (caHash !== undefined && !node.trusts(caHash)) {
    const { authorities } = await IssuerClient.pinned(address, caHash, context.environment.interrupted);
    node.write('ca.crt', authorities + before.authorities);
  }
  node.updateEnrollment({ issuer: address });
  const certificate = node.read('node.crt');
  try {
    return reportRenewal(context, node, await renewCertificate(context, node, false));
  } catch (thrown) {
    if (node.read('node.crt') === certificate) {
      node.updateEnrollment({ issuer: before.issuer });
      node.write('ca.crt', before.authorities);
    }
    throw thrown;
  }
}

/** Ends a change of the CA. Each member drops the old one when it next asks for a renewal. */
export async function retireAuthority(context: Context): Promise<number> {
  const folder = requireIssuer('issuer retire');
  if (!folder.isReplacing) return reportIssuer(context, ['The issuer has no old CA to retire.']);
  const { members, renewed } = folder.readState();
  const late = members.map(({ id }) => id).filter((id) => !renewed.includes(id));
  if (late.length > 0)
    throw usageError(
      `These members have no certificate from the new CA yet: ${quotedList(late)}.`,
      'On each, run the hypersync issuer use command that hypersync issuer start printed, or remove the member if its host is lost. Then run sudo hypersync renew on each.',
    );
  folder.retirePrevious();
  return reportIssuer(context, [
    'Each member stops trusting the old CA within an hour, or when you run sudo hypersync renew on its host.',
  ]);
}

function reportIssuer({ report }: Context, lines: readonly string[]): number {
  const caHash = authorityHash(HOST_ISSUER.readAuthority().certificate);
  const facts = { address: HOST_ISSUER.readSettings().address, caHash, trustsPreviousCa: HOST_ISSUER.isReplacing };
  report.result({ schemaVersion: 1, kind: 'issuer', ...facts }, lines.join('\n'));
  return 0;
}
