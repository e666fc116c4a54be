import { EffectsBuilder, invariant, type Sessions } from '@hypersync/consensus-kit';
import type {
  DurableImage,
  Epoch,
  Lane,
  MechanismInit,
  Micros,
  NodeId,
  Send,
  StoreOp,
  Token,
} from '@hypersync/interface';
import { compareBallots, sameBallot, type Ballot } from './ballot.ts';
import { readSettings, type Settings } from './config.ts';
import type { SequenceLog } from './log.ts';
import { encodeMessage, type Message } from './messages.ts';
import type { Election, Handover, LeaderState, PendingRead, Proposal, Pull, ServedSnapshot } from './node-types.ts';
import { putAcceptor, putNumber, putSnapshot, restore, type Snapshot } from './storage.ts';

/**
 * What must be durable before a message is sent: nothing, the run number (`boot`), also the promised and
 * accepted ballots (`acceptor`), or all writes so far.
 */
export type Gate = 'none' | 'boot' | 'acceptor' | 'all';

/** The complete state of a Paxos node. The other modules of this package are functions that update it. */
export interface PaxosNode {
  readonly self: NodeId;
  readonly peers: readonly NodeId[];
  readonly epoch: Epoch;
  readonly settings: Settings;
  /** The run number: a durable count of this node's starts, from 1. */
  readonly boot: number;
  /** The last decision that the application had applied when this run started. */
  readonly applied: number;
  readonly fx: EffectsBuilder<'total-order'>;

  now: Micros;
  /** Acceptor state: see `Acceptor` in storage.ts. */
  promise: Ballot;
  accepted: Ballot;
  decided: number;
  log: SequenceLog;
  snapshot: Snapshot;
  /** Whether the last snapshot seen, taken locally or sent by a peer, exceeded `maxSnapshotBytes`. */
  stateTooLarge: boolean;
  /** Deduplication table: the decision index of each recently delivered client operation. */
  sessions: Sessions;
  /** Ballot of the live leader that this node follows; null if there is none. */
  following: Ballot | null;
  /** Learner state: entries up to this index have been passed to the application. */
  delivered: number;
  /** Index of the decided stop sign; 0 while the epoch is running. */
  sealedAt: number;
  /** Whether the application must install `snapshot` before the next decision. */
  installWanted: boolean;
  /**
   * The election round in which the current promise was made. The first full round after the promise has ended once
   * `election.round` is 2 higher.
   */
  promisedInRound: number;
  /** A ballot whose initial log is known to be accepted by a write quorum, and the length of that log. */
  opened: { readonly ballot: Ballot; readonly initial: number } | null;

  election: Election;
  leading: LeaderState | null;
  handover: Handover | null;
  pull: Pull | null;
  served: ServedSnapshot | null;
  tickAt: Micros;

  nextSerial: number;
  /** Pending proposals by serial number, which is also deadline order. */
  proposals: Map<number, Proposal>;
  /** Serial numbers of the pending proposals of each client operation. The first one decided resolves them all. */
  retries: Map<string, readonly number[]>;
  /** Serial numbers of forwarded proposals that the leader has not acknowledged. */
  unacked: Set<number>;
  nextRead: number;
  reads: Map<number, PendingRead>;
  /** Number of peer messages dropped as malformed or as protocol violations. */
  dropped: number;

  bootDirty: boolean;
  acceptorDirty: boolean;
  snapshotDirty: boolean;
  /** Whether `decided` has advanced. It is persisted with the next batch and never causes a write by itself. */
  decidedDirty: boolean;
  bootToken: Token;
  acceptorToken: Token;
  lastToken: Token;
  outbox: { readonly to: Send['to']; readonly bytes: Uint8Array; readonly lane: Lane; readonly gate: Gate }[];
}

/** Creates a node from its durable state, and starts a new run. */
export function createNode(init: MechanismInit, image: DurableImage): PaxosNode {
  const restored = restore(image);
  const { promise, accepted, decided, log, snapshot, sessions } = restored;
  return {
    self: init.self,
    peers: init.members.map((member) => member.id).filter((id) => id !== init.self),
    epoch: init.epoch,
    settings: readSettings(init.config, init.members.length),
    boot: restored.boot + 1,
    applied: init.applied,
    fx: new EffectsBuilder(),
    now: init.now,
    promise,
    accepted,
    decided,
    log,
    snapshot,
    stateTooLarge: false,
    sessions,
    following: null,
    delivered: snapshot.index,
    sealedAt: 0,
    installWanted: snapshot.index > init.applied,
    // With -1, a former leader raises its ballot after the first round, unless another node has succeeded it.
    promisedInRound: promise.pid === init.self ? -1 : 0,
    opened: null,
    election: initialElection(init.self, promise, init.now),
    leading: null,
    handover: null,
    pull: null,
    served: null,
    tickAt: init.now,
    nextSerial: 1,
    proposals: new Map(),
    retries: new Map(),
    unacked: new Set(),
    nextRead: 1,
    reads: new Map(),
    dropped: 0,
    bootDirty: true,
    acceptorDirty: false,
    snapshotDirty: false,
    decidedDirty: false,
    bootToken: 0,
    acceptorToken: 0,
    lastToken: 0,
    outbox: [],
  };
}

/** Queues a message, which leaves once the writes that `gate` names are durable. */
export function send(node: PaxosNode, to: Send['to'], message: Message, gate: Gate, lane: Lane = 'control'): void {
  node.outbox.push({ to, bytes: encodeMessage(node.epoch, message), lane, gate });
}

/** Promises a ballot, and marks the promise to be persisted in this step. */
export function promiseTo(node: PaxosNode, ballot: Ballot): void {
  if (sameBallot(node.promise, ballot)) return;
  invariant(compareBallots(ballot, node.promise) > 0, 'a promise never falls', { from: node.promise.n, to: ballot.n });
  node.promise = ballot;
  node.promisedInRound = node.election.round;
  node.acceptorDirty = true;
}

/** Raises the decided index. */
export function decide(node: PaxosNode, decided: number): void {
  if (decided <= node.decided) return;
  node.decided = decided;
  node.decidedDirty = true;
}

/** Asserts that a step which began at `previousDecided` has left the indexes in order. */
export function assertIndexes({ log, delivered, decided }: PaxosNode, previousDecided: number): void {
  invariant(decided >= previousDecided, 'the decided index never falls', { from: previousDecided, to: decided });
  invariant(decided <= log.length, 'the log holds every decided entry', { decided, length: log.length });
  invariant(delivered <= decided, 'only decided entries are delivered', { delivered, decided });
  invariant(log.base <= delivered, 'only delivered entries are trimmed', { base: log.base, delivered });
}

/** Asserts that this node may accept entries of `ballot`. */
export function assertPromised({ promise }: PaxosNode, ballot: Ballot): void {
  invariant(sameBallot(ballot, promise), 'only the promised ballot is accepted', {
    ballot: ballot.n,
    promise: promise.n,
  });
}

/** Persists the step's changes as one atomic, fsynced batch, then emits its messages, each gated on its writes. */
export function flush(node: PaxosNode): void {
  const writes: StoreOp[] = [];
  if (node.bootDirty) writes.push(putNumber('boot', node.boot));
  if (node.snapshotDirty) writes.push(putNumber('base', node.log.base), putSnapshot(node.snapshot));
  node.log.takeWrites(writes);
  const acceptor = node.acceptorDirty || node.snapshotDirty || (node.decidedDirty && writes.length > 0);
  if (acceptor) writes.push(putAcceptor(node));
  if (writes.length > 0) {
    const token = node.fx.persist(writes);
    node.log.inFlight(token);
    node.lastToken = token;
    if (node.acceptorDirty) node.acceptorToken = token;
    if (node.bootDirty) node.bootToken = token;
    if (acceptor) node.decidedDirty = false;
    node.bootDirty = node.acceptorDirty = node.snapshotDirty = false;
  }
  for (const { to, bytes, lane, gate } of node.outbox) {
    const token = gateToken(node, gate);
    node.fx.send(to, bytes, { lane, after: token });
  }
  node.outbox = [];
}

function gateToken(node: PaxosNode, gate: Gate): Token {
  switch (gate) {
    case 'none':
      return 0;
    case 'boot':
      return node.bootToken;
    case 'acceptor':
      return Math.max(node.acceptorToken, node.bootToken);
    case 'all':
      return node.lastToken;
  }
}

/** Returns whether the current promised and accepted ballots are durable. */
export function isAcceptorDurable(node: PaxosNode): boolean {
  return !node.acceptorDirty && node.acceptorToken <= node.fx.durable;
}

/** Returns the state of Ballot Leader Election at the start of a run. */
export function initialElection(self: NodeId, promise: Ballot, now: Micros): Election {
  // This ballot counts as elected already, so the node never leads it again. The previous run may have sent
  // entries that it did not persist.
  const n = promise.pid === self ? promise.n : 0;
  return {
    ballot: { n, pid: self },
    leader: promise,
    connected: true,
    fit: true,
    alive: [],
    candidates: [],
    ahead: [],
    round: 0,
    polls: 'all',
    endsAt: now,
    replies: new Map(),
    enough: null,
    hurried: false,
  };
}

/** Stops leading and discards the state collected for this node's ballot. */
export function stepDown(node: PaxosNode): void {
  if (node.leading === null) return;
  node.leading = null;
  node.pull = null;
  if (node.following?.pid === node.self) node.following = null;
}

/**
 * Steps down because this node cannot fetch the log it needs. It stops advertising itself as quorum-connected, so the
 * other nodes raise their ballots.
 */
export function declineLeadership(node: PaxosNode): void {
  node.election.fit = false;
  stepDown(node);
}

/** Acknowledges the local log once it is durable. `gap` reports a batch that arrived out of order. */
export function replyAccepted(node: PaxosNode, to: NodeId, { gap } = { gap: false }): void {
  send(node, to, { type: 'accepted', ballot: node.accepted, length: node.log.length, gap }, 'all');
}
