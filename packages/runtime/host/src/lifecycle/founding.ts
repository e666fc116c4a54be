/**
 * @file Decides what a node with an empty data directory and no cluster file does. The node first asks its peers. If no
 * peer knows of a cluster, a quorum of founders chooses a cluster ID. If the cluster exists, the node joins the first
 * epoch only if no earlier data directory has voted there under its name.
 */
import { toHex } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { parseNonMember } from '@hypersync/network';
import { encodeVote, type Vote } from './ballots.ts';
import type { IdentityReport } from '../epoch/identity.ts';
import { commitsLocally } from '../epoch-kinds/kind-of.ts';
import { remember } from './admission.ts';
import { acceptedId, chosenId, foundingVoteOf, newBallot, nextVote, parseVote, type Votes } from './founding-vote.ts';
import {
  connectedOf,
  isCredible,
  isMisconfigured,
  isObjection,
  isPortClosed,
  isQuorum,
  isWithoutData,
  lastEpochOf,
  othersOf,
  statusOf,
} from './knowledge.ts';
import { isVoter, peerOf, reportersOf } from './peer.ts';
import { withdraw } from './rejoining.ts';
import { moveTo, updateFounding, updateIdentity, votes, type Draft, type Lifecycle } from './state.ts';
import { ASK_MS, BALLOT_MS, BRIEF_LISTEN_MS, FOUNDING_MS, LISTEN_MS } from './timeouts.ts';

/** The round from which a founder's delay before a ballot stops growing. */
const MAX_BACKOFF_ROUNDS = 10;

/**
 * The result of looking for the cluster. `too-late` means that the cluster exists, and must admit this node before the
 * node may vote.
 */
type Outcome = 'pending' | 'too-late' | { readonly clusterId: string };

/**
 * Takes the next steps that the peers' reports allow. A node whose mechanism needs no quorum already votes meanwhile.
 */
export function advanceFounding(node: Draft): void {
  if (node.founding.isAdopting) return;
  const outcome = advanceSearch(node);
  if (outcome === 'too-late') return withdraw(node);
  if (outcome !== 'pending') {
    updateIdentity(node, outcome);
    updateFounding(node, { isDone: true });
    node.effects.push({ kind: 'log', change: { kind: 'founded', ...outcome } }, { kind: 'connect' });
  } else if (votes(node) || !node.founding.hasAsked || !commitsLocally(node.epoch!.descriptor)) return;
  remember(node, node.epoch!.record);
  if (!votes(node)) moveTo(node, { kind: 'registering' });
}

/** Whether the mechanism must not start yet, because it could commit by itself before the peers have been asked. */
export function holdsMechanism(node: Lifecycle): boolean {
  const { phase, epoch, setup } = node;
  if (phase.kind !== 'founding' && phase.kind !== 'registering') return false;
  return commitsLocally(epoch!.descriptor) || isQuorum(node, [setup.self]);
}

/** Whether this node or a peer has just connected as a founder, and is about to vote. */
export function isAboutToVote(node: Lifecycle): boolean {
  if (node.setup.identity === null || node.facts.now - node.connectedAt > FOUNDING_MS) return false;
  const connected = connectedOf(node);
  if (lastEpochOf(node) !== 1 || isWithoutData(statusOf(node))) return false;
  const isJoining = (id: NodeId): boolean => {
    const { introduction, report } = peerOf(node, id);
    return introduction !== null && !isVoter(introduction) && !isWithoutData(report?.status);
  };
  return isQuorum(node, [node.setup.self, ...connected]) && (!votes(node) || connected.some(isJoining));
}

/**
 * Whether any peer indicates that the cluster has been founded. One such peer is enough to keep this node from founding
 * a second cluster. If this node already votes in the first epoch, a peer that has lost data of that epoch is no such
 * sign.
 */
export function hasSignsOfCluster(node: Lifecycle): boolean {
  const knowing = reportersOf(node, (report) => {
    const hasLostFirstEpoch = report.epoch === 1 && isWithoutData(report.status);
    const hasHistory = report.epoch > 1 || (hasLostFirstEpoch && !votes(node));
    return hasHistory || report.clusterId !== null || isObjection(node, report);
  });
  return knowing.length > 0 || node.facts.links.some((link) => (parseNonMember(link).epoch ?? 0) > 1);
}

/**
 * Asks the peers, takes part in the vote on the cluster's ID, and returns the outcome so far. A node that has signs of
 * an existing cluster starts no ballot, and reacts to the ballots of others only if it has voted before.
 */
function advanceSearch(node: Draft): Outcome {
  const { cluster, identity } = node.memory;
  if (cluster !== null && cluster.storageId !== identity.storageId) return 'too-late';
  const objectingPeers = reportersOf(node, (report) => isObjection(node, report));
  if (isCredible(node, objectingPeers)) return 'too-late';
  if (!node.founding.hasAsked) ask(node);

  const clusterId = chosenId(knownVotes(node));
  if (clusterId !== null) return { clusterId };
  const isFirst = !hasSignsOfCluster(node);
  const isSavingVote = identity.foundingVote !== node.saved.identity.foundingVote;
  if (isSavingVote) updateFounding(node, { votedAt: node.facts.now });
  else if (node.founding.hasAsked && (isFirst || identity.foundingVote !== null)) castVote(node, isFirst);
  return followFounded(node);
}

function ask(node: Draft): void {
  const { now, links } = node.facts;
  const beganAt = node.founding.beganAt ?? now;
  // The transport has no links yet when the node enters its epoch.
  const asked = [...othersOf(node), ...links.map(({ id }) => id)];
  const isSilent = asked.some((id) => peerOf(node, id).report === null && !isPortClosed(node, id));
  const hasAsked = now - beganAt >= Math.max(listenMs(node), isSilent ? ASK_MS : 0);
  updateFounding(node, { beganAt, votedAt: now, hasAsked });
}

/** Returns how long a founder listens for calls from members that its configuration lacks. */
function listenMs(node: Lifecycle): number {
  const { listensFirst, clusterFile } = node.setup.identity!;
  if (!listensFirst) return 0;
  if (!clusterFile.isWritable) return LISTEN_MS;
  const others = othersOf(node);
  const haveAllAnswered = others.length > 0 && others.every((id) => peerOf(node, id).report !== null);
  return haveAllAnswered ? 0 : BRIEF_LISTEN_MS;
}

/** Every step of a founder needs the votes of all its peers several times. */
const reportedVotes = new WeakMap<IdentityReport, Vote | null>();
const voteIn = ({ vote }: IdentityReport): Vote | null => (vote === null ? null : parseVote(vote));

function knownVotes(node: Lifecycle, own = foundingVoteOf(node)): Votes {
  const { self } = node.setup;
  const known = new Map([[self, own]]);
  for (const id of othersOf(node)) {
    const { report } = peerOf(node, id);
    const vote =
      report === null || isMisconfigured(node, id) ? null : reportedVotes.getOrInsertComputed(report, voteIn);
    if (vote !== null) known.set(id, vote);
  }
  return { self, votes: known, isQuorum: (founders) => isQuorum(node, founders) };
}

function castVote(node: Draft, mayPropose: boolean): void {
  const durable = foundingVoteOf(node);
  const react = (own: Vote): Vote => nextVote(knownVotes(node, own), node.randomId);
  let vote = react(durable);
  if (vote === durable && mayPropose && isBallotDue(node)) vote = react(newBallot(knownVotes(node)));
  if (vote === durable) return;
  updateIdentity(node, { foundingVote: toHex(encodeVote(vote)) });
  updateFounding(node, { votedAt: node.facts.now, isWitness: node.founding.isWitness || mayPropose });
}

/** Whether it is this founder's turn to start a ballot. The wait starts again while no quorum is connected. */
function isBallotDue(node: Draft): boolean {
  const { setup, facts } = node;
  const connected = connectedOf(node);
  const present = [...knownVotes(node).votes.keys()].filter((id) => id === setup.self || connected.includes(id));
  if (!isQuorum(node, present)) {
    updateFounding(node, { votedAt: facts.now });
    return false;
  }
  // The delay grows with the round, so that slow disks get their time.
  const turns = present.sort().indexOf(setup.self) + Math.min(foundingVoteOf(node).promised.round, MAX_BACKOFF_ROUNDS);
  return facts.now - node.founding.votedAt >= turns * BALLOT_MS;
}

/** Returns what follows from the peers that already report a cluster ID. */
function followFounded(node: Lifecycle): Outcome {
  for (const clusterId of new Set(node.peers.values().map(({ report }) => report?.clusterId ?? null))) {
    if (clusterId === null) continue;
    // A peer that has lost its data may be the only other founder that knows the outcome.
    const knowing = reportersOf(node, (report, id) => report.clusterId === clusterId && !isMisconfigured(node, id));
    if (acceptedId(foundingVoteOf(node)) === clusterId && isCredible(node, knowing)) return { clusterId };
    const founded = knowing.filter((id) => peerOf(node, id).report!.status === 'member');
    if (!isCredible(node, founded)) continue;
    // The members that knew an earlier storage ID of this node may have left since the first epoch. A node that has
    // already served is exempt, and catches up like any other member.
    const movedOn = founded.filter((id) => peerOf(node, id).report!.epoch > 1);
    if (isCredible(node, movedOn) && !hasServedAlone(node)) return 'too-late';
    if (node.founding.hasAsked && isFirstStart(node, founded)) return { clusterId };
  }
  return 'pending';
}

/** Whether the node has taken part without knowing the ID, in this process or an earlier one. */
function hasServedAlone(node: Lifecycle): boolean {
  const { descriptor, hasRecords } = node.epoch!;
  return votes(node) || (commitsLocally(descriptor) && (hasRecords || node.memory.cluster !== null));
}

/**
 * Whether this node has never voted in the cluster that the peers in `founded` belong to.
 *
 * The answer is certain if every quorum with this node would include one of those peers. The cluster may need a late
 * founder for its quorum, so two weaker signs are accepted too: the node could have written a cluster file and has
 * none, or a member that has been running since the founding has never met the node.
 */
function isFirstStart(node: Lifecycle, founded: readonly NodeId[]): boolean {
  const { setup, epoch } = node;
  const denying = founded.filter((id) => !isObjection(node, peerOf(node, id).report!));
  const unsure = othersOf(node).filter((id) => !denying.includes(id));
  if (unsure.length === 0 || !isQuorum(node, [setup.self, ...unsure])) return true;
  if (denying.length < founded.length) return false;
  const witnesses = denying.filter((id) => peerOf(node, id).report!.isWitness);
  return isCredible(node, witnesses) || setup.identity!.clusterFile.isWritable || commitsLocally(epoch!.descriptor);
}
