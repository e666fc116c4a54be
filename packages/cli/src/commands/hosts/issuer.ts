/** @file The commands that move an issuer and replace its CA. */
import { existsSync } from 'node:fs';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { IssuerClient } from '@hypersync/base/enrollment';
import type { Member } from '@hypersync/enrollment';
import { openClusterFile } from '@hypersync/host';
import { formatAddress, parseAddress } from '@hypersync/network';
import { readConfiguration, uncheckedOffer } from '../../configuration.ts';
import { usageError, type Context } from '../../context.ts';
import { quotedList } from '../../report.ts';
import { addressFlag, certificateLifetime, PEER_PORT } from './flags.ts';
import {
  HOST_ISSUER,
  ownAuthorityHash,
  ownIssuerAddress,
  ownIssuerFolder,
  requireIssuer,
  runIssuer,
  stopIssuer,
} from './host-issuer.ts';
import { HostNode, ISSUER_PORT_OFFSET } from './host-node.ts';
import { lockHost, requireRoot, requireServices, runInstaller } from './machine.ts';
import { apiOf } from './node-services.ts';
import { renewCertificate, reportRenewal, type Renewal } from './renew.ts';

export interface StartFlags {
  readonly newCa?: boolean;
  readonly address?: string;
  readonly certificateLifetime?: string;
}

export interface UseFlags {
  readonly caHash?: string;
}

const DEFAULT_PORT = PEER_PORT + ISSUER_PORT_OFFSET;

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
  await stopIssuer(context);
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
  const authority = ownAuthorityHash();
  if (node !== null && existsSync(node.configuration)) await switchTo(context, node, ownIssuerAddress(), authority);

  const lines = [
    `The issuer listens at ${address}. On every other member, run:`,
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
  const isOwn = HOST_ISSUER.exists && HOST_ISSUER.readSettings().address === given;
  return reportRenewal(context, node, await switchTo(context, node, isOwn ? ownIssuerAddress() : given, caHash));
}

/** Changes nothing unless the issuer answers, and knows this member. */
async function switchTo(
  context: Context,
  node: HostNode,
  address: string,
  caHash: string | undefined,
): Promise<Renewal> {
  const before = { issuer: node.enrollment.issuer, authorities: node.read('ca.crt') };
  if (caHash !== undefined && !node.trusts(caHash)) {
    const { authorities } = await IssuerClient.pinned(address, caHash, context.environment.interrupted);
    node.write('ca.crt', authorities + before.authorities);
  }
  node.updateEnrollment({ issuer: address });
  const certificate = node.read('node.crt');
  try {
    return await renewCertificate(context, node, false);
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
  const caHash = ownAuthorityHash();
  const facts = { address: HOST_ISSUER.readSettings().address, caHash, trustsPreviousCa: HOST_ISSUER.isReplacing };
  report.result({ schemaVersion: 1, kind: 'issuer', ...facts }, lines.join('\n'));
  return 0;
}
