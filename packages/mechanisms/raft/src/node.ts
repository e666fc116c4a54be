import { EffectsBuilder, invariant, NONE, Prng, withOneMore, type Sessions } from '@hypersync/consensus-kit';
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
import { readSettings, type Settings } from './config.ts';
import { allVoters, stable, type Configuration } from './configuration.ts';
import { NEW_FANOUT, type Fanout } from './fanout.ts';
import type { RaftLog } from './log.ts';
import { encodeMessage, type Message } from './messages.ts';
import type {
  Change,
  HandOver,
  IncomingSnapshot,
  LeaderRead,
  LeaseGuard,
  PendingRead,
  Proposal,
  SeenForwards,
  Transfer,
} from './node-types.ts';
import type { Progress } from './progress.ts';
import { putBase, putBoot, putHard, putSnapshot, restore, type Snapshot } from './storage.ts';

export type Role = 'follower' | 'pre-candidate' | 'candidate' | 'leader';

/**
 * What must be durable before a message is sent: nothing, the run number (`boot`), also the term and vote
 * (`hard`), or all writes so far.
 */
export type Gate = 'none' | 'boot' | 'hard' | 'all';

interface OutgoingMessage {
  readonly to: Send['to'];
  readonly bytes: Uint8Array;
  readonly lane: Lane;
  readonly gate: Gate;
}

/** The complete state of a Raft node. The other modules of this package are functions that update it. */
export interface RaftNode {
  readonly self: NodeId;
  readonly epoch: Epoch;
  readonly settings: Settings;
  /** The run number: a durable count of this node's starts, from 1. */
  readonly boot: number;
  /** The last decision that the application had applied when this run started. */
  readonly applied: number;
  readonly fx: EffectsBuilder<'total-order'>;
  readonly rng: Prng;

  now: Micros;
  term: number;
  votedFor: NodeId | null;
  log: RaftLog;
  snapshot: Snapshot;

  role: Role;
  leader: NodeId | null;
  /** Highest log index known to be committed. `delivered` is the highest one passed to the application. */
  commit: number;
  delivered: number;
  /** Number of decisions up to `delivered`, that is, of `append` entries other than client retries. */
  decisions: number;
  /** Log index of each decision after the snapshot. */
  decidedAt: number[];
  sessions: Sessions;
  /** The application state contained in `snapshot`. */
  snapshotState: Uint8Array;
  /** Whether the last snapshot seen, taken locally or sent by the leader, exceeded `maxSnapshotBytes`. */
  stateTooLarge: boolean;
  /** The configuration last reported to the driver. */
  announced: Configuration;
  /** Log index of the committed stop sign; 0 while the epoch is running. */
  sealedAt: number;
  /** Whether the application must install `snapshot` before the next decision. */
  installWanted: boolean;

  electionAt: Micros;
  /** When the leader of the current term was last heard from; null if never. */
  leaderHeardAt: Micros | null;
  votes: Set<NodeId>;
  /** Until the first term: the peers that the host suspects, which are not expected to campaign. */
  absent: readonly NodeId[];

  heartbeatAt: Micros;
  /** Leader only: when to send commit notices that no append has carried; infinite if none are pending. */
  noticeAt: Micros;
  quorumCheckAt: Micros;
  progress: Map<NodeId, Progress>;
  /** Leader only: which followers get new entries at once. */
  entryFanout: Fanout;
  /** Leader only: total size of the entries that `entryFanout` has not released, in bytes. */
  unreleasedBytes: number;
  /** Leader only: which followers get a new read round at once. A follower with a slow disk can still be fast at it. */
  roundFanout: Fanout;
  /** Number of the latest ReadIndex heartbeat round. */
  round: number;
  /** Leader only: reads awaiting confirmation, keyed by origin, run number and read ID. */
  leaderReads: Map<string, LeaderRead>;
  seen: Map<NodeId, SeenForwards>;
  change: Change | null;
  transfer: Transfer | null;
  handOver: HandOver | null;
  /** Wall-clock bounds that the driver reported at monotonic time `at`; null without a clock. */
  clock: { readonly at: Micros; readonly earliest: number; readonly latest: number } | null;
  leaseGuard: LeaseGuard | null;
  /** Leader or candidate: entries up to this index grant no lease, because a leadership transfer released it. */
  released: number;
  /** Leader only: index of the first entry of the current term. */
  firstOwn: number;
  /** Leader only: total size of the uncommitted entries, in bytes. */
  uncommittedBytes: number;
  /** Leader only: whether the log contains a stop sign, after which no value may be appended. */
  stopInLog: boolean;

  nextSerial: number;
  /** Pending proposals by serial number, which is also deadline order. */
  proposals: Map<number, Proposal>;
  /** Serial numbers of forwarded proposals that the leader has not acknowledged. */
  unacked: Set<number>;
  nextRead: number;
  reads: Map<number, PendingRead>;
  resendAt: Micros;
  incoming: IncomingSnapshot | null;
  /** Number of peer messages dropped as malformed or as protocol violations. */
  dropped: number;

  hardDirty: boolean;
  bootDirty: boolean;
  snapshotDirty: boolean;
  hardToken: Token;
  bootToken: Token;
  lastToken: Token;
  /** Messages of the current step, held until its persist effect has a token. */
  outbox: readonly OutgoingMessage[];
}

/** Creates a node from its durable state, and starts a new run. */
export function createNode(init: MechanismInit, image: DurableImage): RaftNode {
  const initial = stable(init.members);
  const restored = restore(image, initial);
  const settings = readSettings(init.config);
  const rng = new Prng(init.seed);
  const node: RaftNode = {
    self: init.self,
    epoch: init.epoch,
    settings,
    boot: restored.boot + 1,
    applied: init.applied,
    fx: new EffectsBuilder(),
    rng,
    now: init.now,
    ...restored.hard,
    log: restored.log,
    snapshot: restored.snapshot,
    snapshotState: restored.content.state,
    sessions: restored.content.sessions,
    decidedAt: [],
    announced: initial,
    ...freshVolatile(init.now),
    // `init.applied` can be ahead of this node's log, so it does not show that any local entry is committed.
    commit: restored.snapshot.point.index,
    delivered: restored.snapshot.point.index,
    decisions: restored.snapshot.decision,
    installWanted: restored.snapshot.decision > init.applied,
    bootDirty: true,
  };
  resetElectionTimer(node);
  return node;
}

function freshVolatile(now: Micros) {
  return {
    role: 'follower' as Role,
    leader: null as NodeId | null,
    sealedAt: 0,
    stateTooLarge: false,
    electionAt: now,
    leaderHeardAt: null as Micros | null,
    votes: new Set<NodeId>(),
    absent: NONE as readonly NodeId[],
    heartbeatAt: now,
    noticeAt: Number.POSITIVE_INFINITY,
    quorumCheckAt: now,
    progress: new Map<NodeId, Progress>(),
    entryFanout: NEW_FANOUT,
    unreleasedBytes: 0,
    roundFanout: NEW_FANOUT,
    round: 0,
    leaderReads: new Map<string, LeaderRead>(),
    seen: new Map<NodeId, SeenForwards>(),
    change: null as Change | null,
    transfer: null as Transfer | null,
    handOver: null as HandOver | null,
    clock: null as RaftNode['clock'],
    leaseGuard: null as LeaseGuard | null,
    released: 0,
    firstOwn: 0,
    uncommittedBytes: 0,
    stopInLog: false,
    nextSerial: 1,
    proposals: new Map<number, Proposal>(),
    unacked: new Set<number>(),
    nextRead: 1,
    reads: new Map<number, PendingRead>(),
    resendAt: now,
    incoming: null as IncomingSnapshot | null,
    dropped: 0,
    hardDirty: false,
    snapshotDirty: false,
    hardToken: 0,
    bootToken: 0,
    lastToken: 0,
    outbox: NONE as readonly OutgoingMessage[],
  };
}

/**
 * Election timeout of a new cluster's first voter. Members start at about the same time, and the pre-vote is repeated
 * for late ones.
 */
const BOOTSTRAP_ELECTION_TIMEOUT: Micros = 30_000;

/** Randomizes the election timeout in [T, 2T), so that split votes are rare (section 5.2 of the paper). */
export function resetElectionTimer(node: RaftNode): void {
  const { electionTimeout, heartbeatInterval } = node.settings;
  const wait = isFirstOfNewGroup(node)
    ? Math.min(heartbeatInterval, BOOTSTRAP_ELECTION_TIMEOUT)
    : electionTimeout + node.rng.nextInt(electionTimeout);
  node.electionAt = node.now + wait;
}

/**
 * Returns whether this node is a new cluster's first voter that is not absent. No leader exists yet, so it need not
 * wait a full timeout.
 */
export function isFirstOfNewGroup({ term, log, self, absent }: RaftNode): boolean {
  return term === 0 && log.configuration.voters.find(({ id }) => !absent.includes(id))?.id === self;
}

/** Changes the term or the vote, and marks them to be persisted in this step. */
export function setTerm(node: RaftNode, term: number, votedFor: NodeId | null): void {
  invariant(term >= node.term, 'the term never falls', { from: node.term, to: term });
  invariant(term > node.term || node.votedFor === null, 'a member votes once in a term', { term });
  node.term = term;
  node.votedFor = votedFor;
  node.hardDirty = true;
}

/** Asserts that a step which began at `previousCommit` has left the indexes in order. */
export function assertIndexes({ log, delivered, commit }: RaftNode, previousCommit: number): void {
  invariant(commit >= previousCommit, 'the commit index never falls', { from: previousCommit, to: commit });
  invariant(commit <= log.lastIndex, 'the log holds every committed entry', { commit, lastIndex: log.lastIndex });
  invariant(delivered <= commit, 'only committed entries are delivered', { delivered, commit });
  invariant(log.base.index <= delivered, 'only delivered entries are compacted', { base: log.base.index, delivered });
}

export function enqueueMessage(node: RaftNode, message: OutgoingMessage): void {
  node.outbox = withOneMore(node.outbox, message);
}

/** Queues a message, which leaves once the writes that `gate` names are durable. */
export function send(node: RaftNode, to: Send['to'], message: Message, gate: Gate, lane: Lane = 'control'): void {
  enqueueMessage(node, { to, bytes: encodeMessage(node.epoch, message), lane, gate });
}

/** Sends a message to all other voters. */
export function sendToVoters(node: RaftNode, message: Message, gate: Gate): void {
  const bytes = encodeMessage(node.epoch, message);
  for (const to of allVoters(node.log.configuration))
    if (to !== node.self) enqueueMessage(node, { to, bytes, lane: 'control', gate });
}

/** Persists the step's changes as one atomic, fsynced batch, then emits its messages, each gated on its writes. */
export function flush(node: RaftNode): void {
  persist(node);
  if (node.outbox.length === 0) return;
  for (const { to, bytes, lane, gate } of node.outbox) {
    const token = gateToken(node, gate);
    node.fx.send(to, bytes, { lane, after: token });
  }
  node.outbox = NONE;
}

function persist(node: RaftNode): void {
  const { log, bootDirty, hardDirty, snapshotDirty } = node;
  if (!log.isDirty && !bootDirty && !hardDirty && !snapshotDirty) return;
  const writes: StoreOp[] = [];
  if (bootDirty) writes.push(putBoot(node.boot));
  if (hardDirty) writes.push(putHard(node));
  if (snapshotDirty) writes.push(putBase(log.base, log.configurationAt(log.base.index)), putSnapshot(node.snapshot));
  const entries = log.takeWrites();
  const token = node.fx.persist(writes.length === 0 ? entries : [...writes, ...entries]);
  log.inFlight(token);
  node.lastToken = token;
  if (hardDirty) node.hardToken = token;
  if (bootDirty) node.bootToken = token;
  node.hardDirty = node.bootDirty = node.snapshotDirty = false;
}

function gateToken(node: RaftNode, gate: Gate): Token {
  switch (gate) {
    case 'none':
      return 0;
    case 'boot':
      return node.bootToken;
    case 'hard':
      return Math.max(node.hardToken, node.bootToken);
    case 'all':
      return node.lastToken;
  }
}

export function isHardStateDurable(node: RaftNode): boolean {
  return !node.hardDirty && node.hardToken <= node.fx.durable;
}
