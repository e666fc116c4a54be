import type { DurableImage, Epoch, MechanismInit, Micros, NodeId, Token } from '@hypersync/interface';
import {
  Authenticator,
  BATCH_OVERHEAD,
  SignedBatchPool,
  QuorumReads,
  RequestTracker,
  Compaction,
  EffectsBuilder,
  Inbox,
  Ledger,
  OPERATION_OVERHEAD,
  Savepoints,
  ServingBudget,
  StateWriter,
  UnreachablePeers,
  WeightTable,
  type LedgerOptions,
  type ReadProgress,
} from '@hypersync/consensus-kit';
import { ByzantineGuard } from '@hypersync/governance';
import { domainOf } from './chain/block.ts';
import { ChainState } from './chain/chain-state.ts';
import { mergeConfig, type Config } from './config.ts';
import { DecidedLog } from './decided-log.ts';
import { FutureMessages } from './future-messages.ts';
import { offenceOf } from './evidence.ts';
import type { HeightVotes } from './rounds/height-votes.ts';
import { Instance } from './instance.ts';
import { Journal } from './journal.ts';
import { encodeMessage, type Message, type Shape } from './messages.ts';
import { SignState } from './sign-state.ts';
import { MAX_STATEMENT, readStatement } from './chain/vote.ts';
import { WallClock } from './wall-clock.ts';

/** One of our own statements. It counts once it is signed and durable. */
export interface PendingStatement {
  readonly payload: Uint8Array;
  /** The write that must be durable first; 0 if it was persisted before this start. */
  readonly token: Token;
  signature: Uint8Array | null;
}

/** The part of a replica's state that is constant until it restarts. */
export interface Setup {
  readonly self: NodeId;
  readonly epoch: Epoch;
  /** All members, including those removed from the validator set. */
  readonly table: WeightTable;
  readonly config: Config;
  readonly shape: Shape;
  readonly journal: Journal;
  /** Index of the last decision that the application had applied at startup. */
  readonly applied: number;
  readonly incarnation: number;
  readonly featureVersion: number | undefined;
  readonly image: DurableImage;
  readonly ledger: LedgerOptions;
  readonly genesis: ChainState;
}

const MIB = 1024 * 1024;
/** Per-peer limit on bytes awaiting verification, and on bytes served per interval. */
const MAX_PEER_BYTES = 8 * MIB;

/** The ledger after the last block of `chain`. */
interface Savepoint {
  readonly ledger: Ledger;
  readonly chain: ChainState;
}

/** The complete state of a replica. The other modules of this package are functions that update it. */
export class State {
  readonly setup: Setup;
  now: Micros;
  fx = new EffectsBuilder<'total-order'>();
  authenticator: Authenticator<'total-order'>;
  inbox = new Inbox<Message>(MAX_PEER_BYTES);
  early: FutureMessages;
  requestTracker: RequestTracker;
  reads: QuorumReads;
  unreachable: UnreachablePeers;
  pool = new SignedBatchPool();
  ledger: Ledger;
  chain: ChainState;
  log: DecidedLog;
  instance: Instance;
  /** Votes of recently decided heights, oldest first, kept as potential evidence. */
  past = new Map<number, HeightVotes>();
  signState = new SignState();
  pendingStatements = new Map<string, PendingStatement>();
  /** Verified evidence that is not committed yet, by culprit. */
  evidence = new Map<NodeId, Uint8Array>();
  /** Offenses reported to the driver, as `culprit/offence`. */
  reported = new Set<string>();
  clock = new WallClock();
  /** Local suspicion of peers. It throttles and deprioritizes them; only committed evidence removes a vote. */
  guard: ByzantineGuard;
  started = false;
  /** The earliest time at which the next height may start. */
  restUntil: Micros;
  heartbeatAt: Micros;
  served: ServingBudget;
  /** When we last sent our status to each peer that is ahead. */
  statusRepliedAt = new Map<NodeId, Micros>();
  /**
   * Set when peer `from` sent a message for a future height. If we are still at `height` at time `at`, we ask it for
   * blocks.
   */
  lag: { readonly height: number; readonly from: NodeId; readonly at: Micros } | null = null;
  /** Counter that rotates which nodes answer a broadcast status. */
  turn = 0;
  fetch: { readonly key: string; readonly attempt: number; readonly until: Micros } | null = null;
  /** Decisions up to this index are already in the application's state and are not delivered again. */
  floor: number;
  /** Whether this step has delivered a decision. */
  delivered = false;
  compaction: Compaction;
  savepoints: Savepoints<Savepoint>;
  /** Identifies the write of this incarnation's number. No bundle is sent until it is durable. */
  bootToken: Token = 0;
  sealedTold = false;
  /**
   * Whether this node has stopped signing, because it saw a fork or proof that at least 1/3 of the weight is faulty.
   */
  broken = false;
  /** Whether this incarnation has broadcast its certificates and votes for a forked height. */
  forkShown = false;
  /** Number of round skips (line 55). */
  skips = 0;
  /** Number of messages dropped as malformed, badly signed, flooding or from a quarantined peer. */
  dropped = 0;

  constructor(setup: Setup, now: Micros) {
    const { self, epoch, table, config, shape, genesis } = setup;
    this.setup = setup;
    this.now = now;
    this.chain = genesis;
    this.log = new DecidedLog(0);
    this.ledger = new Ledger(setup.ledger);
    this.instance = new Instance(genesis);
    this.early = new FutureMessages();
    this.guard = new ByzantineGuard({
      self,
      members: table,
      epoch,
      conflict: (first, second) => offenceOf(readStatement(first), readStatement(second)),
      maxPayload: MAX_STATEMENT,
      config: { silenceMs: config.timeoutProposeMs },
    });
    this.restUntil = now;
    this.heartbeatAt = now;
    this.floor = setup.applied;
    this.served = new ServingBudget(config.timeoutVoteMs * 1000, MAX_PEER_BYTES);
    this.savepoints = new Savepoints(this.savepoint());
    this.compaction = new Compaction({
      self,
      table,
      ledger: setup.ledger,
      patience: 4 * config.timeoutVoteMs * 1000,
    });
    this.authenticator = new Authenticator({
      self,
      members: table.ids,
      domain: domainOf(genesis.key),
      epoch,
      maxPayload: MAX_STATEMENT,
      queuePerPeer: 4096,
      cache: 4096,
    });
    this.unreachable = new UnreachablePeers(self, table.ids);
    this.reads = new QuorumReads({
      self,
      epoch,
      incarnation: setup.incarnation,
      featureVersion: setup.featureVersion,
      timeout: config.timeoutVoteMs * 1000,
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

  /** Whether this node may sign at the current height. */
  get mayVote(): boolean {
    return !this.broken && this.ledger.sealed === null && this.chain.validators.has(this.setup.self);
  }

  /** Precommits for a value decide it, and a validator locks every value that it precommits. */
  get readProgress(): ReadProgress {
    const { chain, instance } = this;
    const voted = instance.locked.round >= 0 ? instance.height : chain.height;
    return { voted, decided: chain.height, voters: chain.validators.table };
  }

  /** Captures the current state as a starting point for log replay. */
  savepoint(): Savepoint {
    return { ledger: this.ledger.clone(), chain: this.chain };
  }

  /** Stops signing permanently, even across restarts. Called when a safety violation is detected. */
  stopSigning(): void {
    if (this.broken) return;
    this.broken = true;
    this.fx.persist([this.setup.journal.broken()]);
  }

  clone(): State {
    const copy = new State(this.setup, this.now);
    return Object.assign(copy, {
      fx: this.fx.clone(),
      authenticator: this.authenticator.clone(),
      inbox: this.inbox.clone(),
      early: this.early.clone(),
      requestTracker: this.requestTracker.clone(),
      reads: this.reads.clone(),
      unreachable: this.unreachable.clone(),
      pool: this.pool.clone(),
      ledger: this.ledger.clone(),
      chain: this.chain,
      log: this.log.clone(),
      instance: this.instance.clone(this.chain),
      past: new Map([...this.past].map(([height, votes]) => [height, votes.clone()])),
      signState: this.signState.clone(),
      pendingStatements: new Map([...this.pendingStatements].map(([key, pending]) => [key, { ...pending }])),
      evidence: new Map(this.evidence),
      reported: new Set(this.reported),
      clock: this.clock.clone(),
      guard: this.guard.clone(),
      started: this.started,
      restUntil: this.restUntil,
      heartbeatAt: this.heartbeatAt,
      served: this.served.clone(),
      statusRepliedAt: new Map(this.statusRepliedAt),
      lag: this.lag,
      turn: this.turn,
      fetch: this.fetch,
      floor: this.floor,
      delivered: this.delivered,
      compaction: this.compaction.clone(),
      savepoints: this.savepoints.clone(),
      bootToken: this.bootToken,
      sealedTold: this.sealedTold,
      broken: this.broken,
      forkShown: this.forkShown,
      skips: this.skips,
      dropped: this.dropped,
    });
  }

  fingerprint(): Uint8Array {
    const writer = new StateWriter();
    for (const part of [
      this.fx,
      this.authenticator,
      this.inbox,
      this.early,
      this.requestTracker,
      this.reads,
      this.unreachable,
      this.pool,
      this.ledger,
      this.log,
      this.instance,
      this.signState,
      this.clock,
      this.guard,
      this.compaction,
      this.savepoints.base.ledger,
      this.served,
    ]) {
      part.writeTo(writer);
    }
    writer.bytes(this.chain.encode()).map(this.past, (w, votes) => votes.writeTo(w));
    writer.data([this.now, this.started, this.restUntil, this.heartbeatAt, this.statusRepliedAt, this.fetch]);
    writer.data([this.lag, this.turn, this.evidence, this.reported, this.floor, this.delivered, this.bootToken]);
    writer.data([this.sealedTold, this.broken, this.forkShown, this.dropped]);
    writer.map(this.pendingStatements, (w, { token, signature }) => void w.data([token, signature]));
    return writer.digest();
  }
}

export function makeSetup(init: MechanismInit, image: DurableImage): Setup {
  const config = mergeConfig(init.config);
  const table = new WeightTable(init.members);
  const maxBundleBytes = config.maxValueBytes + BATCH_OVERHEAD + OPERATION_OVERHEAD;
  const shape = { table, limits: { maxValueBytes: config.maxValueBytes, maxBundleBytes } };
  const journal = new Journal(shape);
  return {
    self: init.self,
    epoch: init.epoch,
    table,
    config,
    shape,
    journal,
    applied: init.applied,
    featureVersion: init.featureVersion,
    incarnation: journal.incarnationOf(image) + 1,
    image,
    ledger: {
      epoch: init.epoch,
      mayStop: (origins) => table.hasOneThird(origins),
    },
    genesis: ChainState.genesis(init.epoch, table, config),
  };
}
