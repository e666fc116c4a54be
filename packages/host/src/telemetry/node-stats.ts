import { codes, isHyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { NodeEvent } from '../epoch/node-event.ts';
import { EventStream, type Lagged } from '../primitives/event-stream.ts';
import type { Time } from '../primitives/time.ts';
import { Activity, type Second } from './activity.ts';
import { Contradictions } from './contradictions.ts';
import { Latencies } from './latencies.ts';
import { Signatures } from './signatures.ts';
import { Journal } from './watch-buffer.ts';

/** An event that is no decision, with the number and time that it has wherever it is shown. */
export interface Noted {
  /** From 1 on, since the node was started. */
  readonly number: number;
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly event: Exclude<NodeEvent, { type: 'decision' }>;
}

/** With one peer, since the start. */
export interface Traffic {
  sentBytes: number;
  receivedBytes: number;
}

/** How a proposal ended. `unanswered` may have taken effect. */
export type ProposalEnd = 'committed' | 'rejected' | 'unanswered' | 'failed';

const REMEMBERED = 1000;
const SECONDS = 301;

/**
 * What a node counts while it works, from its first moment on. Cheap enough for every decision and every message; metrics,
 * the API and the dashboard read it when they are asked.
 */
export class NodeRecord {
  readonly #time: Time;
  readonly #activity: Activity;
  readonly #stream = new EventStream<Noted>(REMEMBERED);
  readonly #counts = new Map<NodeEvent['type'], number>();
  #noted: Noted[] = [];
  #decisions = 0;
  #decidedBytes = 0;
  #lastDecision: number | null = null;
  readonly proposals: Record<ProposalEnd, number> = { committed: 0, rejected: 0, unanswered: 0, failed: 0 };
  /** From `propose` to the answer, of those that were committed. */
  readonly commitLatencies = new Latencies();
  readonly readLatencies = new Latencies();
  /** Of the log, to the medium. */
  readonly syncLatencies = new Latencies();
  readonly signatures = new Signatures();
  readonly contradictions = new Contradictions();
  readonly journal = new Journal();
  readonly traffic = new Map<NodeId, Traffic>();

  constructor(time: Time) {
    this.#time = time;
    this.#activity = new Activity(SECONDS, this.#now());
  }

  get decisions(): number {
    return this.#decisions;
  }

  get decidedBytes(): number {
    return this.#decidedBytes;
  }

  /** Milliseconds since 1970; null before the first. */
  get lastDecision(): number | null {
    return this.#lastDecision;
  }

  /** The latest, oldest first. */
  get noted(): readonly Noted[] {
    return this.#noted;
  }

  /** How often something happened that is no decision. */
  count(type: Noted['event']['type']): number {
    return this.#counts.get(type) ?? 0;
  }

  saw(event: NodeEvent): void {
    const at = this.#now();
    this.journal.push(event);
    if (event.type === 'decision') {
      this.#decisions++;
      this.#decidedBytes += event.decision.value.length;
      this.#lastDecision = at;
      if (event.decision.certificate.length > 0) this.signatures.certified(this.clock());
      if (this.contradictions.open > 0) this.contradictions.decided(this.clock());
      return this.#activity.decided(at);
    }
    if (event.type === 'evidence' && event.report.provable) this.contradictions.saw(this.clock());
    this.#counts.set(event.type, this.count(event.type) + 1);
    const noted = { number: (this.#noted.at(-1)?.number ?? 0) + 1, at, event };
    this.#noted.push(noted);
    if (this.#noted.length > 2 * REMEMBERED) this.#noted = this.#noted.slice(-REMEMBERED);
    this.#stream.push(noted);
  }

  /** A proposal that began then, by `clock`, was committed. */
  committed(began: number): void {
    const seconds = this.clock() - began;
    this.proposals.committed++;
    this.commitLatencies.add(seconds);
    this.#activity.answered(this.#now(), seconds);
  }

  notCommitted(error: unknown): void {
    this.proposals[endOf(error)]++;
  }

  /** The same of a read; only those that were answered count. */
  wasRead(began: number): void {
    this.readLatencies.add(this.clock() - began);
  }

  trafficWith(peer: NodeId): Traffic {
    let traffic = this.traffic.get(peer);
    if (traffic === undefined) this.traffic.set(peer, (traffic = { sentBytes: 0, receivedBytes: 0 }));
    return traffic;
  }

  /** The last five minutes, second by second. */
  seconds(): readonly Second[] {
    return this.#activity.before(this.#now());
  }

  /** What is noted from now on; ends when the node stops. */
  follow(): AsyncIterableIterator<Noted | Lagged> {
    return this.#stream.subscribe();
  }

  close(): void {
    this.journal.close();
    this.#stream.close();
  }

  /** Seconds, monotonic. */
  clock(): number {
    return this.#time.monotonic() / 1_000_000;
  }

  /** Milliseconds since 1970. */
  #now(): number {
    return this.#time.wall().at / 1000;
  }
}

function endOf(error: unknown): Exclude<ProposalEnd, 'committed'> {
  if (!isHyperSyncError(error)) return 'failed';
  if (error.code === codes.requestTimeout) return 'unanswered';
  return error.code === codes.operationRejected ? 'rejected' : 'failed';
}
