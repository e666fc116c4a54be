import { StateWriter } from '@hypersync/consensus-kit';
import type {
  ConsensusMechanism,
  DurableImage,
  Effects,
  Input,
  MechanismInit,
  Micros,
  NodeId,
  Status,
} from '@hypersync/interface';
import { isVoter } from './configuration.ts';
import { cloneNode, writeNode } from './copy.ts';
import { deliver } from './delivery.ts';
import { descriptor } from './descriptor.ts';
import {
  becomeFollower,
  checkQuorum,
  discountLateHeartbeat,
  onHardStateDurable,
  onSuspicion,
  onVote,
  onVoteReply,
  startPreVote,
} from './election.ts';
import { releaseDeadline } from './fanout.ts';
import { acceptLeader, learnCommit, onAppend, onHeartbeat, onSnapshotChunk } from './follower.ts';
import { guardDeadline, leaseHolds, tryExpireOldLease } from './lease.ts';
import { advanceChange, announceMembers, onReconfigure } from './membership.ts';
import { decodeMessage, type Message } from './messages.ts';
import { assertIndexes, createNode, flush, resetElectionTimer, type RaftNode } from './node.ts';
import { expireProposals, onForward, onForwardReply, onPropose, onStop, resendForwards } from './proposals.ts';
import {
  answerReads,
  expireReads,
  hasUnconfirmed,
  onHeartbeatReply,
  onRead,
  onReadReply,
  onReadRequest,
  resendReads,
  roundDeadline,
  serveReads,
} from './reads.ts';
import { advanceCommit, heartbeat, onAppendReply, replicate } from './replication.ts';
import { compact, onSnapshotReply } from './snapshots.ts';
import { advanceTransfer, completeHandOver, onTimeoutNow, onTransfer } from './transfer.ts';

/** A Raft node (Ongaro and Ousterhout, 2014). Each step handles its inputs, fires due timers and emits effects. */
export class Raft implements ConsensusMechanism<'total-order'> {
  readonly descriptor = descriptor;
  readonly #node: RaftNode;

  private constructor(node: RaftNode) {
    this.#node = node;
  }

  static create(init: MechanismInit, image: DurableImage): Raft {
    return new Raft(createNode(init, image));
  }

  step(now: Micros, inputs: readonly Input<'total-order'>[]): Effects<'total-order'> {
    const node = this.#node;
    const previousCommit = node.commit;
    node.now = now;
    // The wait for a resend starts with the first request. Otherwise the step that sends it could repeat it.
    if (node.unacked.size + node.reads.size === 0) postponeResend(node);
    for (const input of inputs) handle(node, input);
    fireTimers(node);
    advance(node);
    assertIndexes(node, previousCommit);
    flush(node);
    node.log.pack(node.delivered);
    return node.fx.take();
  }

  nextDeadline(): Micros | null {
    const node = this.#node;
    const isLeader = node.role === 'leader';
    let due = isLeader ? leaderDeadline(node) : Number.POSITIVE_INFINITY;
    if (!isLeader && (mayCampaign(node) || node.leader !== null)) due = node.electionAt;
    if (node.leaseGuard !== null) due = Math.min(due, guardDeadline(node));
    due = Math.min(due, deadlineOf(node.transfer), deadlineOf(node.handOver), deadlineOf(node.change));
    due = Math.min(due, deadlineOf(firstOf(node.proposals)), deadlineOf(firstOf(node.reads)));
    if (isWaiting(node)) due = Math.min(due, node.resendAt);
    return due === Number.POSITIVE_INFINITY ? null : due;
  }

  status(): Status<'total-order'> {
    const node = this.#node;
    const index = Math.max(node.decisions, node.applied);
    return {
      role: node.role,
      leader: node.leader,
      term: node.term,
      position: index === 0 ? null : { class: 'total-order', epoch: node.epoch, index },
      ready: node.leader !== null,
      detail: {
        commit: node.commit,
        delivered: node.delivered,
        baseIndex: node.log.base.index,
        lastIndex: node.log.lastIndex,
        lastTerm: node.log.lastTerm,
        durableIndex: node.log.durableIndex,
        snapshotIndex: node.snapshot.point.index,
        stateTooLarge: node.stateTooLarge,
        voters: node.log.configuration.voters.map(({ id }) => id).join(' '),
        outgoing: node.log.configuration.outgoing.map(({ id }) => id).join(' '),
        learners: node.log.configuration.learners.join(' '),
        votedFor: node.votedFor ?? '',
        boot: node.boot,
        pending: node.proposals.size + node.reads.size,
        sealed: node.sealedAt > 0,
        dropped: node.dropped,
      },
    };
  }

  fingerprint(): Uint8Array {
    const state = new StateWriter(1024);
    writeNode(this.#node, state);
    return state.digest();
  }

  clone(): Raft {
    return new Raft(cloneNode(this.#node));
  }

  /** Returns the term at a log index, or undefined outside the log. Used to check the log matching invariant. */
  termAt(index: number): number | undefined {
    return this.#node.log.termAt(index);
  }

  /** Returns whether the node held a valid lease at its last step. Used to check that leases are disjoint. */
  holdsLease(): boolean {
    return this.#node.role === 'leader' && leaseHolds(this.#node);
  }

  /** Returns the value at a log index. Used by invariant checks. */
  valueAt(index: number): Uint8Array | undefined {
    return this.#node.log.at(index)?.value;
  }
}

function leaderDeadline(node: RaftNode): Micros {
  const entriesAt = releaseDeadline(node.entryFanout, node.log.lastIndex);
  return Math.min(node.heartbeatAt, node.quorumCheckAt, node.noticeAt, entriesAt, roundDeadline(node));
}

function deadlineOf(waiting: { readonly deadline: Micros } | null | undefined): Micros {
  return waiting?.deadline ?? Number.POSITIVE_INFINITY;
}

/** Returns the item with the earliest deadline. Proposals and reads are stored in deadline order. */
function firstOf<T>(waiting: ReadonlyMap<number, T>): T | undefined {
  return waiting.size === 0 ? undefined : waiting.values().next().value;
}

function handle(node: RaftNode, input: Input<'total-order'>): void {
  switch (input.t) {
    case 'message':
      onMessage(node, input.from, input.bytes);
      return;
    case 'propose':
      onPropose(node, input);
      return;
    case 'read':
      onRead(node, input);
      return;
    case 'stop':
      onStop(node, input);
      return;
    case 'durable':
      node.fx.noteDurable(input.token);
      node.log.durable(node.fx.durable);
      onHardStateDurable(node);
      return;
    case 'compact':
      compact(node, input.index, input.state);
      return;
    case 'transfer':
      onTransfer(node, input);
      return;
    case 'reconfigure':
      onReconfigure(node, input);
      return;
    case 'clock':
      if (node.settings.lease > 0) node.clock = { at: node.now, earliest: input.earliest, latest: input.latest };
      return;
    case 'suspicion':
      onSuspicion(node, input.node, input.phi);
      return;
    case 'time':
    case 'signed':
    case 'verified':
      return;
  }
}

/**
 * Dispatches a message. Vote messages and messages from a leader check the term in their handlers. Any other message
 * of an earlier term is ignored, unless it is a read or a read reply: the leader confirms a read after it has arrived,
 * and a confirmed read index stays valid in later terms.
 */
function onMessage(node: RaftNode, from: NodeId, bytes: Uint8Array): void {
  // Accept any sender that the transport admits, because a lagging node may not know about new members yet.
  const message = from === node.self ? null : decodeMessage(node.epoch, bytes);
  if (message === null) node.dropped++;
  else if (message.type === 'vote') onVote(node, from, message);
  else if (message.type === 'vote-reply') onVoteReply(node, from, message);
  else if (isFromLeader(message)) fromLeader(node, from, message);
  else if (message.term > node.term) becomeFollower(node, message.term, null);
  else if (message.term === node.term || message.type === 'read' || message.type === 'read-reply')
    fromPeer(node, from, message);
}

type FromLeader = Extract<Message, { type: 'append' | 'heartbeat' | 'commit' | 'snapshot' | 'timeout-now' }>;
type FromPeer = Exclude<Message, FromLeader | { type: 'vote' | 'vote-reply' }>;

function isFromLeader(m: Message): m is FromLeader {
  const { type } = m;
  return (
    type === 'append' || type === 'heartbeat' || type === 'commit' || type === 'snapshot' || type === 'timeout-now'
  );
}

function fromLeader(node: RaftNode, from: NodeId, m: FromLeader): void {
  if (!acceptLeader(node, from, m.term)) return;
  switch (m.type) {
    case 'append':
      onAppend(node, from, m);
      return;
    case 'heartbeat':
      onHeartbeat(node, from, m);
      return;
    case 'commit':
      learnCommit(node, m.commit);
      return;
    case 'snapshot':
      onSnapshotChunk(node, from, m);
      return;
    case 'timeout-now':
      onTimeoutNow(node, m);
      return;
  }
}

function fromPeer(node: RaftNode, from: NodeId, m: FromPeer): void {
  switch (m.type) {
    case 'append-reply':
      onAppendReply(node, from, m);
      return;
    case 'heartbeat-reply':
      onHeartbeatReply(node, from, m);
      return;
    case 'snapshot-reply':
      onSnapshotReply(node, from, m);
      return;
    case 'forward':
      onForward(node, from, m);
      return;
    case 'forward-reply':
      onForwardReply(node, from, m);
      return;
    case 'read':
      onReadRequest(node, from, m);
      return;
    case 'read-reply':
      onReadReply(node, m);
      return;
  }
}

function fireTimers(node: RaftNode): void {
  if (node.role === 'leader' && node.now > node.heartbeatAt) discountLateHeartbeat(node);
  if (node.role === 'leader' && node.now >= node.quorumCheckAt) checkQuorum(node);
  if (node.role === 'leader' && node.now >= node.heartbeatAt) heartbeat(node);
  if (node.role !== 'leader' && node.now >= node.electionAt) {
    if (mayCampaign(node)) startPreVote(node);
    else forgetLeader(node);
  }
  if (node.proposals.size > 0) expireProposals(node);
  if (node.reads.size > 0) expireReads(node);
  if (node.now < node.resendAt) return;
  postponeResend(node);
  resendForwards(node);
  resendReads(node);
}

function postponeResend(node: RaftNode): void {
  node.resendAt = node.now + 2 * node.settings.heartbeatInterval;
}

/** Finishes a step: advances the commit index, delivers entries, answers reads and replicates. */
function advance(node: RaftNode): void {
  if (node.role === 'leader' && tryExpireOldLease(node)) advanceCommit(node);
  deliver(node);
  if (node.role === 'leader') {
    advanceChange(node);
    advanceTransfer(node);
  }
  if (node.role === 'leader' && node.leaderReads.size > 0) serveReads(node);
  if (node.role === 'leader') replicate(node);
  if (node.reads.size > 0) answerReads(node);
  completeHandOver(node);
  announceMembers(node);
}

/** Handles the election timeout on a node that may not campaign. */
function forgetLeader(node: RaftNode): void {
  becomeFollower(node, node.term, null);
  resetElectionTimer(node);
}

/**
 * Returns whether this node may start an election. Learners and non-members may not. A node whose removal is still
 * uncommitted may, because it can be the only one with a log recent enough to win (thesis 4.2.2).
 */
function mayCampaign({ role, log, commit, self }: RaftNode): boolean {
  if (role === 'leader') return false;
  if (isVoter(log.configuration, self)) return true;
  const { configurationIndex } = log;
  return configurationIndex > commit && isVoter(log.configurationAt(configurationIndex - 1), self);
}

/** Returns whether a forwarded proposal or read may have to be resent to the leader. */
function isWaiting(node: RaftNode): boolean {
  return node.role !== 'leader' && node.leader !== null && (node.unacked.size > 0 || hasUnconfirmed(node));
}
