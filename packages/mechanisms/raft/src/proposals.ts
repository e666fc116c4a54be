/** @file Client proposals, from their arrival at any node until they commit, are rejected or time out. */
import { NO_SESSION_ID, type Input, type Lane, type NodeId, type RejectReason } from '@hypersync/interface';
import { decodeConfiguration, isJoint } from './configuration.ts';
import { decodeStopSign, encodeStopSign, MAX_VALUE, type Entry, type EntryFields } from './entry.ts';
import type { ForwardMessage, Message } from './messages.ts';
import type { Proposal, SeenForwards } from './node-types.ts';
import { send, type RaftNode } from './node.ts';
import { appendOwn } from './replication.ts';

const MAX_STOP_METADATA = 65_536;
/** A larger value is forwarded on the bulk lane. */
const MAX_CONTROL_VALUE = 1024;
/** The leader remembers its answers to each peer up to this multiple of `maxPending`. */
const ANSWERS_PER_PENDING = 4;

/** The `term` of a proposal that waits for a leader. */
const NOT_SUBMITTED = 0;
/**
 * The `term` of a membership change whose joint configuration has committed. It is above every real term, so
 * the change is never submitted again.
 */
export const CERTAIN_TO_COMMIT = Number.MAX_SAFE_INTEGER;

export function onPropose(node: RaftNode, input: Extract<Input<'total-order'>, { t: 'propose' }>): void {
  const { ticket, op, session, sequence } = input;
  node.fx.open(ticket);
  if (op.kind !== 'append') return node.fx.reject(ticket, 'unsupported');
  if (!isCount(session) || !isCount(sequence)) return node.fx.reject(ticket, 'invalid');
  if (op.value.length > MAX_VALUE) return node.fx.reject(ticket, 'too-large');
  enqueue(node, { ticket, kind: 'append', session, sequence, value: op.value });
}

export function onStop(node: RaftNode, input: Extract<Input<'total-order'>, { t: 'stop' }>): void {
  const { ticket, sign } = input;
  node.fx.open(ticket);
  if (!isCount(sign.nextEpoch) || sign.nextEpoch <= node.epoch) return node.fx.reject(ticket, 'invalid');
  if (sign.metadata.length > MAX_STOP_METADATA) return node.fx.reject(ticket, 'too-large');
  const value = encodeStopSign(sign.nextEpoch, sign.metadata);
  enqueue(node, { ticket, kind: 'stop', session: NO_SESSION_ID, sequence: 0, value });
}

function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}

type ClientRequest = Pick<Proposal, 'ticket' | 'kind' | 'session' | 'sequence' | 'value'>;

/** Registers a valid request as a pending proposal, and submits it if a leader is known. */
export function enqueue(node: RaftNode, request: ClientRequest): void {
  if (node.sealedAt > 0) return node.fx.reject(request.ticket, 'sealed');
  if (node.proposals.size >= node.settings.maxPending) return node.fx.reject(request.ticket, 'overloaded', node.leader);
  const serial = node.nextSerial++;
  const deadline = node.now + node.settings.proposalTimeout;
  const { ticket, kind, session, sequence, value } = request;
  const proposal: Proposal = {
    ticket,
    kind,
    session,
    sequence,
    value,
    serial,
    deadline,
    term: NOT_SUBMITTED,
    sentAt: 0,
  };
  node.proposals.set(serial, proposal);
  submit(node, proposal);
}

/**
 * Appends a proposal if this node leads, or forwards it to the leader. The proposal stays queued while no leader is
 * known, or while this node transfers its leadership.
 */
function submit(node: RaftNode, proposal: Proposal): void {
  if (node.role === 'leader') {
    if (node.transfer !== null) return;
    const refusal = rejectionReason(node, proposal);
    if (refusal !== null) {
      end(node, proposal, refusal);
      return;
    }
    proposal.term = node.term;
    accept(node, node.self, node.boot, proposal);
  } else if (node.leader !== null) {
    proposal.term = node.term;
    node.unacked.add(proposal.serial);
    forward(node, proposal);
  }
}

/** Appends an accepted proposal to the leader's log. A membership change is appended later, by `advanceChange`. */
function accept(node: RaftNode, proposer: NodeId, boot: number, request: Proposal | ForwardMessage): void {
  const { kind, serial, session, sequence, value } = request;
  if (kind === 'config') beginChange(node, value, { kind, proposer, boot, serial, session, sequence });
  else appendOwn(node, { kind, proposer, boot, serial, session, sequence, value });
}

/** Forwards a proposal to the leader once the run number is durable. Otherwise a restart could reuse it. */
function forward(node: RaftNode, proposal: Proposal): void {
  const { term, boot } = node;
  const { kind, serial, session, sequence, value } = proposal;
  proposal.sentAt = node.now;
  const message = { type: 'forward', term, kind, boot, serial, session, sequence, value } as const;
  send(node, node.leader!, message, 'boot', laneOf(value));
}

/** Submits the queued proposals. Called when a leader becomes available. */
export function submitQueued(node: RaftNode): void {
  for (const proposal of node.proposals.values()) if (proposal.term === NOT_SUBMITTED) submit(node, proposal);
}

/** Forwards the proposals again that the leader has not acknowledged. */
export function resendForwards(node: RaftNode): void {
  if (node.role === 'leader' || node.leader === null) return;
  for (const serial of node.unacked) {
    const proposal = node.proposals.get(serial)!;
    if (proposal.term === node.term && !mayBeInTransit(node, proposal)) forward(node, proposal);
  }
}

/** Returns whether a large proposal may still be in transit on a slow link. Small ones are cheap to resend. */
function mayBeInTransit({ now, settings }: RaftNode, { value, sentAt }: Proposal): boolean {
  return laneOf(value) === 'bulk' && now - sentAt < settings.electionTimeout;
}

function laneOf(value: Uint8Array): Lane {
  return value.length > MAX_CONTROL_VALUE ? 'bulk' : 'control';
}

function rejectionReason(node: RaftNode, request: Pick<Proposal, 'kind' | 'value'>): RejectReason | null {
  if (node.stopInLog) return 'sealed';
  if (request.kind === 'config') return mayChange(node) ? null : 'overloaded';
  const bytes = node.uncommittedBytes + request.value.length;
  return node.uncommittedBytes > 0 && bytes > node.settings.maxUncommittedBytes ? 'overloaded' : null;
}

/**
 * Handles a proposal forwarded in the current term. A node that is no longer the leader does not reply: it may have
 * accepted an earlier copy, so a rejection could be wrong.
 */
export function onForward(node: RaftNode, from: NodeId, m: ForwardMessage): void {
  if (node.role !== 'leader' || node.transfer !== null) return;
  if (!isWellFormed(m)) {
    node.dropped++;
    return;
  }
  let seen = node.seen.get(from);
  if (seen === undefined || seen.boot < m.boot) {
    seen = { boot: m.boot, answers: new Map(), floor: 0 };
    node.seen.set(from, seen);
  }
  if (m.boot < seen.boot || m.serial <= seen.floor) return;
  let reason = seen.answers.get(m.serial);
  if (reason === undefined) {
    reason = rejectionReason(node, m);
    remember(node, seen, m.serial, reason);
    if (reason === null) accept(node, from, m.boot, m);
    // A small value gets no reply, because its commit answers it. If the commit takes long, the follower resends the
    // value and then gets a reply.
    if (reason === null && m.kind === 'append' && laneOf(m.value) === 'control') return;
  }
  const { boot, serial } = m;
  send(node, from, { type: 'forward-reply', term: node.term, boot, serial, reason }, 'none');
}

function isWellFormed({ kind, value }: ForwardMessage): boolean {
  if (kind === 'stop') return decodeStopSign(value) !== null;
  return kind !== 'config' || decodeConfiguration(value)?.outgoing.length === 0;
}

/**
 * Records the answer to a forwarded proposal. A full table loses its older half, and `floor` rises to cover the
 * evicted serial numbers, so that a late copy of such a proposal is ignored and not appended again.
 */
function remember(node: RaftNode, seen: SeenForwards, serial: number, reason: RejectReason | null): void {
  seen.answers.set(serial, reason);
  if (seen.answers.size <= ANSWERS_PER_PENDING * node.settings.maxPending) return;
  const serials = [...seen.answers.keys()].sort((a, b) => a - b);
  seen.floor = serials[serials.length >>> 1]!;
  for (const old of serials) if (old <= seen.floor) seen.answers.delete(old);
}

export function onForwardReply(node: RaftNode, from: NodeId, m: Extract<Message, { type: 'forward-reply' }>): void {
  const proposal = m.boot === node.boot ? node.proposals.get(m.serial) : undefined;
  if (proposal === undefined || proposal.term !== m.term || from !== node.leader) return;
  if (m.reason === null) node.unacked.delete(proposal.serial);
  else end(node, proposal, m.reason);
}

function forget(node: RaftNode, { serial }: Proposal): void {
  node.proposals.delete(serial);
  node.unacked.delete(serial);
}

function end(node: RaftNode, proposal: Proposal, reason: RejectReason): void {
  forget(node, proposal);
  node.fx.reject(proposal.ticket, reason, node.leader);
}

/** Resolves the ticket of a committed entry, if this node proposed it. */
export function resolveCommitted(node: RaftNode, entry: Entry, index: number): void {
  if (entry.proposer !== node.self || entry.boot !== node.boot) return;
  const proposal = node.proposals.get(entry.serial);
  if (proposal === undefined) return;
  forget(node, proposal);
  const position = { class: 'total-order', epoch: node.epoch, index } as const;
  node.fx.resolve(proposal.ticket, { kind: 'committed', position });
}

/**
 * Resubmits proposals from earlier terms after an entry of `committedTerm` commits. An earlier-term proposal that does
 * not precede that entry can never commit (log matching, leader completeness), so this creates no duplicate.
 */
export function requeueSuperseded(node: RaftNode, committedTerm: number): void {
  for (const proposal of node.proposals.values()) {
    if (proposal.term !== NOT_SUBMITTED && proposal.term < committedTerm) {
      proposal.term = NOT_SUBMITTED;
      node.unacked.delete(proposal.serial);
      submit(node, proposal);
    }
  }
}

/** Resolves as `unknown` the proposals that an installed snapshot may or may not include. */
export function forgetCovered(node: RaftNode, term: number): void {
  for (const proposal of node.proposals.values()) {
    if (proposal.term === NOT_SUBMITTED || proposal.term > term) continue;
    forget(node, proposal);
    node.fx.resolve(proposal.ticket, { kind: 'unknown' });
  }
}

/** Rejects pending proposals at the end of the epoch, when they can no longer be decided. */
export function rejectSealed(node: RaftNode): void {
  for (const proposal of node.proposals.values()) {
    if (proposal.term !== CERTAIN_TO_COMMIT) end(node, proposal, 'sealed');
  }
}

/** Times out overdue proposals. They are stored in deadline order. */
export function expireProposals(node: RaftNode): void {
  for (const proposal of node.proposals.values()) {
    if (proposal.deadline > node.now) return;
    if (proposal.term === NOT_SUBMITTED) {
      end(node, proposal, 'no-quorum');
    } else {
      forget(node, proposal);
      node.fx.resolve(proposal.ticket, { kind: 'unknown' });
    }
  }
}

/** Returns whether a membership change may start. Only one can be in progress at a time. */
export function mayChange(node: RaftNode): boolean {
  const { log } = node;
  return node.change === null && !isJoint(log.configuration) && log.configurationIndex <= node.commit;
}

/** Starts a membership change at the leader. `advanceChange` carries it out. */
export function beginChange(node: RaftNode, value: Uint8Array, fields: Omit<EntryFields, 'value'>): void {
  const target = decodeConfiguration(value)!;
  const deadline = node.now + node.settings.proposalTimeout;
  node.change = { target, fields, before: node.log.configuration, deadline, goal: null };
}
