import { existsSync } from 'node:fs';
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { confirm } from '../../confirm.ts';
import { usageError, type Context } from '../../context.ts';
import { serviceNames } from '../../host-nodes.ts';
import { plain } from '../../report.ts';
import { members } from '../cluster.ts';
import { withdraw } from './enroll.ts';
import { HOST_ISSUER, HostNode } from './host-node.ts';
import { removeIssuer } from './issuer.ts';
import { lockHost, requireServices } from './machine.ts';
import { apiOf, localContext, removeNode } from './node-services.ts';

export interface LeaveFlags {
  readonly force?: boolean;
  readonly removeIssuer?: boolean;
  readonly yes?: boolean;
}

/** What has become of the host's place in the cluster. */
type Departure = 'removed' | 'last' | 'listed';

/** Removes the host's member from the cluster, and then its services, keys and data. */
export async function leave(context: Context, flags: LeaveFlags): Promise<number> {
  const { environment, report } = context;
  requireServices(context, 'leave');
  using _ = lockHost();
  const node = HostNode.find() ?? (serviceNames('node.yaml').length > 0 ? HostNode.require() : null);
  const hasWork = node !== null || (flags.removeIssuer === true && HOST_ISSUER.exists);
  const what = node === null ? "the issuer and its CA's key" : `node "${node.name}" with its keys and data`;
  if (hasWork && flags.yes !== true && environment.isInteractive?.() === true)
    if (!(await confirm(environment, `Delete ${what} from this host?`)))
      throw new HyperSyncError(codes.confirmationRequired, 'Leaving was not confirmed. Nothing has changed.');

  const departure = node === null ? null : await depart(context, node, flags.force === true);
  if (node !== null) await removeNode(context, node);
  const removesIssuer = HOST_ISSUER.exists && (flags.removeIssuer === true || departure === 'last');
  if (removesIssuer) await removeIssuer(context);

  const lines = [
    node === null
      ? 'This host is not a member of a cluster.'
      : `Node "${node.name}" has left. Its keys and data are deleted, and its audit log and backups stay.`,
    ...(departure === 'listed'
      ? [
          `The cluster may still list it. If that goes on running, run this on a member: hypersync members remove ${node!.name}`,
        ]
      : []),
    ...(removesIssuer ? ["The issuer and its CA's key are deleted."] : []),
    ...(HOST_ISSUER.exists
      ? [
          "This host still runs the cluster's issuer. Move that before you retire the host: see hypersync issuer start --help.",
        ]
      : []),
  ];
  const facts = { node: node?.name ?? null, stillListed: departure === 'listed', hasIssuer: HOST_ISSUER.exists };
  report.result({ schemaVersion: 1, kind: 'departure', ...facts }, lines.join('\n'));
  return 0;
}

/** Takes the node out of the cluster. Without `isForced`, it throws unless the cluster can do without the node. */
async function depart(context: Context, node: HostNode, isForced: boolean): Promise<Departure> {
  let departure: Departure;
  try {
    departure = await (node.enrollment.stage === 'member' ? removeMember(context, node) : withdrawEarly(context, node));
  } catch (thrown) {
    if (context.environment.interrupted.aborted) throw thrown;
    // The node may have been removed earlier.
    if ((await withdraw(node)) === false) return 'removed';
    const { code, message, hint } = errorFrom(thrown);
    if (!isForced)
      throw new HyperSyncError(code, `${message} Node "${node.name}" has not left.`, {
        hint: `${hint} To delete the node although the cluster counts on it, pass --force.`,
      });
    context.report.note(plain(`Warning: ${message}`));
    return HOST_ISSUER.exists && HOST_ISSUER.readState().members.length === 1 ? 'last' : 'listed';
  }
  if (departure !== 'last' || isForced) return departure;
  throw usageError(
    `The cluster would end with node "${node.name}", and its data and its CA would be deleted.`,
    'Save a backup with hypersync snapshot save if you need one, and pass --force.',
  );
}

async function removeMember(context: Context, node: HostNode): Promise<Departure> {
  type Listed = { readonly members: readonly { readonly id: string }[] };
  const listed = await apiOf(context, node).request<Listed>('GET', '/v1/cluster/members');
  if (listed.members.length === 1) return 'last';
  await members(localContext(context), { config: node.configuration }, ['remove', node.name]);
  return 'removed';
}

/** Handles a founder that still waits, and a host whose `join` was cut off. */
async function withdrawEarly(context: Context, node: HostNode): Promise<Departure> {
  if (HOST_ISSUER.exists && HOST_ISSUER.readState().members.length === 0) return 'last';
  const isMember = await withdraw(node);
  if (isMember === false) return 'removed';
  if (isMember === true && existsSync(node.configuration)) return removeMember(context, node);
  throw new HyperSyncError(codes.issuerUnreachable, 'The issuer has not confirmed that this host may withdraw.');
}
