import { Savepoints, StateWriter, type ReadProgress, type Signed } from '@hypersync/consensus-kit';
import { QuorumState } from '@hypersync/consensus-kit/replica';
import type { ByzantineGuard, PendingEvidenceCheck, Suspicion } from '@hypersync/governance';
import type { Micros, NodeId, StoreOp, Ticket, Token } from '@hypersync/interface';
import { FlowControl } from './flow-control.ts';
import { domainOf } from './genesis.ts';
import { ExecutedLog, type Savepoint } from './log.ts';
import { makeGuard, type Setup } from './setup.ts';
import { BatchStore, Slots } from './slots.ts';
import { PrimaryMonitor } from './views/primary-monitor.ts';
import { Stragglers } from './views/stragglers.ts';
import type { NewView, ViewChange } from './views/view-change.ts';
import type { Batch } from './wire/batch.ts';
import { encodeMessage, type Message, type StatusReport } from './wire/messages.ts';
import type { PrepareCertificate } from './wire/prepare-certificate.ts';
import {
  makeCertificate,
  type Certificate,
  type Commit,
  type Phase,
  type StableCheckpoint,
} from './wire/statements.ts';

/**
 * A pending request to give up the role of primary. The primary stops proposing, lets its batches finish and sends an
 * ordinary VIEW-CHANGE, which the backups follow. The request stays open until the next view works, because the host
 * keeps this replica running, and therefore voting, for that long.
 */
export interface Resignation {
  readonly ticket: Ticket;
  /** When the primary leaves its view even if batches are still in flight. The next view takes them over. */
  readonly leaveAt: Micros;
  /** When the request ends as `unknown`. */
  readonly deadline: Micros;
}

/**
 * Why a replica wants to leave its view.
 *
 * - `timeout`: a request or the NEW-VIEW is overdue.
 * - `slow`: the primary is too slow.
 * - `unreachable`: the host's failure detector suspects the primary.
 * - `straggler`: another replica has left the view alone.
 */
export type ComplaintReason = 'timeout' | 'slow' | 'unreachable' | 'straggler';

/**
 * Digests of the batches that this replica still has to execute. They are confirmed by a stable checkpoint, by commit
 * certificates or, without `Shape.proves`, by over 1/3 of the weight.
 */
export interface TransferPlan {
  /** Sequence number of the first digest. */
  readonly first: number;
  readonly digests: readonly Uint8Array[];
  /** The certificate of each digest, if certificates confirm them. */
  readonly commits: readonly Certificate<Commit>[];
}

/** An outstanding FETCH. */
export type Fetch = {
  /** Key of the most urgent batch requested. */
  readonly key: string;
  readonly attempt: number;
  readonly asked: Micros;
  /** The fetch timeout, adapted to recent response times because link latencies differ. */
  readonly patience: Micros;
  /** The peer that was asked. DATA from any other peer is ignored. */
  readonly peer: NodeId;
};

/** One of our statements. It is sent once it is signed and durable. */
export type OutgoingStatement =
  | { readonly t: Phase; readonly view: number; readonly number: number; readonly digest: Uint8Array }
  | { readonly t: 'CHECKPOINT'; readonly number: number; readonly digest: Uint8Array }
  | { readonly t: 'VIEW-CHANGE'; readonly change: ViewChange }
  | { readonly t: 'NEW-VIEW'; readonly newView: NewView };

/** One member's signed CHECKPOINT. */
export interface CheckpointVote {
  readonly digest: Uint8Array;
  readonly signature: Uint8Array;
  /** For our own vote, the write that must be durable before it is sent. */
  readonly token: Token;
}

/** Two statements of one replica that conflict if both signatures are valid. */
export interface Conflict {
  readonly t: 'CONFLICT';
  readonly first: Signed;
  readonly second: Signed;
}

/**
 * Maps each reason for dropping a message to the suspicion that it raises, or to null if an honest peer can cause it.
 */
const DROPS = {
  malformed: 'malformed',
  nonMember: null,
  quarantine: null,
  epoch: 'wrong-epoch',
  view: null,
  watermark: null,
  signature: 'bad-signature',
  flood: 'flood',
} as const satisfies Record<string, Suspicion | null>;
export type DropReason = keyof typeof DROPS;

/** What waits for its signatures to be verified: a peer's message, a possible conflict, or committed evidence. */
export type InboxEntry = Message | Conflict | PendingEvidenceCheck;

/** The complete state of a replica. The other modules of this package are functions that update it. */
export class State extends QuorumState<Setup, InboxEntry> {
  slots: Slots;
  batches = new BatchStore();
  log: ExecutedLog;
  flow: FlowControl;
  primaryMonitor: PrimaryMonitor;
  stragglers: Stragglers;
  guard: ByzantineGuard;
  /** Members that this replica has accused in this epoch. Each is accused only once. */
  accused = new Set<NodeId>();
  savepoints: Savepoints<Savepoint>;
  stable: StableCheckpoint;
  /** Votes for checkpoints above the stable one, by sequence number and member. */
  checkpoints = new Map<number, Map<NodeId, CheckpointVote>>();
  view = 0;
  /** False during a view change. */
  active = true;
  /** Number of consecutive failed views. Each doubles the timeout. */
  attempts = 0;
  /** Set while this replica wants to leave its view and waits for enough others to agree. */
  complaint: { readonly reason: ComplaintReason; readonly since: Micros } | null = null;
  /** The last view about which this replica has complained since it started, other than as `unreachable`. */
  complainedInView: number | null = null;
  /** The complaint in each peer's last STATUS. */
  peerComplaints = new Map<NodeId, { readonly view: number; readonly expiresAt: Micros }>();
  /** Each member's latest VIEW-CHANGE. */
  changes = new Map<NodeId, ViewChange>();
  /** When waiting for a NEW-VIEW times out; null until a quorum has left the old view. */
  viewDeadline: Micros | null = null;
  resignation: Resignation | null = null;
  /** New primary only: the NEW-VIEW that we have signed, or are signing, for this view. */
  offered: NewView | null = null;
  /** New primary only: keys of the batches that the view will start with. */
  chosen: readonly string[] = [];
  /** New primary only: the certificates that peers have sent for their claims, and when each peer was last asked. */
  prepareCertificates: readonly PrepareCertificate[] = [];
  proofRequestedAt = new Map<NodeId, Micros>();
  /** The NEW-VIEW that started the current view; null in view 0. */
  newView: NewView | null = null;
  /** The most recent NEW-VIEWs, oldest first, kept for forensics. */
  newViews: readonly NewView[] = [];
  /** When each peer may next be sent an ACCOUNT. `accountReceivedAt` is when it last sent us one. */
  accountBackoff = new Map<NodeId, { readonly until: Micros; readonly doublings: number }>();
  accountReceivedAt = new Map<NodeId, Micros>();
  /** Whether this step left or entered a view. `viewToken` identifies the write that records the change. */
  viewChanged = false;
  viewToken: Token = 0;
  /** Summary of `newView`: its checkpoint and the batches at `stable + 1`, `stable + 2` and so on. */
  viewStart: {
    readonly view: number;
    readonly stable: number;
    readonly digests: readonly Uint8Array[];
    readonly keys: readonly string[];
  } | null = null;
  /** New primary only: whether the NEW-VIEW must be broadcast at the end of this step. */
  mustBroadcastNewView = false;
  /** Sequence numbers up to this one were fixed by the NEW-VIEW, so the primary may not assign them. */
  newViewHigh = 0;
  /** The highest sequence number in use in this view: pre-prepared, fixed by the NEW-VIEW or stable. */
  assigned = 0;
  /** The highest sequence number that this replica has prepared in any view, and so may have sent a COMMIT for. */
  highestPrepared = 0;
  /** Keys of the requests in batches that are accepted but not yet executed. */
  inFlight = new Set<string>();
  /** Sequence numbers whose batch is incomplete, with the time at which their PRE-PREPARE was accepted. */
  awaiting = new Map<number, Micros>();
  /** Start time of each origin's request timer. */
  requestTimers = new Map<NodeId, Micros>();
  /** When this replica first forwarded one of an origin's pending requests to the primary. */
  forwardedAt = new Map<NodeId, Micros>();
  plan: TransferPlan | null = null;
  /** The view and the execution progress that each peer reported in its last STATUS. */
  peerProgress = new Map<NodeId, Pick<StatusReport, 'view' | 'executed' | 'chain'>>();
  /** Fetched batches, by key, that are not yet executed and belong to no slot. */
  fetched = new Map<string, Batch>();
  fetch: Fetch | null = null;
  /** Whether fetched batches are being verified. No further FETCH is sent meanwhile. */
  checking = false;
  /** Whether commit certificates are being verified. Those of other peers are ignored meanwhile. */
  checkingCommits = false;
  resendAt: Micros | null = null;
  /** Statements to sign and send, and writes to persist as one batch, at the end of this step. */
  outbox: OutgoingStatement[] = [];
  writes: StoreOp[] = [];
  /** Statements being signed, by key. */
  beingSigned = new Map<string, { readonly statement: OutgoingStatement; readonly token: Token }>();
  /** Our COMMITs that are not durable yet. */
  undurableCommits: { readonly number: number; readonly view: number; readonly token: Token }[] = [];
  /** Primary only: when a partly filled batch must be proposed; null if none is waiting. */
  heldUntil: Micros | null = null;
  dropped = Object.fromEntries(Object.keys(DROPS).map((reason) => [reason, 0])) as Record<DropReason, number>;

  constructor(setup: Setup, now: Micros) {
    const { self, table, config, shape, genesis } = setup;
    const retransmit = config.retransmitMs * 1000;
    super(setup, now, {
      signing: { domain: domainOf(genesis), maxPayload: 64, queuePerPeer: 16_384, cache: 4096 },
      servingInterval: retransmit,
      downloadPatience: 4 * retransmit,
      readTimeout: (config.viewChangeTimeoutMs * 1000) / 4,
      encodeRead: (message) => encodeMessage({ t: 'READ', message }, shape),
    });
    this.slots = new Slots(config.watermarkWindow);
    this.log = new ExecutedLog(0, genesis);
    this.stable = makeCertificate({ t: 'CHECKPOINT', number: 0, digest: genesis }, new Map());
    this.flow = new FlowControl(config);
    this.primaryMonitor = new PrimaryMonitor(config, self, table.size);
    this.stragglers = new Stragglers(config);
    this.guard = makeGuard(setup);
    this.savepoints = new Savepoints(this.savepoint());
  }

  /** Returns the primary of a view: p = v mod |R|. */
  primaryOf(view: number): NodeId {
    const { ids } = this.setup.table;
    return ids[view % ids.length]!;
  }

  /** Captures the current state as a starting point for log replay. */
  savepoint(): Savepoint {
    const { executed: number, chain } = this.log;
    return { number, chain, ledger: this.ledger.clone(), decided: this.guard.encodeDecided() };
  }

  get isPrimary(): boolean {
    return this.primaryOf(this.view) === this.setup.self;
  }

  /** The last executed sequence number. */
  get executed(): number {
    return this.log.executed;
  }

  /** The slots up to the low watermark are discarded with their P entries, so it stands for their COMMITs. */
  get readProgress(): ReadProgress {
    const voted = Math.max(this.highestPrepared, this.slots.low);
    return { voted, decided: this.executed, voters: this.setup.table };
  }

  /** Whether this replica may sign new statements. */
  get maySign(): boolean {
    return !this.broken;
  }

  /** Whether PRE-PREPARE, PREPARE and COMMIT are signed. The other statements always are. */
  get signs(): boolean {
    return this.setup.config.authentication === 'signatures';
  }

  /** Counts a dropped message and, if an honest peer cannot cause the drop, raises suspicion of its sender. */
  drop(reason: DropReason, from: NodeId): void {
    this.dropped[reason]++;
    const suspicion = DROPS[reason];
    if (suspicion !== null) this.guard.suspect(this.now, from, suspicion);
  }

  override clone(): this {
    return Object.assign(super.clone(), { dropped: { ...this.dropped } });
  }

  fingerprint(): Uint8Array {
    const state = new StateWriter(4096);
    for (const part of COMPONENTS) this[part].writeTo(state);
    this.savepoints.base.ledger.writeTo(state);
    state.data([this.now, this.started, this.view, this.active, this.attempts, this.viewDeadline, this.assigned]);
    state.data([
      this.savepoints.base.number,
      this.savepoints.base.decided,
      this.stable.key,
      this.offered?.digest,
      this.chosen,
      this.newView?.digest,
      this.plan?.first,
      this.plan?.digests.length,
    ]);
    state.data([this.highestPrepared, this.resignation && { ...this.resignation }]);
    state.data([this.prepareCertificates.map(({ claim, votes }) => [claim.key, votes.length]), this.proofRequestedAt]);
    state.data([this.checkingCommits, this.complaint, this.complainedInView, this.peerComplaints]);
    state.data([this.fetch, this.checking, this.resendAt, this.heartbeatAt, this.bootToken, this.floor]);
    // The recorded trace hashes cover the keys of `dropped`, and were made when `nonMember` had another name.
    const { nonMember: stranger, ...dropped } = this.dropped;
    state.data([this.delivered, this.heldUntil, this.sealedTold, this.broken, { ...dropped, stranger }]);
    state.data([
      this.inFlight,
      this.accused,
      this.awaiting,
      this.requestTimers,
      this.forwardedAt,
      this.statusRepliedAt,
      this.undurableCommits,
      this.accountBackoff,
      this.accountReceivedAt,
    ]);
    state.set(new Set(this.fetched.keys())).data([this.mustBroadcastNewView, this.newViewHigh]);
    state.map(this.peerProgress, (w, { view, executed, chain }) => void w.data([view, executed, chain]));
    state.map(this.checkpoints, (w, votes) => void w.map(votes, (w2, { digest }) => void w2.raw(digest)));
    state.map(this.changes, (w, { view, digest }) => void w.data([view, digest]));
    state.map(this.beingSigned, (w, { token }) => void w.varint(token));
    return state.digest();
  }
}

/** The parts of the state that write themselves to the fingerprint. */
const COMPONENTS = [
  'fx',
  'authenticator',
  'inbox',
  'requestTracker',
  'reads',
  'unreachable',
  'pool',
  'ledger',
  'slots',
  'batches',
  'log',
  'compaction',
  'flow',
  'primaryMonitor',
  'stragglers',
  'guard',
  'served',
] as const satisfies readonly (keyof State)[];
