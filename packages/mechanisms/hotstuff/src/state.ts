import {
  Ledger,
  Savepoints,
  StateWriter,
  WeightTable,
  type ReadProgress,
  type SignedBatch,
} from '@hypersync/consensus-kit';
import {
  bundleLimits,
  QuorumState,
  replicaSetup,
  StoredImage,
  type ReplicaSetup,
} from '@hypersync/consensus-kit/replica';
import { ByzantineGuard, type PendingEvidenceCheck } from '@hypersync/governance';
import type { DurableImage, MechanismInit, Micros, NodeId, StoreOp, Token } from '@hypersync/interface';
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

/** A block with its leader's signature, and the TC that justifies it if the previous round timed out. */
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
  readonly signature: Uint8Array | null;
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
export interface Setup extends ReplicaSetup<Config> {
  /** The initial round timeout, in microseconds. Other protocol delays are derived from it. */
  readonly base: Micros;
  readonly shape: Shape;
  readonly journal: Journal;
  /** Replaces the leader schedule in scripted tests. */
  readonly leaders: ((round: number) => NodeId) | null;
}

/** What waits for its signatures to be verified: a peer's message, or committed evidence. */
export type InboxEntry = Message | PendingEvidenceCheck;

/** The state after block `tip`: the operation log, the leader schedule and the committed accusations. */
export interface Savepoint {
  readonly ledger: Ledger;
  readonly tip: Tip;
  readonly schedule: LeaderSchedule;
  /** The committed accusations, as `ByzantineGuard.encodeDecided` returns them. */
  readonly decided: Uint8Array;
}

/** The complete state of a replica. The other modules of this package are functions that update it. */
export class State extends QuorumState<Setup, InboxEntry> {
  guard: ByzantineGuard;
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
  /** The last round in which this run timed out. */
  timedOutRound = 0;
  ownTimeout: OwnTimeout | null = null;
  /** Number of rounds that ended in a TC since the last commit. */
  failures = 0;
  /** Number of times that this round's timeout was retransmitted. `repeatAt` is the next time. */
  repeats = 0;
  repeatAt: Micros | null = null;
  /** Whether this round's step of forwarding our pending bundles to a silent leader is done. */
  forwarded = false;
  /** The leader's first proposal in each recent round. */
  proposals = new Map<number, Proposal>();
  /** Bundles that a proposal lists but that the pool did not accept. */
  fetched = new Map<string, SignedBatch>();
  pendingStatements = new Map<string, PendingStatement>();
  /** Number of heartbeat messages sent, which selects the next peer. */
  heartbeats = 0;
  /** The request for the missing block `key`. It is repeated at `until`. */
  fetch: { readonly key: string; readonly attempt: number; readonly until: Micros } | null = null;
  /** The request for the missing bundles of the proposed block `key`. The next attempt is at `until`. */
  want: { readonly key: string; readonly attempt: number; readonly until: Micros } | null = null;
  /**
   * The chain and QC that committed the tip, kept for lagging peers. Null at genesis and after installing a snapshot.
   */
  commitment: Pick<Committed, 'above' | 'qc'> | null = null;
  savepoints: Savepoints<Savepoint>;
  /** Our own bundles that wait until the run number is durable. */
  early: readonly SignedBatch[] = [];
  /** TCs that justified our votes, by round, kept as evidence in case of a fork. */
  justifications = new Map<number, TimeoutCertificate>();
  /** Certificates from peers' testimonies that are not in our chain. */
  peerCertificates = new PeerCertificates();
  /** After a fork: the first round of our testimony. `testified` counts its retransmissions. */
  disputedFrom: number | null = null;
  testified = 0;

  constructor(setup: Setup, now: Micros, stored: Restored) {
    const { epoch, table, config, shape, base } = setup;
    const { genesis } = shape;
    super(setup, now, {
      signing: { domain: domainOf(genesis), maxPayload: MAX_PAYLOAD, queuePerPeer: 4096, cache: 4096 },
      servingInterval: base,
      downloadPatience: 2 * base,
      readTimeout: Math.ceil(base / 2),
      encodeRead: (message) => encodeMessage({ t: 'read', message }, table),
    });
    this.stored = stored;
    this.tree = new BlockTree(genesis);
    this.highQc = genesisQc(genesis);
    this.safety = new SafetyRules(config.chainLength);
    this.schedule = new LeaderSchedule(table, epoch);
    this.votes = new VoteSet(table);
    this.guard = makeGuard(setup);
    this.roundSince = now;
    this.savepoints = new Savepoints(this.savepoint());
  }

  leaderOf(round: number): NodeId {
    return this.setup.leaders?.(round) ?? this.schedule.leaderOf(round);
  }

  /**
   * The last vote of a commit chain commits the chain's first block. In a three-chain, that block is then our lock.
   * In a two-chain, it is the parent of the block that we voted for. A vote that follows a TC may have a lower parent
   * than an earlier vote, but not one below a committed block.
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
    writer.data([this.now, this.started, this.round, this.roundSince, this.workSince]);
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
      this.statusRepliedAt,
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
      this.refused,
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
  const config = mergeConfig(init.config);
  const shape = makeShape(init);
  const journal = new Journal(shape);
  const shared = replicaSetup(init, new StoredImage('hotstuff', image), { config, table: shape.table });
  const setup = { ...shared, base: config.baseTimeoutMs * 1000, shape, journal, leaders };
  return new State(setup, init.now, journal.restore(image));
}

/** Returns what the decoders need to know about this epoch: its members, its genesis and its size limits. */
export function makeShape(init: MechanismInit): Shape {
  const config = mergeConfig(init.config);
  const table = new WeightTable(init.members);
  return { table, genesis: genesisTip(init.epoch, table.members, config.chainLength), limits: bundleLimits(config) };
}

/** Creates the guard that stores and reports evidence and tracks the committed accusations. */
export function makeGuard({ self, table, epoch }: Pick<Setup, 'self' | 'table' | 'epoch'>): ByzantineGuard {
  return new ByzantineGuard({ self, members: table, epoch, conflict: offenceOf, maxPayload: MAX_PAYLOAD });
}
