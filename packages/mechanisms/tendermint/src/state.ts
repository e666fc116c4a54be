import {
  MECHANISM_FEATURES,
  type DurableImage,
  type MechanismInit,
  type Micros,
  type NodeId,
  type Token,
} from '@hypersync/interface';
import { Ledger, Savepoints, StateWriter, WeightTable, type ReadProgress } from '@hypersync/consensus-kit';
import {
  bundleLimits,
  QuorumState,
  replicaSetup,
  StoredImage,
  type ReplicaSetup,
} from '@hypersync/consensus-kit/replica';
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
  readonly signature: Uint8Array | null;
}

/** The part of a replica's state that is constant until it restarts. */
export interface Setup extends ReplicaSetup<Config> {
  readonly shape: Shape;
  readonly journal: Journal;
  readonly image: DurableImage;
  readonly genesis: ChainState;
}

/** The operation log after the last block of `chain`. */
export interface Savepoint {
  readonly ledger: Ledger;
  readonly chain: ChainState;
}

/** The complete state of a replica. The other modules of this package are functions that update it. */
export class State extends QuorumState<Setup, Message> {
  early = new FutureMessages();
  chain: ChainState;
  log = new DecidedLog(0);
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
  /** The earliest time at which the next height may start. */
  restUntil: Micros;
  /**
   * Set when peer `from` sent a message for a future height. If we are still at `height` at time `at`, we ask it for
   * blocks.
   */
  lag: { readonly height: number; readonly from: NodeId; readonly at: Micros } | null = null;
  /** Counter that rotates which nodes answer a broadcast status. */
  turn = 0;
  fetch: { readonly key: string; readonly attempt: number; readonly until: Micros } | null = null;
  savepoints: Savepoints<Savepoint>;
  /** Whether this run has broadcast its certificates and votes for a forked height. */
  forkShown = false;
  /** Number of round skips (line 55). */
  skips = 0;

  constructor(setup: Setup, now: Micros) {
    const { self, epoch, table, config, genesis } = setup;
    const voteTimeout = config.timeoutVoteMs * 1000;
    super(setup, now, {
      signing: { domain: domainOf(genesis.key), maxPayload: MAX_STATEMENT, queuePerPeer: 4096, cache: 4096 },
      servingInterval: voteTimeout,
      downloadPatience: 4 * voteTimeout,
      readTimeout: voteTimeout,
      encodeRead: (message) => encodeMessage({ t: 'read', message }, table),
    });
    this.chain = genesis;
    this.instance = new Instance(genesis);
    this.guard = new ByzantineGuard({
      self,
      members: table,
      epoch,
      conflict: (first, second) => offenceOf(readStatement(first), readStatement(second)),
      maxPayload: MAX_STATEMENT,
      config: { silenceMs: config.timeoutProposeMs },
    });
    this.restUntil = now;
    this.savepoints = new Savepoints(this.savepoint());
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
    writer.data([this.sealedTold, this.broken, this.forkShown, this.refused]);
    writer.map(this.pendingStatements, (w, { token, signature }) => void w.data([token, signature]));
    return writer.digest();
  }
}

/** Derives the constants of a run from the host's parameters and the durable image. */
export function makeSetup(init: MechanismInit, image: DurableImage): Setup {
  const config = mergeConfig(init.config);
  const table = new WeightTable(init.members);
  const shape = { table, limits: bundleLimits(config) };
  const shared = replicaSetup(init, new StoredImage('tendermint', image), { config, table });
  return {
    ...shared,
    shape,
    journal: new Journal(shape),
    image,
    genesis: ChainState.genesis(init.epoch, table, {
      ...config,
      keepsProofs: (init.featureVersion ?? 0) >= MECHANISM_FEATURES.keptProofs,
    }),
  };
}
