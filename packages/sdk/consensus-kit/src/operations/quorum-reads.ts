import { assertOptions, type OptionRules } from '@hypersync/base/options';
import { MECHANISM_FEATURES, type Epoch, type Input, type Micros, type NodeId, type Token } from '@hypersync/interface';
import type { EffectsBuilder } from '../effects-builder.ts';
import type { StateWriter } from '../state-writer.ts';
import type { WeightTable } from '../weights.ts';
import type { Ledger } from './ledger.ts';
import type { ReadMessage } from './read-messages.ts';
import type { RequestTracker } from './request-tracker.ts';

type Read = Extract<Input<'total-order'>, { t: 'read' }>;

/** How far a replica is, in its protocol's own positions, such as sequence numbers or heights. */
export interface ReadProgress {
  /**
   * An upper bound on every position that is decided, or can still be, with a vote that this replica has already sent.
   * It must cover the votes from before a restart.
   */
  readonly voted: number;
  /** The position up to which this replica has applied the decisions to its operation log. */
  readonly decided: number;
  /** The members whose votes decide the position after `decided`. */
  readonly voters: WeightTable;
}

/** The parts of a replica that `QuorumReads` uses. */
export interface ReadingReplica {
  readonly now: Micros;
  readonly fx: EffectsBuilder<'total-order'>;
  readonly ledger: Ledger;
  readonly requestTracker: RequestTracker;
  /** The write of the run number. No query is sent until it is durable. */
  readonly bootToken: Token;
  /** Whether the replica has seen a safety violation, after which quorums prove nothing. */
  readonly broken: boolean;
  readonly readProgress: ReadProgress;
}

/** Options for `QuorumReads`. */
export interface QuorumReadsOptions {
  readonly self: NodeId;
  readonly epoch: Epoch;
  /** This node's run number. */
  readonly incarnation: number;
  /** `MechanismInit.featureVersion`. Below 3, some members may not know the messages, so all reads are ordered. */
  readonly featureVersion: number | undefined;
  /** How long a round may take before its reads are ordered instead. */
  readonly timeout: Micros;
  /** Maximum number of waiting reads. Further ones are rejected as `overloaded`. */
  readonly maxPending: number;
  /** Wraps a message in the mechanism's own format. */
  readonly encode: (message: ReadMessage) => Uint8Array;
}

interface Round {
  readonly number: number;
  readonly deadline: Micros;
  readonly reads: readonly Read[];
  /** What each member has voted for, at some time after all of `reads` arrived. */
  readonly voted: Map<NodeId, number>;
}

/** After a round has timed out, reads are ordered at once for this many timeouts, so that they do not all wait. */
const BACKOFF_TIMEOUTS = 4;

const QUORUM_READS_OPTIONS: OptionRules<QuorumReadsOptions> = {
  self: 'string',
  epoch: 'number',
  incarnation: 'number',
  featureVersion: 'number?',
  timeout: 'number',
  maxPending: 'number',
  encode: 'function',
};

/**
 * Serves linearizable reads of a Byzantine total-order mechanism without a log entry, a signature or a disk write.
 *
 * A replica asks the others how far they have voted. It answers once a quorum, which may include itself, has reported
 * positions that it has applied. Whatever was decided before the read began had the votes of a quorum. The two quorums
 * share an honest member, whose report covers that decision, so the replica has applied it.
 *
 * A Byzantine member gains nothing by reporting too little. If it reports too much or nothing, the honest members form
 * the quorum without it. A vote that never leads to a decision can leave a round without a quorum. Its reads are then
 * ordered like writes, which also moves the log past that vote.
 */
export class QuorumReads {
  readonly #options: QuorumReadsOptions;
  /** Reads that wait for the next round, because replies to an earlier query may predate them. */
  #queue: Read[] = [];
  /** The unfinished rounds, oldest first. */
  #rounds: Round[] = [];
  #lastRound = 0;
  #backoffUntil: Micros = 0;
  #answered = 0;
  #ordered = 0;

  constructor(options: QuorumReadsOptions) {
    assertOptions('QuorumReads', options, QUORUM_READS_OPTIONS);
    this.#options = options;
  }

  /** The numbers of linearizable reads that a quorum confirmed, and that went through the log, for `Status.detail`. */
  get counts(): { readonly quorumReads: number; readonly orderedReads: number } {
    return { quorumReads: this.#answered, orderedReads: this.#ordered };
  }

  /** Takes a read of any level. Those that it cannot serve go to the request tracker. */
  accept(replica: ReadingReplica, read: Read): void {
    const { fx, now, ledger, requestTracker } = replica;
    if (read.level !== 'linearizable') return requestTracker.accept(fx, now, read, ledger);
    const isSupported = (this.#options.featureVersion ?? 0) >= MECHANISM_FEATURES.quorumReads;
    if (!isSupported || now < this.#backoffUntil) return this.#order(replica, [read]);
    if (this.#pending < this.#options.maxPending) return void this.#queue.push(read);
    fx.open(read.ticket);
    fx.reject(read.ticket, 'overloaded');
  }

  get #pending(): number {
    return this.#rounds.reduce((count, { reads }) => count + reads.length, this.#queue.length);
  }

  /** Answers a member's query, or records its reply. */
  receive(replica: ReadingReplica, from: NodeId, message: ReadMessage): void {
    if (message.t === 'query') {
      const reply = { ...message, t: 'reply', voted: replica.readProgress.voted } as const;
      if (!replica.broken) replica.fx.send(from, this.#options.encode(reply));
      return;
    }
    if (message.incarnation !== this.#options.incarnation || message.round > this.#lastRound) return;
    // A reply also counts for earlier rounds, in place of one that was lost.
    for (const { number, voted } of this.#rounds) {
      if (number <= message.round && !voted.has(from)) voted.set(from, message.voted);
    }
  }

  /** Starts, finishes and abandons rounds. Call it after a step's decisions, and before `RequestTracker.flush`. */
  advance(replica: ReadingReplica): void {
    if (this.#queue.length === 0 && this.#rounds.length === 0) return;
    // After the end of the epoch, the next one may already have decided something.
    if (replica.ledger.sealed !== null || replica.broken) return this.#orderAll(replica);
    const progress = replica.readProgress;
    if (this.#queue.length > 0 && !this.#awaitsReplies(progress)) this.#startRound(replica, progress);
    // A later round began after the reads of the earlier ones, so it confirms them too.
    const confirmed = this.#rounds.findLastIndex((round) => isConfirmed(round, progress));
    for (const { reads } of this.#rounds.splice(0, confirmed + 1)) this.#answer(replica, reads);
    if (replica.now < (this.nextDeadline() ?? Infinity)) return;
    this.#backoffUntil = replica.now + BACKOFF_TIMEOUTS * this.#options.timeout;
    this.#orderAll(replica);
  }

  /** Whether the last query lacks a quorum of replies. New reads wait meanwhile, and then share one round. */
  #awaitsReplies({ voters }: ReadProgress): boolean {
    const last = this.#rounds.at(-1);
    return last !== undefined && !voters.hasByzantineQuorum(last.voted.keys());
  }

  #startRound({ fx, now, bootToken }: ReadingReplica, progress: ReadProgress): void {
    const { self, incarnation, timeout, encode } = this.#options;
    const number = ++this.#lastRound;
    const voted = new Map([[self, progress.voted]]);
    this.#rounds.push({ number, deadline: now + timeout, reads: this.#queue, voted });
    this.#queue = [];
    fx.send('all', encode({ t: 'query', incarnation, round: number }), { after: bootToken });
  }

  #answer({ fx, ledger }: ReadingReplica, reads: readonly Read[]): void {
    const position = { class: 'total-order', epoch: this.#options.epoch, index: ledger.index } as const;
    for (const { ticket } of reads) {
      fx.open(ticket);
      fx.resolve(ticket, { kind: 'values', position, values: [] });
    }
    this.#answered += reads.length;
  }

  #orderAll(replica: ReadingReplica): void {
    for (const { reads } of this.#rounds.splice(0)) this.#order(replica, reads);
    this.#order(replica, this.#queue.splice(0));
  }

  #order({ fx, now, ledger, requestTracker }: ReadingReplica, reads: readonly Read[]): void {
    for (const read of reads) requestTracker.accept(fx, now, read, ledger);
    if (ledger.sealed === null) this.#ordered += reads.length;
  }

  nextDeadline(): Micros | null {
    return this.#rounds[0]?.deadline ?? null;
  }

  clone(): QuorumReads {
    const copy = new QuorumReads(this.#options);
    copy.#queue = [...this.#queue];
    copy.#rounds = this.#rounds.map((round) => ({ ...round, voted: new Map(round.voted) }));
    copy.#lastRound = this.#lastRound;
    copy.#backoffUntil = this.#backoffUntil;
    copy.#answered = this.#answered;
    copy.#ordered = this.#ordered;
    return copy;
  }

  writeTo(state: StateWriter): void {
    const tickets = (reads: readonly Read[]): number[] => reads.map(({ ticket }) => ticket);
    state.data([this.#lastRound, this.#backoffUntil, this.#answered, this.#ordered, tickets(this.#queue)]);
    state.data(this.#rounds.map(({ number, deadline, reads, voted }) => [number, deadline, tickets(reads), voted]));
  }
}

/** Whether a quorum has reported positions that this replica has applied. */
function isConfirmed(round: Round, { decided, voters }: ReadProgress): boolean {
  let weight = 0;
  for (const [member, voted] of round.voted) if (voted <= decided) weight += voters.weightOf(member);
  return voters.isByzantineQuorum(weight);
}
