/** @file Tells the operator why a node or its peer does not take part yet, and what would change that. */
import { codes } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { needsAllToSeal } from '../epoch/fault-model.ts';
import type { RejoinRefusal } from '../epoch/identity.ts';
import { quorumOf } from '../epoch/quorum.ts';
import { isWithoutData, type IdentityView } from './view.ts';

const REFUSALS: Readonly<Record<RejoinRefusal, string>> = {
  'wrong-key':
    'The members know it by another signing key. Put its key back, or add a node with a new name and remove this one.',
  duplicate: 'Another process runs under its name, so the members do not readmit it. Stop one of the two.',
  'too-often': 'It has lost its data several times in a row, so the members readmit it once a minute. Check its disk.',
};

const REBUILD =
  'rebuild the cluster, which loses the writes since its latest backup. Check that backup with hypersync snapshot verify FILE. Stop every member, copy any data directories and data keys that are left, and run hypersync wipe --force --forget-cluster on each. Start them, and run hypersync snapshot restore FILE --exact, and hypersync personal-data keys restore FILE --passphrase-file FILE if you have a key backup';

/** Returns null for a node that takes part, and for a new one that waits to be added. */
export function explainWaiting(view: IdentityView): string | null {
  const { self } = view.node;
  if (view.standing === 'founding') return explainFounder(view);
  if (!view.awaitsAdmission) return null;
  if (view.lastEpoch === 0 && view.reports.where((report) => view.isObjection(report)).length === 0) return null;
  return `Node "${self}" has lost its data, and waits to rejoin its cluster. ${nextStep(view)}`;
}

function explainFounder(view: IdentityView): string | null {
  const { node, cluster, connected } = view;
  if (!view.hasSignsOfCluster || needsAllToSeal(cluster.descriptor) || connected.some(node.isMisconfigured))
    return null;
  return `Node "${node.self}" has no data, but its cluster has been founded, and it may have voted before. ${nextStep(view)}`;
}

function nextStep(view: IdentityView): string {
  const { node, reports, connected } = view;
  const refusal = node
    .peers()
    .map(({ id }) => reports.of(id)?.refusal)
    .find((one) => one != null);
  if (refusal != null) return REFUSALS[refusal];

  const intact = intactPeers(view);
  if (intact.length === 0 && connected.some((id) => view.isForeign(id)))
    return 'Its peers belong to another cluster. To join that one, stop it, run hypersync wipe --force --forget-cluster, and start it with --join true.';
  if (connected.length === 0 && node.peers().some(({ problem }) => problem?.startsWith(codes.peerNotAMember) === true))
    return 'The members do not list it. Run hypersync members add on one of them, or stop it and run hypersync wipe --force --forget-cluster.';
  if (intact.length > 0 && intact.every((id) => reports.of(id)?.clusterId == null) && hasQuorum(view))
    return stepWithoutIdentity(view);
  if (view.awaitsAdmission && !node.settings.rejoins) return 'Rejoining is turned off. Start it with --rejoin true.';
  return quorumStep(view);
}

/** Without a quorum, raising the feature version needs the writes of every member, and so of this node too. */
function stepWithoutIdentity({ cluster }: IdentityView): string {
  if (needsAllToSeal(cluster.descriptor))
    return 'That needs feature version 4. Add a node with a new name, and remove this one with --allow-weaker.';
  return 'That needs feature version 4. Upgrade every member, and run hypersync feature-version raise on another one, which readmits it. Or add a node with a new name, and remove this one.';
}

function intactPeers(view: IdentityView): readonly NodeId[] {
  // Released nodes send no reports.
  return view.connected.filter((id) => (view.reports.of(id)?.standing ?? 'member') === 'member' && !view.isForeign(id));
}

function hasQuorum(view: IdentityView): boolean {
  const { cluster, others, connected } = view;
  const intact = intactPeers(view);
  const unknown = intact.filter((id) => !others.includes(id)).map((id) => ({ id, weight: 1 }));
  const members = [...cluster.members, ...unknown];
  if (!needsAllToSeal(cluster.descriptor)) return quorumOf(cluster.descriptor, { ...cluster, members }).isMetBy(intact);
  return 2 * intact.length > members.length || (intact.length > 0 && others.every((id) => connected.includes(id)));
}

function quorumStep(view: IdentityView): string {
  if (hasQuorum(view))
    return 'The other members are a quorum. If they do not admit it soon, run hypersync status on one of them.';
  const { others, connected, reports } = view;
  if (others.every((id) => connected.includes(id) && isWithoutData(reports.of(id)?.standing)))
    return `No member has its data. Put the data directories back, or ${REBUILD}.`;
  const away = others.filter((id) => !connected.includes(id));
  const first =
    away.length === 0 ? 'If no data directory can be put back' : `Start ${away.join(', ')}. If that gives no quorum`;
  const last = lastResort(view);
  if (connected.length === 0)
    return `No member has connected to it. If they run, check hypersync status on one of them: they may not reach its address, or another process may have its name. ${first}, ${last}.`;
  return `The members that have their data are no quorum without it. ${first}, ${last}.`;
}

function lastResort(view: IdentityView): string {
  const { descriptor } = view.cluster;
  if (needsAllToSeal(descriptor)) return `${removeAndAdd(view)}. If there is no such member, ${REBUILD}`;
  if (descriptor.guarantee !== 'total-order' || descriptor.faults.model !== 'crash') return REBUILD;
  return `stop a member that has its data, check that its peers setting lists all members, run hypersync recover --force-new-cluster there, and start it. This node then joins by itself. If there is no such member, ${REBUILD}`;
}

/** Members that are no majority can start an epoch only without all the others, and so without this node too. */
function removeAndAdd(view: IdentityView): string {
  const { self } = view.node;
  const intact = intactPeers(view);
  const leaving = view.cluster.members.filter(({ id }) => !intact.includes(id));
  const { address = '', publicKey = '' } = leaving.find(({ id }) => id === self) ?? {};
  const add = `hypersync members add ${self}=${address || 'HOST:PORT'}${publicKey === '' ? '' : ` --public-key ${publicKey}`}`;
  if (intact.length === 0)
    return `run hypersync members remove with --allow-weaker and the names of all members without data, on one that has its data, and then ${add}`;
  const names = leaving.map(({ id }) => id).join(' ');
  return `run hypersync members remove ${names} --allow-weaker on a member that has its data, and then ${add}`;
}

/** Returns why a reachable peer exchanges no votes with this node, or null if their identities allow it. */
export function identityProblem(view: IdentityView, peer: NodeId, takesPart: boolean): string | null {
  if (peer === view.node.self) return null;
  if (view.isForeign(peer)) return 'it belongs to another cluster';
  const report = view.reports.of(peer);
  const isAdmitted = report?.incarnation === view.expectedOf(peer) && report.standing === 'blank';
  if (isWithoutData(report?.standing) && !isAdmitted) return 'it has lost its data, or has an old copy of it';
  if (view.node.isMisconfigured(peer)) return null;
  if (view.reports.introductions.get(peer)?.incarnation === '' && !isAdmitted)
    return 'it has not joined the cluster yet';
  return view.standing === 'founding' && !takesPart ? 'this node has not joined the cluster yet' : null;
}
