/** @file Tells the operator and clients why a node or its peer does not take part, and what would change that. */
import { codes, HyperSyncError } from '@hypersync/base';
import { rebuildSteps, sentence, site, steps, unprovenEpochSteps } from '@hypersync/base/steps';
import type { NodeId } from '@hypersync/interface';
import { type IdentityAlarm, type RejoinRefusal } from '../epoch/identity.ts';
import { hasIdentity } from '../epoch/old-rules.ts';
import { commitsLocally, kindOf } from '../epoch-kinds/kind-of.ts';
import type { Condition } from '../health/health.ts';
import { refusalCodeOf } from '../primitives/link-problems.ts';
import type { TransferProgress } from '../transfer/progress.ts';
import { hasMissedEpoch, isOwnCluster, laterGenesisOf } from './catching-up.ts';
import { isProvenCopy, witnessesOfDuplicate } from './duplicates.ts';
import { waitingError } from './errors.ts';
import { isForeignRefusal, isRefusedByLaterEpoch } from './refusals.ts';
import { hasSignsOfCluster } from './founding.ts';
import {
  areEnoughToReadmit,
  awaitsAdmission,
  connectedOf,
  expectedOf,
  intactPeersOf,
  isDuplicated,
  isForeign,
  isMisconfigured,
  isObjection,
  isQuorum,
  isWithoutData,
  knownClusterOf,
  lastEpochOf,
  othersOf,
  statusOf,
} from './knowledge.ts';
import { isVoter, peerOf, peersWhere, reportersOf } from './peer.ts';
import { basePhase, votes, type Lifecycle, type Phase } from './state.ts';
import { REFUSAL_MS, STEADY_MS } from './timeouts.ts';

const COPY_FIRST = 'copy its data directory if you need writes that only it has';

function explainRefusal(refusal: RejoinRefusal, self: NodeId): string {
  switch (refusal) {
    case 'wrong-key':
      return `The members know it by another signing key. If another host has replaced it, ${steps().retire}. Otherwise ${steps().restoreKey(self)}.`;
    case 'duplicate':
      return 'Another process runs under its name, so the members do not readmit it. Stop one of the two.';
    case 'too-often':
      return 'It has lost its data several times in a row, so the members readmit it once a minute. Check its disk.';
  }
}

const joinOtherCluster = (): string =>
  `Its peers belong to another cluster. To join that one, ${COPY_FIRST}. Then ${steps().joinOther()}.`;

function rebuild(node: Lifecycle): string {
  const { descriptor, members } = knownClusterOf(node);
  return rebuildSteps(descriptor.id, members.length);
}

/** Returns why a node that has an epoch serves no clients, or has been stopped; null if it serves. */
export function refusalOf(node: Lifecycle, transfer: TransferProgress | null, phase: Phase): HyperSyncError | null {
  switch (phase.kind) {
    case 'starting':
    case 'founding':
    case 'registering':
    case 'voting':
      return null;
    case 'old-copy':
    case 'withdrawing':
    case 'awaiting-admission':
      return node.epoch === null ? null : waitingErrorOf(node, transfer);
    case 'switching':
    case 'leaving':
      return refusalOf(node, transfer, phase.from);
    case 'outdated':
      return node.replacedIn === null
        ? phase.error
        : new HyperSyncError(phase.error.code, explainReplaced(node), { hint: 'Use another member.' });
    case 'excluded':
    case 'failed':
    case 'stopped':
      return phase.error;
  }
}

/** Returns why a node that votes holds its clients' requests back for now; null if it does not. */
export function delayOf(node: Lifecycle): string | null {
  if (hasMissedEpoch(node)) return 'This member has not entered the latest epoch yet.';
  if (node.asksUntil !== null) return 'This member has just started, and is asking the others for their epochs.';
  return node.facts.lacksWrites ? 'This member is still fetching the state from the others.' : null;
}

/** Returns what clients get from a node that waits for an epoch. */
export function waitingErrorOf(node: Lifecycle, transfer: TransferProgress | null): HyperSyncError {
  const { self } = node.setup;
  const reason = explainWaiting(node);
  if (transfer === null)
    return waitingError(reason ?? `Node "${self}" is waiting to be added to the cluster.`, {
      isRejoining: reason !== null,
    });
  const percent = Math.floor((100 * transfer.bytes) / transfer.totalBytes);
  return waitingError(`Node "${self}" is waiting for its state transfer (${percent}%).`, {
    isRejoining: reason !== null,
  });
}

/**
 * Returns why the node does not vote, with the operator's next step. Returns null for a node that votes, and for a new
 * node that waits to be added.
 */
export function explainWaiting(node: Lifecycle): string | null {
  const { self, identity } = node.setup;
  if (identity === null) return null;
  if (node.replacedIn !== null) return explainReplaced(node);
  if (basePhase(node).kind === 'old-copy') return explainOldCopy(node);
  if (statusOf(node) === 'founding') return explainFounder(node);
  if (!awaitsAdmission(node)) return null;
  if (isProvenCopy(node)) return explainCopy(node);
  if (lastEpochOf(node) === 0 && reportersOf(node, (report) => isObjection(node, report)).length === 0) return null;
  return `Node "${self}" has lost its data, and waits to rejoin its cluster. ${nextStep(node)}`;
}

function explainCopy(node: Lifecycle): string {
  return `Node "${node.setup.self}" is a duplicate, so it neither votes nor signs. Another process runs under its name, and holds the connections to ${witnessesOfDuplicate(node).join(', ')}. Stop this one, and delete its keys and data. If you stop the other one instead, the members readmit this one.`;
}

function explainReplaced({ setup, replacedIn }: Lifecycle): string {
  return `Node "${setup.self}" was replaced: in epoch ${replacedIn}, a node with another signing key has its name. To retire this one, ${COPY_FIRST}. Then ${steps().retire}.`;
}

function explainOldCopy(node: Lifecycle): string {
  const { setup, epoch, memory } = node;
  const problem = `Node "${setup.self}" runs on an old copy of its data directory: that ends in epoch ${epoch!.record.number}, but its cluster file names epoch ${memory.cluster!.epoch}.`;
  if (meetsOnlyOtherCluster(node)) return `${problem} ${joinOtherCluster()}`;
  return `${problem} It rejoins when it reaches the members that have that epoch (${othersOf(node).join(', ')}). If you have put every member back on purpose, stop them, delete their cluster files, and start them.`;
}

function meetsOnlyOtherCluster(node: Lifecycle): boolean {
  return intactPeersOf(node).length === 0 && connectedOf(node).some((id) => isForeign(node, id));
}

/** Explains the wait of a founder whose cluster already exists. Returns null if that is not why it waits. */
function explainFounder(node: Lifecycle): string | null {
  const isMismatched = connectedOf(node).some((id) => isMisconfigured(node, id));
  if (!hasSignsOfCluster(node) || commitsLocally(node.epoch!.descriptor) || isMismatched) return null;
  return `Node "${node.setup.self}" has no data, but its cluster has been founded, and it may have voted before. ${nextStep(node)}`;
}

function nextStep(node: Lifecycle): string {
  const { links } = node.facts;
  const refusal = links.map(({ id }) => peerOf(node, id).report?.refusal).find((one) => one != null);
  if (refusal != null) return explainRefusal(refusal, node.setup.self);
  if (links.some(({ problem }) => refusalCodeOf(problem) === codes.duplicateProcess))
    return explainRefusal('duplicate', node.setup.self);

  const unproven = unprovenPeers(node);
  if (unproven.length > 0)
    return `Some nodes (${unproven.join(', ')}) claim a later epoch, but too few of the members that it knows confirm that. ${unprovenEpochSteps()}.`;
  const [intact, connected] = [intactPeersOf(node), connectedOf(node)];
  if (meetsOnlyOtherCluster(node)) return joinOtherCluster();
  const isRefused = links.some(({ problem }) => refusalCodeOf(problem) === codes.peerNotAMember);
  if ((isRefused && connected.length === 0) || isRefusedByLaterEpoch(node))
    return `The members do not list it. To make it a member, ${steps().admit}. To retire it, ${steps().retire}.`;
  if (intact.length > 0 && intact.every((id) => peerOf(node, id).report?.clusterId == null) && hasQuorum(node))
    return `The cluster's feature version is too old for that. On another member, run hypersync members remove ${node.setup.self}, which raises the version. Then ${steps().admit}.`;
  if (awaitsAdmission(node) && !node.setup.identity!.rejoins)
    return `Rejoining is turned off. ${sentence(steps().enable('rejoin'))}`;
  return quorumStep(node);
}

/**
 * Whether the members that have their data are a quorum. Their own reports take precedence, because a node without data
 * may have an outdated list of members.
 */
function hasQuorum(node: Lifecycle): boolean {
  const intact = intactPeersOf(node);
  const answers = intact.flatMap((id) => peerOf(node, id).report?.hasQuorum ?? []);
  return answers.length > 0 ? answers.includes(true) : areEnoughToReadmit(node, intact);
}

function quorumStep(node: Lifecycle): string {
  if (hasQuorum(node))
    return 'The other members are a quorum. If they do not admit it soon, run hypersync status on one of them.';
  const [others, connected] = [othersOf(node), connectedOf(node)];
  if (others.every((id) => connected.includes(id) && isWithoutData(peerOf(node, id).report?.status)))
    return `No member has its data. Put the data directories back, or ${rebuild(node)}.`;
  const away = others.filter((id) => !connected.includes(id));
  const first =
    away.length === 0 ? 'If no data directory can be put back' : `Start ${away.join(', ')}. If that gives no quorum`;
  const last = lastResort(node);
  if (connected.length === 0)
    return `No member has connected to it. If they run, check hypersync status on one of them. If that does not list this node, ${steps().admit}. Otherwise they may not reach its address, or another process may have its name. ${first}, ${last}.`;
  return `The members that have their data are no quorum without it. ${first}, ${last}.`;
}

function lastResort(node: Lifecycle): string {
  const { descriptor } = knownClusterOf(node);
  if (commitsLocally(descriptor)) return `${removeAndAdd(node)}. If there is no such member, ${rebuild(node)}`;
  if (!kindOf(descriptor).hasLog || descriptor.faults.model !== 'crash') return rebuild(node);
  const [survivor = 'NAME'] = intactPeersOf(node);
  return `recover from a member that has its data: ${steps().recover(survivor)}. This node then joins by itself. If there is no such member, ${rebuild(node)}`;
}

/**
 * Returns the advice to remove this node and add it again. A minority can start an epoch only by removing all members
 * without data, which includes this node.
 */
function removeAndAdd(node: Lifecycle): string {
  const { self } = node.setup;
  const intact = intactPeersOf(node);
  const leaving = knownClusterOf(node).members.filter(({ id }) => !intact.includes(id));
  const { address = '', publicKey = '' } = leaving.find(({ id }) => id === self) ?? {};
  const command = `hypersync members add ${self}=${address || 'HOST:PORT'}${publicKey === '' ? '' : ` --public-key ${publicKey}`}`;
  const add = ['enrolled', 'pod'].includes(site().kind) ? `bring this node back: ${steps().admit}` : command;
  if (intact.length === 0)
    return `run hypersync members remove with --allow-weaker and the names of all members without data, on one that has its data, and then ${add}`;
  const names = leaving.map(({ id }) => id).join(' ');
  return `run ${steps().hypersync(intact[0])} members remove ${names} --allow-weaker on a member that has its data, and then ${add}`;
}

/** Returns why a reachable member is not participating, or null if no reason is known. */
export function absenceOf(node: Lifecycle, id: NodeId): string | null {
  if (id === node.setup.self) return null;
  const { mismatch, announcement } = peerOf(node, id);
  const problem = node.setup.identity === null ? null : identityProblem(node, id);
  if (problem !== null) return problem;
  if (mismatch === 'other-record') return 'it belongs to another cluster or is configured differently';
  if (mismatch === 'lost-data') return 'it rejoined with a different data directory';
  return announcement?.runs === false ? 'its mechanism is not running, or it is still fetching the state' : null;
}

/**
 * Returns why a peer does not count toward this node's quorum, according to the peer's announcements; null if it
 * counts.
 */
export function conditionOf(node: Lifecycle, id: NodeId): Condition | null {
  const { report, announcement } = peerOf(node, id);
  if (report?.lacksWrites === true) return { state: 'behind', problem: 'it is fetching the state from its peers' };
  // Without a cluster ID, a node that has lost its log votes until a peer objects. Reports precede announcements.
  if (node.setup.identity === null || node.epoch === null || hasIdentity(node.epoch.record)) return null;
  if (report?.epoch === node.epoch.record.number && isObjection(node, report))
    return { state: 'failed', problem: 'it knows this node by another data directory' };
  return announcement === null ? { state: 'behind', problem: 'it has not announced its epoch yet' } : null;
}

function identityProblem(node: Lifecycle, id: NodeId): string | null {
  if (isForeign(node, id)) return 'it belongs to another cluster';
  const { report, introduction } = peerOf(node, id);
  const isAdmitted = report?.status === 'blank' && report.storageId === expectedOf(node, id);
  if (isWithoutData(report?.status) && !isAdmitted) return 'it has lost its data, or has an old copy of it';
  if (isMisconfigured(node, id)) return null;
  if (introduction !== null && !isVoter(introduction) && !isAdmitted) return 'it has not joined the cluster yet';
  return statusOf(node) === 'founding' && !votes(node) ? 'this node has not joined the cluster yet' : null;
}

/**
 * Returns the peers that keep claiming a later epoch which too few known members confirm. The claim of a current or
 * removed member is ignored while a quorum stays in this epoch. Such a quorum must include at least one peer.
 */
function unprovenPeers(node: Lifecycle): readonly NodeId[] {
  const { now } = node.facts;
  const isSteady = (since: number | null): boolean => now - (since ?? now) >= STEADY_MS;
  if (peersWhere(node, (peer) => isSteady(peer.refusedSince) || isSteady(peer.aheadSince)).length === 0) return [];
  const connected = connectedOf(node);
  const hasQuorumOf = (peers: readonly NodeId[]): boolean => isQuorum(node, [node.setup.self, ...peers]);
  const staying = intactPeersOf(node).filter((id) => peerOf(node, id).aheadSince === null);
  const isConfirmed = staying.length > 0 && hasQuorumOf(staying);
  const ahead = peersWhere(node, ({ callerAddress, aheadSince, refusedSince, report }, id) => {
    if (isSteady(refusedSince)) return !hasQuorumOf(connected);
    if (!isSteady(aheadSince) || !connected.includes(id) || !isOwnCluster(node, id)) return false;
    // A member that is not ready may merely be waiting for the members that would confirm its claim.
    const isServingWithout = report?.isReady === true && lastEpochOf(node) > 0 && !isConfirmed;
    return callerAddress !== null || isServingWithout;
  });
  return ahead.length > 0 && laterGenesisOf(node) === null ? ahead : [];
}

/** Returns the peers that are not who they should be, or whose claims the node cannot verify. */
export function alarmsOf(node: Lifecycle): readonly IdentityAlarm[] {
  const { links, now } = node.facts;
  // A node that has restarted quickly is refused until its former process is suspected.
  const isCopy = isProvenCopy(node) || now - (node.contestedSince ?? now) >= REFUSAL_MS;
  const duplicated = [...(isCopy ? [node.setup.self] : []), ...peersWhere(node, (_, id) => isDuplicated(node, id))];
  const foreign = links.filter((link) => (link.connected ? isForeign(node, link.id) : isForeignRefusal(node, link)));
  return [
    ...foreign.map(({ id: peer }) => ({ kind: 'foreign-cluster', peer }) as const),
    ...duplicated.map((peer) => ({ kind: 'duplicate-member', peer }) as const),
    ...unprovenPeers(node).map((peer) => ({ kind: 'unproven-epoch', peer }) as const),
  ];
}
