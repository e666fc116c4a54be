import { Ledger, Savepoints, StateWriter, WeightTable, type ReadProgress } from '@hypersync/consensus-kit';
import {
  bundleLimits,
  QuorumState,
  replicaSetup,
  StoredImage,
  type ReplicaSetup,
} from '@hypersync/consensus-kit/replica';
import { ByzantineGuard, type PendingEvidenceCheck } from '@hypersync/governance';
import type { DurableImage, MechanismInit, Micros, NodeId, Token } from '@hypersync/interface';
import { Ballots } from './ballots.ts';
import { domainOf, genesisTip, type Block, type Tip } from './block.ts';
import { Chain } from './chain.ts';
import { mergeConfig, type Config } from './config.ts';
import { MAX_PAYLOAD, offenceOf } from './evidence.ts';
import { Journal } from './journal.ts';
import { encodeMessage, type Message, type Shape } from './messages.ts';
import { UnverifiedVotes } from './unverified-votes.ts';
import { VoteSet } from './vote-set.ts';
import type { Certificate } from './vote.ts';

/** A block with its leader's signature. */
export interface Proposal {
  readonly block: Block;
  readonly signature: Uint8Array;
}

/** One of our own statements. It counts once it is signed and durable. */
export interface PendingStatement {
  readonly payload: Uint8Array;
  /** The write that must be durable first; 0 if it was persisted before this start. */
  readonly token: Token;
  readonly signature: Uint8Array | null;
}

/** The part of a replica's state that is constant until it restarts. */
export interface Setup extends ReplicaSetup<Config> {
  readonly delta: Micros;
  readonly shape: Shape;
  readonly journal: Journal;
  readonly image: DurableImage;
}

/** What waits for its signatures to be verified: a peer's message, or committed evidence. */
export type InboxEntry = Message | PendingEvidenceCheck;

/** The state after block `tip`: the operation log and the committed accusations. */
export interface Savepoint {
  readonly ledger: Ledger;
  readonly tip: Tip;
  readonly decided: Uint8Array;
}

/** The complete state of a replica. The other modules of this package are functions that update it. */
export class State extends QuorumState<Setup, InboxEntry> {
  chain: Chain;
  ballots = new Ballots();
  votes: VoteSet;
  unverified = new UnverifiedVotes();
  /** The current iteration: one above the highest height for which this node has seen a certificate. */
  iteration = 1;
  /** When this iteration first had work to do; null while idle. */
  workSince: Micros | null = null;
  /** Whether the pending bundles have been forwarded to this iteration's leader. */
  forwarded = false;
  /** The certificate that ended the last iteration, and when to send it to the peers that may still lack it. */
  relay: { readonly certificate: Certificate; readonly at: Micros } | null = null;
  /** The last iteration in which this node signed a bundle. */
  bundledIn = 0;
  /** The leader's first proposal at each height. */
  proposals = new Map<number, Proposal>();
  pendingStatements = new Map<string, PendingStatement>();
  resendAt: Micros | null = null;
  /** The missing block that is being fetched, and when to ask the next peer. */
  fetch: { readonly key: string; readonly attempt: number; readonly until: Micros } | null = null;
  savepoints: Savepoints<Savepoint>;
  /** Tracks evidence of misbehavior and the committed accusations. */
  guard: ByzantineGuard;
  /** Members that this node has accused in the log. Each is accused only once. */
  accused = new Set<NodeId>();

  constructor(setup: Setup, now: Micros) {
    const { epoch, table, delta } = setup;
    const genesis = genesisTip(epoch, table.members);
    super(setup, now, {
      signing: { domain: domainOf(genesis), maxPayload: MAX_PAYLOAD, queuePerPeer: 4096, cache: 4096 },
      servingInterval: delta,
      downloadPatience: 4 * delta,
      readTimeout: 2 * delta,
      encodeRead: (message) => encodeMessage({ t: 'read', message }, table),
    });
    this.chain = new Chain(genesis);
    this.votes = new VoteSet(table);
    this.guard = makeGuard(setup);
    this.savepoints = new Savepoints(this.savepoint());
  }

  /** Returns the leader of a height. Leadership rotates round-robin. */
  leaderOf(height: number): NodeId {
    const { ids } = this.setup.table;
    return ids[(height + this.setup.epoch) % ids.length]!;
  }

  /** Finalize votes decide a block. The ballots up to the tip are discarded, so it stands for their votes. */
  get readProgress(): ReadProgress {
    const decided = this.chain.tip.height;
    return { voted: Math.max(decided, this.ballots.highestFinalizeVote), decided, voters: this.setup.table };
  }

  /** Captures the current state as a starting point for log replay. */
  savepoint(): Savepoint {
    return { ledger: this.ledger.clone(), tip: this.chain.tip, decided: this.guard.encodeDecided() };
  }

  fingerprint(): Uint8Array {
    const writer = new StateWriter();
    for (const part of [
      this.fx,
      this.authenticator,
      this.inbox,
      this.requestTracker,
      this.reads,
      this.unreachable,
      this.pool,
      this.ledger,
      this.chain,
      this.ballots,
      this.votes,
      this.unverified,
      this.compaction,
      this.savepoints.base.ledger,
      this.served,
      this.guard,
    ]) {
      part.writeTo(writer);
    }
    writer.data([this.now, this.started, this.iteration, this.workSince, this.forwarded, this.resendAt]);
    writer.data([this.heartbeatAt, this.statusRepliedAt, this.sealedTold, this.broken, this.refused, this.fetch]);
    writer.data([
      this.floor,
      this.delivered,
      this.accused,
      this.bundledIn,
      this.relay?.at,
      this.relay?.certificate.kind,
    ]);
    writer.map(this.proposals, (w, { block }) => void w.raw(block.hash));
    writer.map(this.pendingStatements, (w, { token, signature }) => void w.data([token, signature]));
    return writer.digest();
  }
}

/** Derives the constants of a run from the host's parameters and the durable image. */
export function makeSetup(init: MechanismInit, image: DurableImage): Setup {
  const config = mergeConfig(init.config);
  const table = new WeightTable(init.members);
  const shape = { table, limits: bundleLimits(config) };
  const journal = new Journal(shape);
  journal.restore(image); // A damaged image must fail the creation of the mechanism, and not its first step.
  const shared = replicaSetup(init, new StoredImage('simple-bft', image), { config, table });
  return { ...shared, delta: config.deltaMs * 1000, shape, journal, image };
}

/** Creates the guard that stores and reports evidence and tracks the committed accusations. */
export function makeGuard({ self, epoch, table }: Pick<Setup, 'self' | 'epoch' | 'table'>): ByzantineGuard {
  return new ByzantineGuard({ self, members: table, epoch, conflict: offenceOf, maxPayload: MAX_PAYLOAD });
}
