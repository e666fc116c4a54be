import { existsSync } from 'node:fs';
import { codes, errorFrom, HyperSyncError, type ErrorCode } from '@hypersync/base';
import { steps } from '@hypersync/base/steps';
import { confirm } from '../../confirm.ts';
import { usageError, type Context } from '../../context.ts';
import { serviceNames } from '../../host-nodes.ts';
import { contactOf, distantMember } from '../../remote/member-apis.ts';
import type { Remote } from '../../remote/remote.ts';
import { members } from '../members.ts';
import { runningOf } from '../status/running.ts';
import { withdraw } from './enroll.ts';
import { DELETE_ISSUER, hasIssuer, HOST_ISSUER, removeIssuer } from './host-issuer.ts';
import { HostNode } from './host-node.ts';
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
  // Without a terminal, --force is consent too, because it already accepts the greater loss.
  const hasConsent = flags.yes === true || (flags.force === true && environment.isInteractive?.() !== true);
  if (hasWork && !hasConsent && !(await confirm(environment, `Delete ${what} from this host?`)))
    throw new HyperSyncError(codes.confirmationRequired, `Leaving deletes ${what}. Nothing has changed.`, {
      hint: 'To go on, repeat the command with --yes.',
    });

  const departure = node === null ? null : await depart(context, node, flags.force === true);
  const removesIssuer = HOST_ISSUER.exists && (flags.removeIssuer === true || departure === 'last');
  // The node's files go last, because a repeated command finds its work by them.
  node?.updateEnrollment({ stage: 'left' });
  if (removesIssuer) await removeIssuer(context);
  const keepsIssuer = hasIssuer();
  if (node !== null) await removeNode(context, node);

  const lines = [
    node === null
      ? 'This host is not a member of a cluster.'
      : `Node "${node.name}" has left. Its keys and data are deleted, and its audit log and backups stay.`,
    ...(departure === 'listed'
      ? [
          // This host may be a clone, or another may have replaced it, so only the members know.
          `The cluster may still list "${node!.name}". Run sudo hypersync status on a member, which gives the steps if that node is down. If it is up, another host has its name, and nothing is left to do.`,
        ]
      : []),
    ...(removesIssuer ? ["The issuer and its CA's key are deleted."] : []),
    ...(HOST_ISSUER.exists && !keepsIssuer
      ? [`This host still has a former issuer's copy of the CA's key. To delete it, run: ${DELETE_ISSUER}`]
      : []),
    ...(keepsIssuer
      ? [
          "This host still runs the cluster's issuer. Move that before you retire the host: run sudo hypersync issuer backup FILE here, and sudo hypersync issuer restore FILE on a member.",
        ]
      : []),
  ];
  const facts = { node: node?.name ?? null, stillListed: departure === 'listed', hasIssuer: keepsIssuer };
  report.result({ schemaVersion: 1, kind: 'departure', ...facts }, lines.join('\n'));
  return 0;
}

/** Takes the node out of the cluster. Without `isForced`, it throws unless the cluster can do without the node. */
async function depart(context: Context, node: HostNode, isForced: boolean): Promise<Departure> {
  if (node.enrollment.stage === 'left') return isOnlyMember(node) ? 'last' : 'removed';
  let departure: Departure;
  try {
    departure = await (node.enrollment.stage === 'member' ? removeMember(context, node) : withdrawEarly(context, node));
  } catch (thrown) {
    if (context.environment.interrupted.aborted) throw thrown;
    // The node may have been removed earlier.
    const { code, message, hint: usual } = errorFrom(thrown);
    if (code === codes.nodeNotInCluster || (await withdraw(node)) === 'withdrawn') return 'removed';
    const hints: Partial<Record<ErrorCode, string>> = {
      [codes.unsupportedClusterSize]: `First invite another host, or migrate to a mechanism that needs fewer. To replace this host, stop its node, and ${steps().replaceMember(node.name)}.`,
      [codes.apiForbidden]: `Let the access policy list "${node.name}", or have another member remove this node. Then repeat this command.`,
    };
    const hint = hints[code] ?? usual;
    if (!isForced)
      throw new HyperSyncError(code, `${message} Node "${node.name}" has not left.`, {
        hint: `${hint} To delete the node although the cluster counts on it, pass --force.`,
      });
    context.report.warn(message);
    return isOnlyMember(node) ? 'last' : 'listed';
  }
  if (departure !== 'last' || isForced) return departure;
  throw usageError(
    `The cluster would end with node "${node.name}", and its data and its CA would be deleted.`,
    'Save a backup with hypersync snapshot save if you need one, and pass --force.',
  );
}

function isOnlyMember({ name }: HostNode): boolean {
  return HOST_ISSUER.exists && HOST_ISSUER.readState().members.every(({ id }) => id === name);
}

async function removeMember(context: Context, node: HostNode): Promise<Departure> {
  const api = apiOf(context, node);
  const { members: present, reason, identity } = await runningOf(api);
  if (reason?.kind === 'removed') return 'removed';
  // The member of this name may be another host, which must stay.
  if (identity?.waiting != null)
    throw new HyperSyncError(codes.nodeNotReady, `Node "${node.name}" does not take part in its cluster.`, {
      hint: 'Run sudo hypersync status to see why.',
    });
  if (present.length === 1) return 'last';
  await requireNoCopy(api, node);
  // The notes of `members remove` advise steps that this command takes itself, so only its warnings are printed.
  const local = localContext(context);
  const report = { ...local.report, note: (): void => {} };
  await members({ ...local, report }, { config: node.configuration }, 'remove', [node.name]);
  return 'removed';
}

/** A copy of a host can hold the member's connections. Only the peers then know that the original runs too. */
async function requireNoCopy(api: Remote, { name }: HostNode): Promise<void> {
  const { members: all, addresses, unreachable } = await contactOf(api);
  const peers = all.filter(({ id }) => id !== name && !unreachable.includes(id));
  const alarms = await Promise.all(
    peers.map(async ({ id }) => {
      const peer = await distantMember(api, { id, address: addresses.get(id) ?? '' }, all);
      return (await peer?.call('getCluster'))?.identity?.alarms ?? [];
    }),
  );
  if (!alarms.flat().some(({ kind, peer }) => kind === 'duplicate-member' && peer === name)) return;
  throw new HyperSyncError(codes.duplicateProcess, `Another host also runs node "${name}", and may be the member.`, {
    hint: 'To remove the member, first stop that other node.',
  });
}

/** Handles a founder that still waits, and a host whose `join` was cut off. */
async function withdrawEarly(context: Context, node: HostNode): Promise<Departure> {
  if (HOST_ISSUER.exists && HOST_ISSUER.readState().members.length === 0) return 'last';
  const withdrawal = await withdraw(node);
  if (withdrawal === 'withdrawn') return 'removed';
  if (withdrawal === 'still-member' && existsSync(node.configuration)) return removeMember(context, node);
  throw new HyperSyncError(codes.issuerUnreachable, 'The issuer has not confirmed that this host may withdraw.');
}
