/** @file Client proposals, from their arrival at any node until they are decided, are rejected or time out. */
import { NO_SESSION_ID, type Input, type Lane, type NodeId, type RejectReason } from '@hypersync/interface';
import { compareBallots, sameBallot, type Ballot } from './ballot.ts';
import { encodeStopSign, MAX_VALUE, operationKey, type Entry, type OperationId } from './entry.ts';
import { appendOwn, hasOperation } from './leader-log.ts';
import type { ForwardMessage, Message } from './messages.ts';
import type { LeaderState, Proposal, SeenForwards } from './node-types.ts';
import { send, type PaxosNode } from './node.ts';

const MAX_STOP_METADATA = 65_536;
/** A larger value is forwarded on the bulk lane. */
const MAX_CONTROL_VALUE = 1024;
/** The leader remembers its answers to each peer up to this multiple of `maxPending`. */
const ANSWERS_PER_PENDING = 4;

export function onPropose(node: PaxosNode, input: Extract<Input<'total-order'>, { t: 'propose' }>): void {
  const { ticket, op, session, sequence } = input;
  node.fx.open(ticket);
  if (op.kind !== 'append') return node.fx.reject(ticket, 'unsupported');
  if (!isCount(session) || !isCount(sequence)) return node.fx.reject(ticket, 'invalid');
  if (op.value.length > MAX_VALUE) return node.fx.reject(ticket, 'too-large');
  enqueue(node, { ticket, kind: 'append', session, sequence, value: op.value });
}

export function onStop(node: PaxosNode, input: Extract<Input<'total-order'>, { t: 'stop' }>): void {
  const { ticket, sign } = input;
  node.fx.open(ticket);
  if (!isCount(sign.nextEpoch) || sign.nextEpoch <= node.epoch) return node.fx.reject(ticket, 'invalid');
  if (sign.metadata.length > MAX_STOP_METADATA) return node.fx.reject(ticket, 'too-large');
  const value = encodeStopSign(sign);
  enqueue(node, { ticket, kind: 'stop', session: NO_SESSION_ID, sequence: 0, value });
}

function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0;
}

type ClientRequest = Pick<Proposal, 'ticket' | 'kind' | 'session' | 'sequence' | 'value'>;

function enqueue(node: PaxosNode, request: ClientRequest): void {
  const earlier = node.sessions.find(request.session, request.sequence, node.delivered);
  if (earlier > 0) return commit(node, request, earlier);
  if (node.sealedAt > 0) return node.fx.reject(request.ticket, 'sealed');
  if (node.proposals.size >= node.settings.maxPending)
    return node.fx.reject(request.ticket, 'overloaded', leaderOf(node));
  const serial = node.nextSerial++;
  const deadline = node.now + node.settings.proposalTimeout;
  const proposal: Proposal = { ...request, serial, deadline, ballot: null, sentAt: 0 };
  node.proposals.set(serial, proposal);
  if (request.session !== NO_SESSION_ID) node.retries.set(operationKey(request), [...serialsOf(node, request), serial]);
  submit(node, proposal);
}

/** Appends a proposal if this node leads, forwards it if a leader is known, and otherwise leaves it queued. */
function submit(node: PaxosNode, proposal: Proposal): void {
  const { leading, following } = node;
  if (leading !== null) {
    if (leading.phase === 'prepare') return;
    const held = hasOperation(node, leading, proposal);
    const refusal = held ? null : rejectionReason(node, leading, proposal);
    if (refusal !== null) {
      end(node, proposal, refusal);
      return;
    }
    proposal.ballot = leading.ballot;
    if (held) return;
    const { kind, serial, session, sequence, value } = proposal;
    appendOwn(node, { kind, proposer: node.self, boot: node.boot, serial, session, sequence, value });
  } else if (following !== null) {
    proposal.ballot = following;
    node.unacked.add(proposal.serial);
    forward(node, proposal);
  }
}

/** Forwards a proposal to the leader once the run number is durable. Otherwise a restart could reuse it. */
function forward(node: PaxosNode, proposal: Proposal): void {
  const { boot } = node;
  const { kind, serial, session, sequence, value, ballot } = proposal;
  proposal.sentAt = node.now;
  const message = { type: 'forward', ballot: ballot!, kind, boot, serial, session, sequence, value } as const;
  send(node, ballot!.pid, message, 'boot', laneOf(value));
}

/** Submits the queued proposals. Called when a leader becomes available. */
export function submitQueued(node: PaxosNode): void {
  for (const proposal of node.proposals.values()) if (proposal.ballot === null) submit(node, proposal);
}

/** Forwards the proposals again that the leader has not acknowledged. */
export function resendForwards(node: PaxosNode): void {
  const { following, leading } = node;
  if (following === null || leading !== null) return;
  for (const serial of node.unacked) {
    const proposal = node.proposals.get(serial)!;
    if (proposal.ballot === null || !sameBallot(proposal.ballot, following)) continue;
    if (!mayBeInTransit(node, proposal)) forward(node, proposal);
  }
}

/** Returns whether a large proposal may still be in transit on a slow link. Small ones are cheap to resend. */
function mayBeInTransit({ now, settings }: PaxosNode, { value, sentAt }: Proposal): boolean {
  return laneOf(value) === 'bulk' && now - sentAt < settings.electionTimeout;
}

function laneOf(value: Uint8Array): Lane {
  return value.length > MAX_CONTROL_VALUE ? 'bulk' : 'control';
}

function rejectionReason(
  node: PaxosNode,
  leading: LeaderState,
  request: { readonly value: Uint8Array },
): RejectReason | null {
  if (leading.stopInLog) return 'sealed';
  const bytes = leading.undecidedBytes + request.value.length;
  return leading.undecidedBytes > 0 && bytes > node.settings.maxUndecidedBytes ? 'overloaded' : null;
}

/**
 * Handles a forwarded proposal. A node that no longer leads the proposal's ballot does not reply: it may have accepted
 * an earlier copy, so a rejection could be wrong.
 */
export function onForward(node: PaxosNode, from: NodeId, m: ForwardMessage): void {
  const { leading } = node;
  if (leading === null || leading.phase !== 'accept' || !sameBallot(leading.ballot, m.ballot)) return;
  let seen = leading.seen.get(from);
  if (seen === undefined || seen.boot < m.boot) {
    seen = { boot: m.boot, answers: new Map(), floor: 0 };
    leading.seen.set(from, seen);
  }
  if (m.boot < seen.boot || m.serial <= seen.floor) return;
  let reason = seen.answers.get(m.serial);
  if (reason === undefined) {
    const held = hasOperation(node, leading, m);
    reason = held ? null : rejectionReason(node, leading, m);
    remember(node, seen, m.serial, reason);
    const { kind, boot, serial, session, sequence, value } = m;
    if (reason === null && !held) appendOwn(node, { kind, proposer: from, boot, serial, session, sequence, value });
  }
  const { boot, serial } = m;
  send(node, from, { type: 'forward-reply', ballot: leading.ballot, boot, serial, reason }, 'none');
}

/**
 * Records the answer to a forwarded proposal. A full table loses its older half, and `floor` rises to cover the
 * evicted serial numbers, so that a late copy of such a proposal is ignored and not appended again.
 */
function remember(node: PaxosNode, seen: SeenForwards, serial: number, reason: RejectReason | null): void {
  seen.answers.set(serial, reason);
  if (seen.answers.size <= ANSWERS_PER_PENDING * node.settings.maxPending) return;
  const serials = [...seen.answers.keys()].sort((a, b) => a - b);
  seen.floor = serials[serials.length >>> 1]!;
  for (const old of serials) if (old <= seen.floor) seen.answers.delete(old);
}

export function onForwardReply(node: PaxosNode, from: NodeId, m: Extract<Message, { type: 'forward-reply' }>): void {
  const proposal = m.boot === node.boot ? node.proposals.get(m.serial) : undefined;
  if (proposal === undefined || proposal.ballot === null) return;
  if (!sameBallot(proposal.ballot, m.ballot) || m.ballot.pid !== from) return;
  if (m.reason === null) node.unacked.delete(proposal.serial);
  else end(node, proposal, m.reason);
}

function forget(node: PaxosNode, proposal: Proposal): void {
  node.proposals.delete(proposal.serial);
  node.unacked.delete(proposal.serial);
  const others = serialsOf(node, proposal).filter((serial) => serial !== proposal.serial);
  if (others.length > 0) node.retries.set(operationKey(proposal), others);
  else node.retries.delete(operationKey(proposal));
}

/** Returns the serial numbers of the operation's pending proposals. Always empty for session 0. */
function serialsOf(node: PaxosNode, request: OperationId): readonly number[] {
  return node.retries.get(operationKey(request)) ?? [];
}

function end(node: PaxosNode, proposal: Proposal, reason: RejectReason): void {
  forget(node, proposal);
  node.fx.reject(proposal.ticket, reason, leaderOf(node));
}

export function leaderOf(node: PaxosNode): NodeId | null {
  return node.following?.pid ?? null;
}

/** Resolves the ticket of a decided entry, if this node proposed it. */
export function resolveDecided(node: PaxosNode, entry: Entry, index: number): void {
  if (entry.proposer !== node.self || entry.boot !== node.boot) return;
  const proposal = node.proposals.get(entry.serial);
  if (proposal !== undefined) settle(node, proposal, index);
}

/** Resolves all local proposals of a decided operation, whichever node's attempt was decided. */
export function resolveRetries(node: PaxosNode, operation: OperationId, index: number): void {
  for (const serial of serialsOf(node, operation)) settle(node, node.proposals.get(serial)!, index);
}

function settle(node: PaxosNode, proposal: Proposal, index: number): void {
  forget(node, proposal);
  commit(node, proposal, index);
}

function commit(node: PaxosNode, { ticket }: Pick<Proposal, 'ticket'>, index: number): void {
  const position = { class: 'total-order', epoch: node.epoch, index } as const;
  node.fx.resolve(ticket, { kind: 'committed', position });
}

/**
 * Resubmits proposals from lower ballots once the initial log of `ballot` is decided and delivered. Every higher ballot
 * extends that log, so a proposal that is missing from it can never be decided, and this creates no duplicate.
 */
export function requeueSuperseded(node: PaxosNode, ballot: Ballot): void {
  for (const proposal of node.proposals.values()) {
    if (proposal.ballot === null || compareBallots(proposal.ballot, ballot) >= 0) continue;
    proposal.ballot = null;
    node.unacked.delete(proposal.serial);
    submit(node, proposal);
  }
}

/**
 * Resolves proposals after a snapshot was installed. Those in its session table are committed. Other submitted
 * proposals may or may not be included, so they end as `unknown`.
 */
export function resolveCovered(node: PaxosNode): void {
  for (const proposal of node.proposals.values()) {
    const index = node.sessions.find(proposal.session, proposal.sequence, node.delivered);
    if (index > 0) settle(node, proposal, index);
    if (index > 0 || proposal.ballot === null) continue;
    forget(node, proposal);
    node.fx.resolve(proposal.ticket, { kind: 'unknown' });
  }
}

/** Rejects pending proposals at the end of the epoch, when they can no longer be decided. */
export function rejectSealed(node: PaxosNode): void {
  for (const proposal of node.proposals.values()) end(node, proposal, 'sealed');
}

/** Times out overdue proposals. They are stored in deadline order. */
export function expireProposals(node: PaxosNode): void {
  for (const proposal of node.proposals.values()) {
    if (proposal.deadline > node.now) return;
    if (proposal.ballot === null) {
      end(node, proposal, 'no-quorum');
    } else {
      forget(node, proposal);
      node.fx.resolve(proposal.ticket, { kind: 'unknown' });
    }
  }
}
