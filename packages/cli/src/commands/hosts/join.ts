import { codes, decodeUserText, HyperSyncError, isHyperSyncError, LIMITS, readUserText } from '@hypersync/base';
import {
  DESCRIPTION,
  IssuerClient,
  parseInvitation,
  whileIssuerRestarts,
  type ClusterDescription,
  type Invitation,
} from '@hypersync/base/enrollment';
import { probe } from '@hypersync/enrollment/ports';
import { absolute, usageError, type Context } from '../../context.ts';
import { allOf } from '../../remote/read-stream.ts';
import {
  completeMembership,
  enroll,
  followFounding,
  reportDryRun,
  reportOutcome,
  withdraw,
  type Outcome,
} from './enroll.ts';
import { addressFlag, checkedName, nodeName, PEER_PORT, type NodeIdentityFlags } from './flags.ts';
import { hasIssuer, ownAuthorityHash, ownIssuerAddress } from './host-issuer.ts';
import { HostNode, listenAddressesOf } from './host-node.ts';
import { holdPorts, idsOf, lockHost, requireServices, runInstaller } from './machine.ts';
import { requireVacant } from './node-services.ts';
import { adoptRelease } from './release.ts';

export interface JoinFlags extends NodeIdentityFlags {
  readonly wait?: boolean;
}

/** Makes this host a member of the cluster that has issued an invitation. */
export async function join(context: Context, flags: JoinFlags, file: string | undefined): Promise<number> {
  if (file === undefined && flags.wait !== true)
    throw usageError('The invitation is missing.', 'Pass the file that holds it, or - to read it from standard input.');
  if (flags.name !== undefined) checkedName(flags.name, '--name');
  if (flags.address !== undefined) addressFlag(flags.address, PEER_PORT);
  const invitation = file === undefined ? null : await readInvitation(context, file);
  requireServices(context, 'join');
  if (flags.dryRun === true && invitation !== null) return previewJoin(context, flags, invitation);

  const changed = invitation !== null && (HostNode.find()?.enrollment.stage ?? 'joining') === 'joining';
  let outcome = invitation === null ? null : await joinWith(context, flags, invitation);
  const node = HostNode.require();
  if (node.enrollment.stage === 'joining')
    throw usageError(`Node "${node.name}" has not finished joining.`, 'Repeat hypersync join with its invitation.');
  if (outcome === null || (outcome.kind === 'founding' && flags.wait === true))
    outcome = await followFounding(context, node, { waits: true });
  if (changed && node.checkpointDir !== null)
    context.report.note(
      `The cluster requires signed audit checkpoints. Give ${node.path('audit.pub')} to your auditor, and copy ${node.checkpointDir}/${node.name} to another host regularly.`,
    );
  return reportOutcome(context, node, outcome, { changed });
}

async function readInvitation({ environment }: Context, file: string): Promise<Invitation> {
  if (/^hsi1\.[\w-]{20}/.test(file))
    throw usageError(
      'An invitation is a secret, and other users can see the arguments of a command.',
      'Put it in a file, or pass - and send it on standard input.',
    );
  if (file !== '-') return parseInvitation(readUserText(absolute(environment, file), LIMITS.keyFileBytes), file);
  const source = 'Standard input';
  return parseInvitation(decodeUserText(await allOf(environment.stdin(), LIMITS.keyFileBytes, source), source), source);
}

async function joinWith(context: Context, flags: JoinFlags, invitation: Invitation): Promise<Outcome> {
  using _ = lockHost();
  const existing = HostNode.find();
  if (existing === null) return await enroll(context, await prepare(context, flags, invitation), invitation);
  await requireSameCluster(context, existing, invitation);
  return await resume(context, flags, existing, invitation);
}

async function previewJoin(context: Context, flags: JoinFlags, invitation: Invitation): Promise<number> {
  const existing = HostNode.find();
  if (existing === null) {
    const { node, address } = await checkNewcomer(context, flags, invitation);
    return reportDryRun(context, node, { address });
  }
  await requireSameCluster(context, existing, invitation);
  requireSameNode(flags, existing);
  return reportDryRun(context, existing, existing.enrollment);
}

async function requireSameCluster(context: Context, existing: HostNode, invitation: Invitation): Promise<void> {
  if (existing.enrollment.firstAuthority !== invitation.authority && !existing.trusts(invitation.authority))
    throw new HyperSyncError(codes.wrongCluster, `This host has the node "${existing.name}" of another cluster.`, {
      hint: 'To move the host to this cluster, first run sudo hypersync leave.',
    });
  if (existing.enrollment.stage === 'member') await refuseOthersPlace(context, existing, invitation);
}

/** A repeated join succeeds, which must not pass for the replacement of another member. */
async function refuseOthersPlace({ environment }: Context, node: HostNode, invitation: Invitation): Promise<void> {
  const { id, secret, issuer } = invitation;
  let replaces: string | undefined;
  try {
    const client = new IssuerClient(issuer, node.read('ca.crt'), environment.interrupted);
    ({ replaces } = await client.post('/v1/describe', { id, secret }, DESCRIPTION));
  } catch (thrown) {
    // The invitation of a repeated join is used up.
    if (!isHyperSyncError(thrown)) throw thrown;
  }
  if (replaces === undefined || replaces === node.name) return;
  throw new HyperSyncError(
    codes.hostNotReady,
    `The invitation replaces "${replaces}", but this host already has the node "${node.name}".`,
    { hint: 'Run the command on a host without a node.' },
  );
}

/**
 * Goes on from where an earlier `init` or `join` has stopped.
 * @param invitation It may be null only if the host has got past the stage `joining`.
 */
export async function resume(
  context: Context,
  flags: NodeIdentityFlags,
  node: HostNode,
  invitation: Invitation | null,
): Promise<Outcome> {
  const { stage } = node.enrollment;
  requireSameNode(flags, node);
  if (stage === 'member' && (await withdraw(node)) === 'withdrawn') throw noLongerMember(node);
  if (stage === 'joining') return enroll(context, node, invitation!);
  return stage === 'founding' ? followFounding(context, node, { waits: false }) : completeMembership(context, node);
}

/** Refuses to go on with a node that has left, or that has another name or address than the flags give. */
export function requireSameNode({ name, address }: NodeIdentityFlags, node: HostNode): void {
  const { stage, address: ownAddress } = node.enrollment;
  if ((name ?? node.name) !== node.name || addressFlag(address ?? ownAddress, PEER_PORT) !== ownAddress)
    throw new HyperSyncError(codes.hostNotReady, `This host already has the node "${node.name}" at ${ownAddress}.`, {
      hint: 'To start over, run sudo hypersync leave. To change only the address, run hypersync members update, and follow what it prints.',
    });
  if (stage === 'left') throw noLongerMember(node);
}

function noLongerMember({ name }: HostNode): HyperSyncError {
  return new HyperSyncError(codes.enrollmentRefused, `Node "${name}" is no longer a member of its cluster.`, {
    hint: 'Run sudo hypersync leave to delete it. The host can then join with a new invitation.',
  });
}

/** What a host without a node has learned from the checks that change nothing. */
interface Newcomer {
  readonly node: HostNode;
  readonly address: string;
  readonly cluster: ClusterDescription;
  readonly issuer: IssuerClient;
}

async function checkNewcomer(context: Context, flags: JoinFlags, invitation: Invitation): Promise<Newcomer> {
  const { id, secret, authority } = invitation;
  const { interrupted: signal } = context.environment;
  const issuer = await whileIssuerRestarts(signal, () => IssuerClient.pinned(invitation.issuer, authority, signal));
  const cluster = await whileIssuerRestarts(signal, () => issuer.post('/v1/describe', { id, secret }, DESCRIPTION));
  const address = addressFlag(flags.address ?? issuer.localHost!, PEER_PORT);
  const node = new HostNode(nodeName(flags.name ?? cluster.replaces, address));
  requireVacant(node);
  await (await holdPorts(Object.values(listenAddressesOf(address))))[Symbol.asyncDispose]();
  await requireReachable(cluster);
  return { node, address, cluster, issuer };
}

/** Runs every check that changes nothing, and then installs the cluster's release and creates the node's keys. */
async function prepare(context: Context, flags: JoinFlags, invitation: Invitation): Promise<HostNode> {
  const { node, address, cluster, issuer } = await checkNewcomer(context, flags, invitation);
  await adoptRelease(context, cluster);
  await runInstaller(context, ['services', 'install']);
  const { gid } = await idsOf(context, 'hypersync');
  const issuerAddress =
    hasIssuer() && ownAuthorityHash() === invitation.authority ? ownIssuerAddress() : invitation.issuer;
  node.create({ address, issuer: issuerAddress, command: 'join' }, issuer.authorities, gid);
  return node;
}

async function requireReachable({ peers }: ClusterDescription): Promise<void> {
  const problems = await Promise.all(
    peers.map(async ({ id, address, isListening }) => {
      const result = await probe(address);
      const isFine = result.kind === 'open' || (result.kind === 'refused' && !isListening);
      return isFine ? [] : [`node "${id}" at ${address} (${result.why})`];
    }),
  );
  if (problems.flat().length === 0) return;
  const error = new HyperSyncError(codes.portClosed, `This host cannot connect to ${problems.flat().join(' or ')}.`);
  if (peers.some(({ isListening }) => isListening)) throw error;
  const hint = `If that founder is lost, run sudo hypersync members remove NAME on the first host. ${error.hint}`;
  throw new HyperSyncError(error.code, error.message, { hint });
}
