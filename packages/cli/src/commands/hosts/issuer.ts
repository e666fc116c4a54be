/** @file The commands that start, move, save and restore an issuer. */
import { X509Certificate } from 'node:crypto';
import { existsSync, statSync } from 'node:fs';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { refuseForeignLinks } from '@hypersync/base/foreign-folder';
import { IssuerClient, requireUnexpired } from '@hypersync/base/enrollment';
import {
  backupOf,
  readBackup,
  requireMayTakeOver,
  restoreBackup,
  takeOver,
  writeHostSettings,
  type Member,
} from '@hypersync/enrollment';
import { issuerAddressOf } from '@hypersync/enrollment/ports';
import { readClusterFile } from '@hypersync/host';
import { certificatesIn } from '@hypersync/network/issuing';
import { publicKeyOf } from '@hypersync/server/configuration';
import { readConfiguration, uncheckedOffer } from '../../configuration.ts';
import { absolute, usageError, type Context } from '../../context.ts';
import { plain } from '../../report.ts';
import { reportIssuer } from './ca-change.ts';
import { checkWritable, writeForCaller } from './caller-files.ts';
import { addressFlag, certificateLifetime, checkCaHash, ISSUER_PORT } from './flags.ts';
import {
  DELETE_ISSUER,
  HOST_ISSUER,
  ownAuthorityHash,
  ownIssuerAddress,
  ownIssuerFolder,
  requireIssuer,
  runIssuer,
  stopIssuer,
  syncIssuer,
} from './host-issuer.ts';
import { HostNode } from './host-node.ts';
import { lockHost, requireRoot, requireServices, runInstaller } from './machine.ts';
import { apiOf } from './node-services.ts';
import { issuerHostSettings, renewCertificate, reportRenewal, type Renewal } from './renew.ts';

export interface StartFlags {
  readonly newCa?: boolean;
  readonly address?: string;
  readonly certificateLifetime?: string;
}

export interface UseFlags {
  readonly caHash?: string;
}

interface KnownCluster {
  readonly mechanism: string;
  readonly members: readonly Member[];
  /** Whether the node has reported this while it had a quorum. */
  readonly isCurrent: boolean;
}

/** Starts an issuer from a directory that was copied here, or with a new CA. */
export async function startIssuer(context: Context, flags: StartFlags): Promise<number> {
  const { clock, random } = context.environment;
  const lifetimeMs = certificateLifetime(flags.certificateLifetime);
  requireServices(context, 'issuer start');
  using _ = lockHost();
  const own = HOST_ISSUER.exists ? certificatesIn(HOST_ISSUER.readTrusted()) : [];
  if (flags.newCa !== true) {
    if (own.length === 0)
      throw new HyperSyncError(codes.noIssuer, `${HOST_ISSUER.path} holds no issuer.`, {
        hint: 'Run sudo hypersync issuer restore FILE with a backup of the issuer. If there is none, pass --new-ca.',
      });
    requireUsable(context, own, HOST_ISSUER.path);
    const signingKey = HostNode.find()?.read('signing.key');
    requireMayTakeOver(HOST_ISSUER, signingKey === undefined ? null : publicKeyOf(signingKey));
    return await launch(context, flags, () => {});
  }

  const node = own.length === 0 ? HostNode.require() : HostNode.find();
  const isPresent = isOfThisCluster(own);
  const address = flags.address ?? (isPresent ? HOST_ISSUER.readSettings().address : undefined);
  return await launch(context, { ...flags, ...(address !== undefined && { address }) }, (cluster) => {
    // A repeated command goes on with the change that it has started.
    if (isPresent && own.length > 1 && clock.now() < own[0].validToDate.getTime()) return;
    const { mechanism, members } = isPresent ? HOST_ISSUER.readState() : cluster!;
    const settings = isPresent ? HOST_ISSUER.readSettings() : { address: '', certificateLifetimeMs: lifetimeMs };
    const previousAuthorities = isPresent ? own.join('') : node!.read('ca.crt');
    HOST_ISSUER.create(
      { mechanism, members, expect: 0, localMember: null, settings, previousAuthorities },
      clock,
      random,
    );
  });
}

/** Runs `issuer restore`, which starts an issuer on this host from a backup. */
export async function restoreIssuer(context: Context, flags: StartFlags, file: string): Promise<number> {
  requireServices(context, 'issuer restore');
  const backup = readBackup(absolute(context.environment, file));
  using _ = lockHost();
  requireUsable(context, backup.authorities, file);
  return await launch(context, flags, () => restoreBackup(HOST_ISSUER, backup));
}

/** Runs `issuer backup`, which writes the issuer's files, including the CA's key, to one file. */
export async function backUpIssuer(context: Context, named: string): Promise<number> {
  if (named === '-') throw usageError("The backup contains the CA's key, so it is not printed.", 'Name a file.');
  const file = absolute(context.environment, named);
  const folder = requireIssuer('issuer backup');
  checkWritable(file);
  refuseOtherContent(file);
  await syncIssuer(
    context,
    'The backup may lack the latest revocations, which a restored issuer learns from the cluster.',
  );
  writeForCaller(context, file, backupOf(folder));
  context.report.result(
    { schemaVersion: 1, kind: 'issuer-backup', file, caHash: ownAuthorityHash() },
    plain(`${file} has the issuer's files, with the CA's key unencrypted. Keep it secret, and on another host.`),
  );
  return 0;
}

/** A backup may replace only a backup of a CA that this issuer trusts. Any other may be its CA's last copy. */
function refuseOtherContent(file: string): void {
  if (!existsSync(file) || statSync(file).size === 0) return;
  try {
    const [{ raw }] = readBackup(file).authorities as [X509Certificate];
    if (certificatesIn(HOST_ISSUER.readTrusted()).some((own) => own.raw.equals(raw))) return;
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
  }
  throw usageError(
    `${file} holds something other than a backup of this issuer's CA, which would be lost.`,
    'Name another file, or delete this one first.',
  );
}

/** Whether these CAs include the newest one that this host's node, or else its issuer, knows. */
function isOfThisCluster(authorities: readonly X509Certificate[]): boolean {
  const known = HostNode.find()?.read('ca.crt') ?? (HOST_ISSUER.exists ? HOST_ISSUER.readTrusted() : null);
  return known === null || authorities.some(({ raw }) => raw.equals(new X509Certificate(known).raw));
}

function requireUsable({ environment }: Context, authorities: readonly X509Certificate[], source: string): void {
  requireUnexpired(authorities[0]!, environment.clock.now());
  if (isOfThisCluster(authorities)) return;
  throw new HyperSyncError(
    codes.wrongCluster,
    `The CA in ${source} is that of another cluster, or has been replaced. Nothing has changed.`,
    {
      hint: "Use a copy with the cluster's newest CA. If there is none, run sudo hypersync issuer start --new-ca.",
    },
  );
}

/**
 * Runs the issuer on this host, and points the host's member at it.
 * @param prepare Fills the issuer's directory while its service is stopped.
 */
async function launch(
  context: Context,
  flags: StartFlags,
  prepare: (cluster: KnownCluster | null) => void,
): Promise<number> {
  const found = HostNode.find();
  const node = found !== null && existsSync(found.configuration) ? found : null;
  if (flags.newCa === true && found !== node)
    throw new HyperSyncError(codes.notFounded, 'A cluster can change its CA only once it has started.');
  const cluster = node === null ? null : await knownCluster(context, node);
  const ownAddress = cluster?.members.find(({ id }) => id === node?.name)?.address || found?.enrollment.address;
  if (flags.address === undefined && ownAddress === undefined)
    throw usageError('This host is not a member, so the issuer needs --address HOST[:PORT].');
  const address = flags.address === undefined ? issuerAddressOf(ownAddress!) : addressFlag(flags.address, ISSUER_PORT);

  await runInstaller(context, ['services', 'install']);
  await stopIssuer(context);
  await ownIssuerFolder(context);
  prepare(cluster);
  const chosen = flags.certificateLifetime !== undefined && {
    certificateLifetimeMs: certificateLifetime(flags.certificateLifetime),
  };
  HOST_ISSUER.writeSettings({ ...HOST_ISSUER.readSettings(), ...chosen, address });
  // Every member in an old copy may have been replaced since.
  const members = cluster?.isCurrent === true && { members: cluster.members };
  HOST_ISSUER.writeState({ ...HOST_ISSUER.readState(), ...members, epoch: 0, localMember: found?.name ?? null });
  const formerHost = node && issuerHostSettings(node, HOST_ISSUER);
  if (formerHost !== null) writeHostSettings(HOST_ISSUER, formerHost);
  takeOver(HOST_ISSUER, context.environment.clock.now());
  await runIssuer(context);
  if (node !== null) await switchTo(context, node, ownIssuerAddress(), ownAuthorityHash());
  return reportIssuer(
    context,
    HOST_ISSUER.readState().members.some(({ id }) => id !== node?.name),
  );
}

/** Asks the host's node for the members. If it is down, as when its certificate has expired, its files must do. */
async function knownCluster(context: Context, node: HostNode): Promise<KnownCluster> {
  const { peers, protocol } = readConfiguration(context, { config: node.configuration }, uncheckedOffer(context));
  type Listed = readonly {
    readonly id: string;
    readonly address?: string | null;
    readonly publicKey?: string | null;
  }[];
  const known = (members: Listed): Omit<KnownCluster, 'isCurrent'> => ({
    mechanism: protocol.type ?? '',
    // The record of a founder has no address.
    members: members.map(({ id, address, publicKey }) => ({
      id,
      address: address || (peers.find((peer) => peer.id === id)?.address ?? ''),
      publicKey: publicKey ?? '',
    })),
  });
  try {
    const { members, mayStillFail } = await apiOf(context, node).call('listMembers');
    return { ...known(members), isCurrent: mayStillFail >= 0 };
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    refuseForeignLinks(node.clusterFile);
    const recorded = existsSync(node.clusterFile) ? (await readClusterFile(node.clusterFile)).found : null;
    return { ...known(recorded?.members ?? peers), isCurrent: false };
  }
}

/** Points this member at an issuer that has moved or has a new CA. */
export async function useIssuer(context: Context, { caHash }: UseFlags, named: string): Promise<number> {
  checkCaHash(caHash);
  const given = addressFlag(named, ISSUER_PORT, 'The address');
  requireRoot('issuer use');
  const node = HostNode.require();
  const isOwn = HOST_ISSUER.exists && HOST_ISSUER.readSettings().address === given;
  const renewal = await switchTo(context, node, isOwn ? ownIssuerAddress() : given, caHash);
  if (HOST_ISSUER.exists && !isOwn)
    context.report.note(`If the issuer has left this host, delete its copy of the CA's key: ${DELETE_ISSUER}`);
  return reportRenewal(context, node, renewal);
}

/** Changes nothing unless the issuer answers, and knows this member. */
export async function switchTo(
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
    return await renewCertificate(context, node, { isForced: false });
  } catch (thrown) {
    if (node.read('node.crt') === certificate) {
      node.updateEnrollment({ issuer: before.issuer });
      node.write('ca.crt', before.authorities);
    }
    throw thrown;
  }
}
