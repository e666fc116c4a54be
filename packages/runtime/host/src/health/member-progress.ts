import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { Lane, NodeId } from '@hypersync/interface';
import type { NodeStorage } from '../datadir/node-storage.ts';
import type { StorageIds } from '../datadir/storage-ids.ts';
import type { WriterMarks } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { faultModelOf, includesHonestMember, type FaultModel } from '../epoch/fault-model.ts';
import { logEpochOf } from '../epoch/lineage.ts';
import type { OutdatedNotice, Progress, StatusMessage } from '../epoch/peer-messages.ts';
import type { Reach } from './arrival.ts';
import { Frontiers } from './frontiers.ts';
import { HeadHistory } from './head-history.ts';
import type { Lag } from './health.ts';
import { LogMarks } from './log-marks.ts';
import { REPORT_MS, type OwnStatus, type StatusExchange } from './status-exchange.ts';

/**
 * How often the log marks are stored while the peers stay connected. The interval is long, because storing them delays
 * one flush of the write-ahead log.
 */
const SAVE_MS = 60_000;
/**
 * Replaces `SAVE_MS` under a mechanism without a quorum. There, a single unnoticed old copy would reuse the IDs of
 * acknowledged writes.
 */
const SAVE_WITHOUT_QUORUM_MS = 400;

const onMarkFailed = bestEffortErrorHandler('Storing whether the member has caught up');

export interface ProgressDeps {
  readonly self: NodeId;
  /** The `run` of this node's reports. */
  readonly run: number;
  /** Returns the number of decisions that this node has applied in its epoch. */
  readonly applied: () => number;
  /** Returns monotonic time, in ms. */
  readonly now: () => number;
  readonly exchange: StatusExchange;
  readonly send: (to: NodeId, notice: OutdatedNotice) => void;
  readonly reachOf: (peer: NodeId) => Reach;
  /** Whether a peer's connected process votes. */
  readonly isVoter: (peer: NodeId) => boolean;
  readonly storageIds: StorageIds;
  /** Null if the node sends no reports, so that it could never find that it has caught up. */
  readonly catchUpMarks: Pick<NodeStorage, 'isCatchingUp' | 'markCatchingUp'> | null;
  /** Called when this node's member begins or ceases to wait for the writes of its peers. */
  readonly onArrivalChanged: () => void;
  /** Called when a member turns out to run on an old copy of its data directory. */
  readonly onPeerOutdated: (peer: NodeId) => void;
  /** Called when enough members report that this node runs on an old copy. */
  readonly onOutdated: (epoch: number) => void;
}

/** What is tracked for the epoch that this node is in. */
interface Tracked {
  readonly number: number;
  readonly model: FaultModel;
  readonly marks: LogMarks;
  readonly history: HeadHistory;
  /** The cluster's number of decisions when each peer's last report arrived. */
  readonly headAtReport: Map<NodeId, number>;
  /** Null unless the mechanism has version vectors. */
  readonly frontiers: Frontiers | null;
  /** The members that have found this node outdated. */
  readonly accusers: Set<NodeId>;
}

/** Derives from the members' statuses how far each has come, and whether one runs on an old copy of its data. */
export class MemberProgress {
  /** The last starts of this node's log. Null unless its mechanism has version vectors. */
  starts: OwnStatus['starts'] = null;
  readonly #deps: ProgressDeps;
  #epoch: Tracked | null = null;
  #savedAt: number;

  constructor(deps: ProgressDeps) {
    this.#deps = deps;
    this.#savedAt = deps.now();
  }

  /** @param hasReported Whether the node has just reported its progress, after which it also sends its frontier. */
  tick(hasReported: boolean): void {
    const { now } = this.#deps;
    if (hasReported) void this.#sendFrontier();
    if (now() - this.#savedAt < (this.frontiers === null ? SAVE_MS : SAVE_WITHOUT_QUORUM_MS)) return;
    this.#savedAt = now();
    this.#epoch?.marks.save();
  }

  /** Stores what this node knows about the logs of the others. */
  stop(): void {
    this.#epoch?.marks.save();
    this.#epoch = null;
  }

  /**
   * Stores that this process has opened the member's log, if the member can write without its peers. A member that has
   * never caught up then waits for the writes of each peer, until it has those writes or the peer turns out to be
   * absent.
   */
  async recordStart(member: EpochMember): Promise<void> {
    const { self, run, storageIds, catchUpMarks } = this.#deps;
    if (member.kind.waitsFor !== 'nobody') return;
    const log = logEpochOf(member.genesis, self);
    const history = storageIds.addStart(log, { run, records: member.recordsAtStart });
    await storageIds.flush();
    this.starts = { ...history, t: 'starts' };
    if ((await catchUpMarks?.isCatchingUp?.(log)) !== true) return;
    member.awaitedPeers = member.peers;
    if (!member.isCatchingUp) await catchUpMarks?.markCatchingUp?.(log, false);
  }

  /** What this node knows about the logs of the other members. */
  get marks(): WriterMarks {
    return this.#epoch?.marks.all ?? {};
  }

  get frontiers(): Frontiers | null {
    return this.#epoch?.frontiers ?? null;
  }

  /** Call when this node has entered an epoch. */
  enter(member: EpochMember): void {
    const { genesis, descriptor } = member;
    const { number } = genesis.epoch;
    if (genesis.transferred.kind === 'continued') this.#epoch?.marks.save();
    const marks = new LogMarks(genesis, this.#deps.storageIds);
    const frontiers = member.kind.waitsFor === 'nobody' ? this.#trackFrontiers(member, marks) : null;
    const model = faultModelOf(descriptor, genesis.epoch);
    const history = new HeadHistory();
    this.#epoch = { number, model, marks, frontiers, history, headAtReport: new Map(), accusers: new Set() };
    for (const peer of member.peers) this.#checkLog(peer, { isInOrder: false });
  }

  /** Call when a peer has connected or disconnected. */
  peerChanged(isConnected: boolean): void {
    if (!isConnected) this.#epoch?.marks.save();
    this.frontiers?.reviewArrival();
  }

  /** Records a part of a peer's status, and draws the conclusions. */
  receive(from: NodeId, message: StatusMessage, lane: Lane): void {
    const last = this.lastReportOf(from);
    this.#deps.exchange.record(from, message);
    if (message.t === 'frontier') this.frontiers?.onReport(from);
    if (message.t !== 'progress') return;
    // A peer that has just entered the epoch or restarted may be waiting for this node's frontier.
    if (last?.epoch !== message.epoch || last.run !== message.run) {
      this.#deps.exchange.announceAgain(from);
      void this.#sendFrontier();
    }
    this.#checkLog(from, { isInOrder: lane === 'control' });
    this.#epoch?.headAtReport.set(from, this.#recordHead(this.#epoch));
  }

  onAccused(from: NodeId, { epoch, run }: OutdatedNotice): void {
    // A peer may be answering a delayed report from before this node restarted, so the message must name this process.
    if (epoch !== this.#epoch?.number || run !== this.#deps.run) return;
    const { accusers, model } = this.#epoch;
    accusers.add(from);
    if (includesHonestMember(model, ({ id }) => accusers.has(id))) this.#deps.onOutdated(epoch);
  }

  /** Whether a member runs on an old copy of its data directory. Its messages must then be ignored. */
  isOutdated(member: NodeId): boolean {
    return this.#epoch?.marks.isOutdated(member) === true;
  }

  /** Returns the last report of a peer, however old; null if it has sent none. */
  lastReportOf(peer: NodeId): Progress | null {
    return this.#deps.exchange.of(peer).progress ?? null;
  }

  /** Returns a peer's report if it is recent and about this node's epoch; otherwise null. */
  currentReportOf(peer: NodeId): Progress | null {
    const { progress } = this.#deps.exchange.of(peer);
    if (progress === undefined || progress.epoch !== this.#epoch?.number) return null;
    return this.#deps.exchange.isCurrent(progress.at) ? progress : null;
  }

  /** Returns the lag of each member that has reported in this epoch. */
  lags(): ReadonlyMap<NodeId, Lag> {
    if (this.#epoch === null) return new Map();
    const { model, history, frontiers, headAtReport } = this.#epoch;
    // Without total order, a member that lags still takes writes.
    if (frontiers !== null)
      return new Map([...frontiers.lags()].map(([id, decisions]) => [id, { decisions, isBehind: false }]));
    const applied = this.#appliedByMember(this.#epoch);
    const head = headOf(model, applied);
    const freshMs = REPORT_MS + this.#deps.exchange.paceMs;
    const now = this.#deps.now();
    const overdue = history.overdue(now);
    const lagOf = (id: NodeId, count: number): Lag => {
      // A node that has just started is behind until it has what the cluster had then.
      const required = id === this.#deps.self ? history.oldest : overdue;
      const isLate = count < Math.min(head, required);
      // Decisions made since a fresh report are not lag: the member may well have applied them.
      const { progress } = this.#deps.exchange.of(id);
      const isFresh = progress !== undefined && now - progress.at < freshMs;
      const decisions = Math.max(0, (isFresh ? (headAtReport.get(id) ?? 0) : head) - count);
      return { decisions, isBehind: isLate && (id === this.#deps.self || this.currentReportOf(id) !== null) };
    };
    const lags = new Map<NodeId, Lag>();
    applied.forEach((count, id) => lags.set(id, lagOf(id, count)));
    return lags;
  }

  #trackFrontiers(member: EpochMember, marks: LogMarks): Frontiers {
    const { self, exchange, catchUpMarks, reachOf, onOutdated, onArrivalChanged } = this.#deps;
    const { genesis } = member;
    const frontiers = new Frontiers(member, exchange, marks, () => onOutdated(genesis.epoch.number));
    const onChange = (): void => {
      catchUpMarks?.markCatchingUp?.(logEpochOf(genesis, self), member.isCatchingUp).catch(onMarkFailed);
      onArrivalChanged();
    };
    if (member.isCatchingUp) frontiers.awaitArrival({ reachOf, onChange });
    return frontiers;
  }

  #appliedByMember({ number, model }: Tracked): ReadonlyMap<NodeId, number> {
    const applied = new Map<NodeId, number>().set(this.#deps.self, this.#deps.applied());
    for (const { id } of model.members) {
      const progress = this.lastReportOf(id);
      if (progress?.epoch === number) applied.set(id, progress.applied);
    }
    return applied;
  }

  /** Returns the cluster's number of decisions, and adds it to the history once an honest peer has reported. */
  #recordHead(epoch: Tracked): number {
    const { model, history } = epoch;
    const applied = this.#appliedByMember(epoch);
    const head = headOf(model, applied);
    // An earlier sample would make a node that has just started look up to date.
    if (includesHonestMember(model, ({ id }) => id !== this.#deps.self && applied.has(id)))
      history.record(this.#deps.now(), head);
    return head;
  }

  async #sendFrontier(): Promise<void> {
    const report = await this.frontiers?.refresh();
    if (report != null) this.#deps.exchange.announce(report);
  }

  /** Checks a member's last report against its log mark, and notifies the member if it runs on an old copy. */
  #checkLog(peer: NodeId, { isInOrder }: { isInOrder: boolean }): void {
    const { progress, starts } = this.#deps.exchange.of(peer);
    if (progress === undefined || progress.epoch !== this.#epoch?.number) return;
    if (!this.#epoch.model.members.some(({ id }) => id === peer)) return;
    // The log of an idle copy says nothing about the member's, and its mark would make the member look outdated.
    if (!this.#deps.isVoter(peer)) return;
    const wasOutdated = this.isOutdated(peer);
    this.#epoch.marks.observe(peer, progress, starts, isInOrder);
    if (!this.isOutdated(peer)) return;
    this.#deps.send(peer, { t: 'outdated', epoch: progress.epoch, run: progress.run });
    if (!wasOutdated) this.#deps.onPeerOutdated(peer);
  }
}

/** Returns the highest count that an honest member has reached, so that a false report cannot distort the lag. */
function headOf(model: FaultModel, applied: ReadonlyMap<NodeId, number>): number {
  const isReached = (count: number): boolean =>
    includesHonestMember(model, ({ id }) => (applied.get(id) ?? 0) >= count);
  let head = 0;
  for (const count of applied.values()) if (count > head && isReached(count)) head = count;
  return head;
}
