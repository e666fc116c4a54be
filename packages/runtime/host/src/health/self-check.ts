import type { NodeId } from '@hypersync/interface';
import type { PeerState } from '@hypersync/network';
import type { Volume } from '../datadir/volume.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import type { Stall } from '../epoch/messages/vitals.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import { DiskMonitor, type DiskReport } from './disk-monitor.ts';
import type { Health, Unreadiness } from './health.ts';
import { Outage, type Patience } from './outage.ts';
import { RunningClock, TICK_MS } from './running-clock.ts';
import { StallDetector } from './stall-detector.ts';
import type { StatusExchange } from './status-exchange.ts';

const JUDGE_MS = 1000;
/**
 * How long each kind of outage lasts before it is logged. A failure of the mechanism and a removal have events of their
 * own.
 */
const LOG_AFTER: Patience = { stalled: 0, 'no-quorum': 5000, behind: 5000, waiting: 5000 };
const NO_DELAYS = { pendingMs: 0, recentMs: 0 };

export interface SelfCheckDeps {
  readonly self: NodeId;
  readonly node: { readonly isMember: boolean; readonly member: EpochMember; readonly peers: readonly PeerState[] };
  readonly volume: Volume | undefined;
  /** Returns monotonic time, in ms. */
  readonly now: () => number;
  readonly isCongested: () => boolean;
  readonly exchange: StatusExchange;
  readonly judge: (ignored?: Stall) => Health;
  readonly emit: (event: NodeEvent) => void;
  /** Called when `stalls.isAbsent` has changed. */
  readonly onAbsenceChanged: () => void;
}

/** Examines a node's disk and commits periodically, and reports when the node loses or regains its readiness. */
export class SelfCheck {
  readonly stalls: StallDetector;
  readonly #deps: SelfCheckDeps;
  readonly #clock: RunningClock;
  readonly #outage = new Outage();
  #disk: DiskMonitor | null = null;
  #unjudgedMs = 0;
  #reported: 'starting' | 'ready' | Unreadiness['kind'] = 'starting';

  constructor(deps: SelfCheckDeps) {
    this.#deps = deps;
    this.#clock = new RunningClock(deps.now);
    this.stalls = new StallDetector({
      now: () => this.#clock.now(),
      peers: () => deps.node.peers,
      isCongested: deps.isCongested,
      exchange: deps.exchange,
      monotonic: deps.now,
      judge: () => deps.judge('commit'),
    });
  }

  /** Null for a node without a data directory. */
  get disk(): DiskReport | null {
    return this.#disk;
  }

  start(): void {
    const { self, volume, emit } = this.#deps;
    if (volume !== undefined) this.#disk = new DiskMonitor({ self, volume, emit, now: () => this.#clock.now() });
    this.#disk?.tick(false);
  }

  async stop(): Promise<void> {
    await this.#disk?.stop();
  }

  /** Call every `TICK_MS`. */
  tick(): void {
    const { node, onAbsenceChanged } = this.#deps;
    this.#clock.tick();
    this.#disk?.tick(node.isMember && this.stalls.isPeerSlow);
    if (!node.isMember) return;

    const { own, isAbsent } = this.stalls;
    this.stalls.tick(node.member, this.#disk ?? NO_DELAYS);
    if (isAbsent !== this.stalls.isAbsent) onAbsenceChanged();
    this.#unjudgedMs += TICK_MS;
    if (own !== this.stalls.own || this.#unjudgedMs >= JUDGE_MS) this.#reportReadiness();
  }

  #reportReadiness(): void {
    const { self, judge, emit } = this.#deps;
    const { reason } = judge();
    this.#outage.record(reason, this.#unjudgedMs);
    this.#unjudgedMs = 0;
    const state = reason?.kind ?? 'ready';
    // It is normal for a node to wait for its peers after a start.
    if (this.#reported === 'starting' && state !== 'stalled') {
      if (state === 'ready') this.#reported = state;
      return;
    }

    if (state === this.#reported || (reason !== null && this.#outage.reasonBeyond(LOG_AFTER) === null)) return;
    this.#reported = state;
    emit({ type: 'readiness', node: self, reason });
  }
}
