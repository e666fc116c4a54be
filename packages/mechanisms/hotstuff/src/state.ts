import {
  Authenticator,
  BATCH_OVERHEAD,
  Compaction,
  EffectsBuilder,
  Inbox,
  Ledger,
  OPERATION_OVERHEAD,
  QuorumReads,
  RequestTracker,
  Savepoints,
  ServingBudget,
  SignedBatchPool,
  StateWriter,
  UnreachablePeers,
  WeightTable,
  type LedgerOptions,
  type ReadProgress,
  type SignedBatch,
} from '@hypersync/consensus-kit';
import { ByzantineGuard, type PendingEvidenceCheck } from '@hypersync/governance';
import type { DurableImage, Epoch, MechanismInit, Micros, NodeId, StoreOp, Token } from '@hypersync/interface';
import { BlockTree, type Committed } from './chain/block-tree.ts';
import { domainOf, genesisQc, genesisTip, type Block, type Shape, type Tip } from './chain/block.ts';
import type { QuorumCertificate, Statement, TimeoutCertificate } from './chain/certificate.ts';
import { mergeConfig, type Config } from './config.ts';
import { MAX_PAYLOAD, offenceOf } from './faults/evidence.ts';
import { PeerCertificates } from './faults/peer-certificates.ts';
import { Journal, type Restored } from './journal.ts';
import { LeaderSchedule } from './leaders.ts';
import { encodeMessage, type Message } from './messages.ts';
import { SafetyRules } from './safety.ts';
import { VoteSet } from './vote-set.ts';

export interface Proposal {
  readonly block: Block;
  readonly tc: TimeoutCertificate | null;
  /** Empty while our own proposal is being signed. */
  readonly signature: Uint8Array;
}

/** One of our own statements. It counts once it is signed and durable. */
export interface PendingStatement {
  readonly statement: Statement;
  /** The write that must be durable first; 0 if it was persisted before this start. */
  readonly token: Token;
  signature: Uint8Array | null;
}

/** Our own timeout message, kept for retransmission. */
export interface OwnTimeout {
  readonly round: number;
  readonly highQc: QuorumCertificate;
  /** Empty while it is being signed. */
  readonly signature: Uint8Array;
  /** The write that must be durable before it is sent. */
  readonly token: Token;
}

/** The part of a replica's state that is constant until it restarts. */
export interface Setup {
  readonly self: NodeId;
  readonly epoch: Epoch;
  readonly table: WeightTable;
  readonly config: Config;
  /** The initial round timeout, in microseconds. Other protocol delays are derived from it. */
  readonly base: Micros;
  readonly shape: Shape;
  readonly journal: Journal;
  /** Index of the last decision that the application had applied at startup. */
  readonly applied: number;
  readonly incarnation: number;
  readonly featureVersion: number | undefined;
  readonly ledger: LedgerOptions;
  /** Replaces the leader schedule in scripted tests. */
  readonly leaders: ((round: number) => NodeId) | null;
}

const MIB = 1024 * 1024;
/** Per-peer limit on bytes awaiting verification, and on bytes served per interval. */
const MAX_PEER_BYTES = 8 * MIB;

/** The state after block `tip`: the ledger, the leader schedule and the committed accusations. */
interface Savepoint {
  readonly ledger: Ledger;
  readonly tip: Tip;
  readonly schedule: LeaderSchedule;
  readonly decided: Uint8Array;
}

/** The complete state of a replica. The other modules of this package are functions that update it. */
export class State {
  readonly setup: Setup;
  now: Micros;
  fx = new EffectsBuilder<'total-order'>();
  authenticator: Authenticator<'total-order'>;
  /** Messages and committed evidence whose signatures are being verified. */
  inbox = new Inbox<Message | PendingEvidenceCheck>(MAX_PEER_BYTES);
  guard: ByzantineGuard;
  requestTracker: RequestTracker;
  reads: QuorumReads;
  unreachable: UnreachablePeers;
  pool = new SignedBatchPool();
  ledger: Ledger;
  tree: BlockTree;
  safety: SafetyRules;
  schedule: LeaderSchedule;
  votes: VoteSet;
  /** The persistent state read at startup; null once the first step has restored it. */
  stored: Restored | null;
  round = 1;
  roundSince: Micros;
  /** When the replica last went from idle to having work; null while idle. */
  workSince: Micros | null = null;
  highQc: QuorumCertificate;
  /** Verified QCs of recent rounds, including those of abandoned blocks. A conflicting QC proves a fork. */
  recentQcs = new Map<number, QuorumCertificate>();
  /** The last TC that advanced our round. */
  highTc: TimeoutCertificate | null = null;
  /** Rounds of the last QC and TC that were included in a write. */
  saved = { qc: 0, tc: 0 };
  /** The last round in which this incarnation timed out. */
  timedOutRound = 0;
  ownTimeout: OwnTimeout | null = null;
  /** Number of rounds that ended in a TC since the last commit. */
  failures = 0;
  /** Number of times that this round's timeout was retransmitted. `repeatAt` is the next time. */
  repeats = 0;
  repeatAt: Micros | null = null;
  forwarded = false;
  /** The leader's first proposal in each recent round. */
  proposals = new Map<number, Proposal>();
  /** Bundles that a proposal lists but that the pool did not accept. */
  fetched = new Map<string, SignedBatch>();
  pendingStatements = new Map<string, PendingStatement>();
  heartbeatAt: Micros;
  heartbeats = 0;
  served: ServingBudget;
  /** When we last replied to each peer with a sync or status message. */
  repliedAt = new Map<NodeId, Micros>();
  fetch: { readonly key: string; readonly attempt: number; readonly until: Micros } | null = null;
  want: { readonly key: string; readonly attempt: number; readonly until: Micros } | null = null;
  /** Decisions up to this index are already in the application's state and are not delivered again. */
  floor: number;
  /** Whether this step has delivered a decision. */
  delivered = false;
  /**
   * The chain and QC that committed the tip, kept for lagging peers. Null at genesis and after installing a snapshot.
   */
  commitment: Pick<Committed, 'above' | 'qc'> | null = null;
  compaction: Compaction;
  savepoints: Savepoints<Savepoint>;
  /** Identifies the write of this incarnation's number. Our bundles wait in `early` until it is durable. */
  bootToken: Token = 0;
  early: readonly SignedBatch[] = [];
  sealedTold = false;
  /** TCs that justified our votes, by round, kept as evidence in case of a fork. */
  justifications = new Map<number, TimeoutCertificate>();
  /** Certificates from peers' testimonies that are not in our chain. */
  peerCertificates = new PeerCertificates();
  /** After a fork: the first round of our testimony. `testified` counts its retransmissions. */
  disputedFrom: number | null = null;
  testified = 0;
  /** Whether this member has stopped signing because it saw a fork or proof that over 1/3 of the weight is faulty. */
  broken = false;
  malformed = 0;

  constructor(setup: Setup, now: Micros, stored: Restored | null) {
    const { self, epoch, table, config, shape, base } = setup;
    this.setup = setup;
    this.stored = stored;
    this.now = now;
    const { genesis } = shape;
    this.tree = new BlockTree(genesis);
    this.highQc = genesisQc(genesis);
    this.safety = new SafetyRules(config.chainLength);
    this.schedule = new LeaderSchedule(table, epoch);
    this.ledger = new Ledger(setup.ledger);
    this.votes = new VoteSet(table);
    this.guard = makeGuard(setup);
    this.roundSince = now;
    this.heartbeatAt = now;
    this.floor = setup.applied;
    this.served = new ServingBudget(base, MAX_PEER_BYTES);
    this.savepoints = new Savepoints(this.savepoint());
    this.compaction = new Compaction({ self, table, ledger: setup.ledger, patience: 2 * base });
    this.authenticator = new Authenticator({
      self,
      members: table.ids,
      domain: domainOf(genesis),
      epoch,
      maxPayload: MAX_PAYLOAD,
      queuePerPeer: 4096,
      cache: 4096,
    });
    this.unreachable = new UnreachablePeers(self, table.ids);
    this.reads = new QuorumReads({
      self,
      epoch,
      incarnation: setup.incarnation,
      featureVersion: setup.featureVersion,
      timeout: Math.ceil(base / 2),
      maxPending: config.maxPending,
      encode: (message) => encodeMessage({ t: 'read', message }, table),
    });
    this.requestTracker = new RequestTracker({
      self,
      epoch,
      incarnation: setup.incarnation,
      limits: shape.limits,
      maxPending: config.maxPending,
      ticketTimeout: config.ticketTimeoutMs * 1000,
    });
  }

  leaderOf(round: number): NodeId {
    return this.setup.leaders?.(round) ?? this.schedule.leaderOf(round);
  }

  /**
   * The last vote of a commit chain commits the chain's first block. In a three-chain, that block is then our lock.
   * In a two-chain, it is the parent of the block that we voted for, and no later vote can have a lower parent.
   */
  get readProgress(): ReadProgress {
    const { lastVote, preferredRound } = this.safety.record;
    const voted = this.setup.config.chainLength === 3 ? preferredRound : (lastVote?.parentRound ?? 0);
    return { voted, decided: this.tree.tip.round, voters: this.setup.table };
  }

  /** Captures the current state as a starting point for log replay. */
  savepoint(): Savepoint {
    const [ledger, schedule] = [this.ledger.clone(), this.schedule.clone()];
    return { ledger, tip: this.tree.tip, schedule, decided: this.guard.encodeDecided() };
  }

  get isHalted(): boolean {
    return this.broken || this.ledger.sealed !== null;
  }

  /**
   * Returns the writes for the highest QC and TC, if they are newer than those stored. They must accompany a vote or
   * timeout.
   */
  takeUnsavedCertificates(): StoreOp[] {
    const { journal } = this.setup;
    const writes: StoreOp[] = [];
    if (this.highQc.round > this.saved.qc) writes.push(journal.highQc(this.highQc));
    if (this.highTc !== null && this.highTc.round > this.saved.tc) writes.push(journal.highTc(this.highTc));
    this.saved = { qc: this.highQc.round, tc: this.highTc?.round ?? 0 };
    return writes;
  }

  clone(): State {
    const copy = new State(this.setup, this.now, this.stored);
    copy.fx = this.fx.clone();
    copy.authenticator = this.authenticator.clone();
    copy.inbox = this.inbox.clone();
    copy.guard = this.guard.clone();
    copy.requestTracker = this.requestTracker.clone();
    copy.reads = this.reads.clone();
    copy.unreachable = this.unreachable.clone();
    copy.pool = this.pool.clone();
    copy.ledger = this.ledger.clone();
    copy.tree = this.tree.clone();
    copy.safety = this.safety.clone();
    copy.schedule = this.schedule.clone();
    copy.votes = this.votes.clone();
    copy.round = this.round;
    copy.roundSince = this.roundSince;
    copy.workSince = this.workSince;
    copy.highQc = this.highQc;
    copy.recentQcs = new Map(this.recentQcs);
    copy.highTc = this.highTc;
    copy.saved = this.saved;
    copy.timedOutRound = this.timedOutRound;
    copy.ownTimeout = this.ownTimeout;
    copy.failures = this.failures;
    copy.repeats = this.repeats;
    copy.repeatAt = this.repeatAt;
    copy.forwarded = this.forwarded;
    copy.proposals = new Map(this.proposals);
    copy.fetched = new Map(this.fetched);
    copy.pendingStatements = new Map([...this.pendingStatements].map(([key, pending]) => [key, { ...pending }]));
    copy.heartbeatAt = this.heartbeatAt;
    copy.heartbeats = this.heartbeats;
    copy.served = this.served.clone();
    copy.repliedAt = new Map(this.repliedAt);
    copy.fetch = this.fetch;
    copy.want = this.want;
    copy.floor = this.floor;
    copy.delivered = this.delivered;
    copy.commitment = this.commitment;
    copy.compaction = this.compaction.clone();
    copy.savepoints = this.savepoints.clone();
    copy.bootToken = this.bootToken;
    copy.early = this.early;
    copy.sealedTold = this.sealedTold;
    copy.justifications = new Map(this.justifications);
    copy.peerCertificates = this.peerCertificates.clone();
    copy.disputedFrom = this.disputedFrom;
    copy.testified = this.testified;
    copy.broken = this.broken;
    copy.malformed = this.malformed;
    return copy;
  }

  fingerprint(): Uint8Array {
    const writer = new StateWriter();
    for (const part of [
      this.fx,
      this.authenticator,
      this.inbox,
      this.guard,
      this.requestTracker,
      this.reads,
      this.unreachable,
      this.pool,
      this.ledger,
      this.tree,
      this.safety,
      this.schedule,
      this.votes,
      this.compaction,
      this.savepoints.base.ledger,
      this.served,
      this.peerCertificates,
    ]) {
      part.writeTo(writer);
    }
    writer.data([this.now, this.stored === null, this.round, this.roundSince, this.workSince]);
    writer.data([
      this.highQc.id,
      this.highTc?.round,
      this.saved,
      this.timedOutRound,
      this.ownTimeout?.round,
      this.ownTimeout?.token,
      this.repeats,
      this.failures,
    ]);
    writer.data([
      this.repeatAt,
      this.forwarded,
      this.commitment?.qc.id,
      this.heartbeatAt,
      this.heartbeats,
      this.repliedAt,
      this.fetch,
      this.want,
    ]);
    writer.data([
      this.floor,
      this.delivered,
      this.bootToken,
      this.early.length,
      this.sealedTold,
      this.broken,
      this.malformed,
      this.disputedFrom,
      this.testified,
    ]);
    writer.map(this.justifications, (w, { highRound }) => void w.varint(highRound));
    writer.map(this.proposals, (w, { block, tc }) => void w.raw(block.id).data(tc?.highRound));
    writer.set(new Set(this.fetched.keys()));
    writer.map(this.recentQcs, (w, { key }) => void w.string(key));
    writer.map(this.pendingStatements, (w, { token, signature }) => void w.data([token, signature]));
    return writer.digest();
  }
}

/** Creates a replica's state before its first step. */
export function makeState(init: MechanismInit, image: DurableImage, leaders: Setup['leaders'] = null): State {
  const shape = makeShape(init);
  const stored = new Journal(shape).restore(image);
  return new State(makeSetup(init, shape, stored.incarnation + 1, leaders), init.now, stored);
}

export function makeShape(init: MechanismInit): Shape {
  const { maxValueBytes, chainLength } = mergeConfig(init.config);
  const table = new WeightTable(init.members);
  const maxBundleBytes = maxValueBytes + BATCH_OVERHEAD + OPERATION_OVERHEAD;
  const genesis = genesisTip(init.epoch, table.members, chainLength);
  return { table, genesis, limits: { maxValueBytes, maxBundleBytes } };
}

function makeSetup(init: MechanismInit, shape: Shape, incarnation: number, leaders: Setup['leaders']): Setup {
  const config = mergeConfig(init.config);
  const { table } = shape;
  return {
    self: init.self,
    epoch: init.epoch,
    table,
    config,
    base: config.baseTimeoutMs * 1000,
    shape,
    journal: new Journal(shape),
    applied: init.applied,
    featureVersion: init.featureVersion,
    incarnation,
    ledger: {
      epoch: init.epoch,
      mayStop: (origins) => table.hasOneThird(origins),
    },
    leaders,
  };
}

export function makeGuard({ self, table, epoch }: Pick<Setup, 'self' | 'table' | 'epoch'>): ByzantineGuard {
  return new ByzantineGuard({ self, members: table, epoch, conflict: offenceOf, maxPayload: MAX_PAYLOAD });
}
