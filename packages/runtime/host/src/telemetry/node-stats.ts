import { codes, isHyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { Epoch } from '../epoch/epoch.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import { EventStream, type Lagged } from '../primitives/event-stream.ts';
import type { Time } from '../primitives/time.ts';
import { Activity, type ActivitySample } from './activity.ts';
import { Contradictions } from './contradictions.ts';
import { Latencies } from './latencies.ts';
import { Signatures } from './signatures.ts';
import { WatchBuffer } from './watch-buffer.ts';

/** An event other than a decision, with the sequence number and time under which it is shown everywhere. */
export interface NumberedEvent {
  /** The sequence number, starting at 1 each time the node starts. */
  readonly number: number;
  /** The time in ms since the Unix epoch. */
  readonly at: number;
  readonly event: Exclude<NodeEvent, { type: 'decision' }>;
}

/** Bytes exchanged with one peer since the node started. */
export interface Traffic {
  sentBytes: number;
  receivedBytes: number;
}

/** How a proposal ended. An `unanswered` proposal timed out and may have taken effect. */
export type ProposalEnd = 'committed' | 'rejected' | 'unanswered' | 'failed';

const KEPT_EVENTS = 1000;
/** Five minutes of complete seconds, and the current second. */
const ACTIVITY_SECONDS = 5 * 60 + 1;

/**
 * A node's statistics and recent events since it started. Updates are cheap enough for every decision and message. The
 * metrics, the API and the dashboard read them on demand.
 */
export class NodeStats {
  readonly #time: Time;
  readonly #activity: Activity;
  readonly #stream = new EventStream<NumberedEvent>(KEPT_EVENTS);
  readonly #counts = new Map<NodeEvent['type'], number>();
  #noted: NumberedEvent[] = [];
  #decisions = 0;
  #decidedBytes = 0;
  #lastDecision: number | null = null;
  readonly proposals: Record<ProposalEnd, number> = { committed: 0, rejected: 0, unanswered: 0, failed: 0 };
  /** Latencies of committed proposals, from `propose` to the result. */
  readonly commitLatencies = new Latencies();
  readonly readLatencies = new Latencies();
  /** Latencies of flushing the write-ahead log. */
  readonly syncLatencies = new Latencies();
  /** The time that governance took to calculate the weights of each new epoch. */
  readonly weightLatencies = new Latencies();
  readonly signatures = new Signatures();
  /** The ML-DSA-87 signatures on epochs and checkpoints. */
  readonly multiSignatures = new Signatures();
  readonly contradictions = new Contradictions();
  /** The history buffer that watches read from. */
  readonly journal = new WatchBuffer();
  readonly traffic = new Map<NodeId, Traffic>();
  /** Called when the store has refused a write of this node for lack of space. They must not throw. */
  readonly storeFullListeners = new Set<() => void>();
  /** Whether a write was refused for the size of the state, and none has been committed since. */
  wasLastWriteTooMuch = false;

  constructor(time: Time) {
    this.#time = time;
    this.#activity = new Activity(ACTIVITY_SECONDS, this.#now());
  }

  get decisions(): number {
    return this.#decisions;
  }

  get decidedBytes(): number {
    return this.#decidedBytes;
  }

  /** The time of the last decision, in ms since the Unix epoch; null before the first. */
  get lastDecision(): number | null {
    return this.#lastDecision;
  }

  /** The most recent events, oldest first. */
  get noted(): readonly NumberedEvent[] {
    return this.#noted;
  }

  /** Returns the number of events of a type other than `decision`. */
  count(type: NumberedEvent['event']['type']): number {
    return this.#counts.get(type) ?? 0;
  }

  /** Updates the statistics with an event. */
  onEvent(event: NodeEvent): void {
    const at = this.#now();
    this.journal.push(event);
    if (event.type === 'decision') {
      this.#decisions++;
      this.#decidedBytes += event.decision.value.length;
      this.#lastDecision = at;
      if (event.decision.certificate.length > 0) this.signatures.certified(this.clock());
      return this.#activity.decided(at);
    }
    if (event.type === 'evidence' && event.report.provable)
      this.contradictions.record(this.clock(), event.report.culprit, event.report.kind);
    this.#counts.set(event.type, this.count(event.type) + 1);
    const noted = { number: (this.#noted.at(-1)?.number ?? 0) + 1, at, event };
    this.#noted.push(noted);
    if (this.#noted.length > 2 * KEPT_EVENTS) this.#noted = this.#noted.slice(-KEPT_EVENTS);
    this.#stream.push(noted);
  }

  /** Notes that the node has entered an epoch. */
  entered({ number, members }: Epoch): void {
    this.contradictions.entered(
      this.clock(),
      number,
      members.map(({ id }) => id),
    );
  }

  /** Counts a committed proposal that started at `began`, a value of `clock()`. */
  committed(began: number): void {
    this.wasLastWriteTooMuch = false;
    const seconds = this.clock() - began;
    this.proposals.committed++;
    this.commitLatencies.add(seconds);
    this.#activity.answered(this.#now(), seconds);
  }

  notCommitted(error: unknown): void {
    this.proposals[endOf(error)]++;
    if (isHyperSyncError(error) && error.code === codes.stateFull) this.wasLastWriteTooMuch = true;
    if (isHyperSyncError(error) && error.details['reason'] === 'full')
      for (const listener of this.storeFullListeners) listener();
  }

  /** Counts a successful read that started at `began`, a value of `clock()`. */
  wasRead(began: number): void {
    this.readLatencies.add(this.clock() - began);
  }

  trafficWith(peer: NodeId): Traffic {
    let traffic = this.traffic.get(peer);
    if (traffic === undefined) this.traffic.set(peer, (traffic = { sentBytes: 0, receivedBytes: 0 }));
    return traffic;
  }

  /** Returns the activity of the last five minutes, one sample per second. */
  seconds(): readonly ActivitySample[] {
    return this.#activity.before(this.#now());
  }

  /** Subscribes to future events other than decisions, until the node stops. */
  follow(): AsyncIterableIterator<NumberedEvent | Lagged> {
    return this.#stream.subscribe();
  }

  close(): void {
    this.journal.close();
    this.#stream.close();
  }

  /** Returns monotonic time, in seconds. */
  clock(): number {
    return this.#time.monotonic() / 1_000_000;
  }

  /** Returns the time in ms since the Unix epoch. */
  #now(): number {
    return this.#time.wall().at / 1000;
  }
}

function endOf(error: unknown): Exclude<ProposalEnd, 'committed'> {
  if (!isHyperSyncError(error)) return 'failed';
  if (error.code === codes.requestTimeout) return 'unanswered';
  return error.code === codes.operationRejected ? 'rejected' : 'failed';
}
