import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { Lane, NodeId } from '@hypersync/interface';
import type { NodeStorage } from '../datadir/node-storage.ts';
import type { StorageIds } from '../datadir/storage-ids.ts';
import type { WriterMarks } from '../epoch/epoch.ts';
import type { EpochMember } from '../epoch/epoch-member.ts';
import { faultModelOf, includesHonestMember, needsAllToSeal, type FaultModel } from '../epoch/fault-model.ts';
import { logEpochOf } from '../epoch/lineage.ts';
import type { FeatureSupport, PeerMessage, Progress, ProgressMessage, StartHistory } from '../epoch/peer-messages.ts';
import type { Reach } from './arrival.ts';
import { Frontiers } from './frontiers.ts';
import { HeadHistory, MAX_LAG_MS } from './head-history.ts';
import { LogMarks } from './log-marks.ts';

/** A changed report is sent at the next tick, and an unchanged one after `REPEAT_MS`. */
const TICK_MS = 200;
const REPEAT_MS = 1000;
/** Storing the log marks delays one flush of the write-ahead log, so it is rare while the peers stay connected. */
const SAVE_MS = 60_000;
/** Without a quorum, a single unnoticed old copy reuses the IDs of acknowledged writes, which is worth the delay. */
const SAVE_WITHOUT_QUORUM_MS = 400;

const onMarkFailed = bestEffortErrorHandler('Storing that the member has caught up');

export interface ProgressDeps {
  readonly self: NodeId;
  /** The `run` of this node's reports. */
  readonly run: number;
  /** Returns the number of decisions that this node has applied in its epoch. */
  readonly applied: () => number;
  /** Returns monotonic time, in ms. */
  readonly now: () => number;
  /** Returns this node's report, or null if it has none to send. */
  readonly own: () => Progress | null;
  /** Returns what this node's build supports. */
  readonly support: () => FeatureSupport;
  readonly connectedPeers: () => readonly NodeId[];
  readonly send: (to: NodeId, message: PeerMessage, lane: Lane) => boolean;
  /** @internal */
  readonly reachOf: (peer: NodeId) => Reach;
  readonly storageIds: StorageIds;
  /** @internal Null if the node sends no reports, so that it could never find that it has caught up. */
  readonly catchUpMarks: Pick<NodeStorage, 'isCatchingUp' | 'markCatchingUp'> | null;
  /** Called when a member turns out to run on an old copy of its data directory. */
  readonly onPeerOutdated: (peer: NodeId) => void;
  /** Called when enough members report the same of this node. */
  readonly onOutdated: (epoch: number) => void;
}

/** A peer's last report, with the time of its arrival and the cluster's number of decisions at that time. */
interface Received {
  readonly at: number;
  readonly progress: Progress;
  head: number;
}

/** What is tracked for the epoch that this node is in. */
interface Tracked {
  readonly number: number;
  readonly model: FaultModel;
  readonly marks: LogMarks;
  readonly history: HeadHistory;
  /** Null unless the mechanism has version vectors. */
  readonly frontiers: Frontiers | null;
  /** The members that have found this node outdated. */
  readonly accusers: Set<NodeId>;
}

/** A member's position relative to the cluster. */
export interface Lag {
  /** The number of decisions that the cluster has applied and the member has not. */
  readonly decisions: number;
  /** Whether the member is too far behind to count as healthy. */
  readonly isBehind: boolean;
}

/**
 * Exchanges progress reports with the other members, and derives their lag from them. Nodes of release 0.1.0 ignore the
 * reports and send none, so their lag is unknown.
 */
export class ProgressExchange {
  readonly #deps: ProgressDeps;
  readonly #reports = new Map<NodeId, Received>();
  /** The peers that were sent a report on each lane of the current connection. */
  readonly #introduced: Readonly<Record<Lane, Set<NodeId>>> = { control: new Set(), bulk: new Set() };
  readonly #starts = new Map<NodeId, StartHistory>();
  #epoch: Tracked | null = null;
  #sent = { at: Number.NEGATIVE_INFINITY, text: '' };
  #declaredAt = Number.NEGATIVE_INFINITY;
  #savedAt: number;
  #timer: NodeJS.Timeout | undefined;

  constructor(deps: ProgressDeps) {
    this.#deps = deps;
    this.#savedAt = deps.now();
  }

  /** Starts sending reports periodically. */
  start(): void {
    this.#timer = setTimeout(() => {
      this.start();
      this.#tick();
    }, TICK_MS).unref();
  }

  /** Sends a last report, and stores what this node knows about the logs of the others. */
  stop(): void {
    if (this.#timer !== undefined) this.#tick();
    clearTimeout(this.#timer);
    this.#epoch?.marks.save();
    this.#epoch = null;
  }

  /**
   * Stores that this process has opened the member's log, if the member can write without its peers. A member that has
   * never caught up then waits for all of them, until their reports or their absence release it.
   */
  async recordStart(member: EpochMember): Promise<void> {
    const { self, run, storageIds, catchUpMarks } = this.#deps;
    if (!needsAllToSeal(member.descriptor)) return;
    const log = logEpochOf(member.genesis, self);
    const history = storageIds.addStart(log, { run, records: member.recordsAtStart });
    await storageIds.flush();
    this.#starts.set(self, history);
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
    const frontiers = needsAllToSeal(descriptor) ? this.#trackFrontiers(member, marks) : null;
    const model = faultModelOf(descriptor, genesis.epoch);
    this.#epoch = { number, model, marks, frontiers, history: new HeadHistory(), accusers: new Set() };
    for (const peers of Object.values(this.#introduced)) peers.clear();
    for (const [peer, { progress }] of this.#reports) this.#checkLog(peer, progress);
  }

  /** Call when a peer has connected or disconnected. */
  peerChanged(peer: NodeId, isConnected: boolean): void {
    for (const peers of Object.values(this.#introduced)) peers.delete(peer);
    if (isConnected) this.introduce(peer, 'control');
    else this.#epoch?.marks.save();
    this.frontiers?.reviewArrival();
  }

  /**
   * Call before sending a mechanism message. It puts a report in front of the first message on each lane, so that a
   * peer never accepts a vote from an outdated member.
   */
  introduce(to: NodeId, lane: Lane): void {
    if (this.#introduced[lane].has(to)) return;
    const own = this.#deps.own();
    if (own === null || (this.#declare(to, lane) && this.#sendStarts(to, lane) && this.#deps.send(to, own, lane)))
      this.#introduced[lane].add(to);
  }

  receive(from: NodeId, message: ProgressMessage): void {
    if (message.t === 'outdated') return this.#onAccused(from, message);
    if (message.t === 'starts') return void this.#starts.set(from, message);
    if (message.t === 'frontier') return this.frontiers?.receive(from, message);
    const received = { at: this.#deps.now(), progress: message, head: 0 };
    const last = this.lastReportOf(from);
    // A peer that has just entered the epoch or restarted may be waiting for this node's frontier.
    if (this.frontiers !== null && (last?.epoch !== message.epoch || last.run !== message.run))
      void this.#sendFrontier(this.frontiers);
    this.#reports.set(from, received);
    this.#checkLog(from, message);
    received.head = this.#recordHead();
  }

  /** Whether a member runs on an old copy of its data directory. Its messages must then be ignored. */
  isOutdated(member: NodeId): boolean {
    return this.#epoch?.marks.isOutdated(member) === true;
  }

  /** Returns the last report of a peer, however old; null if it has sent none. */
  lastReportOf(peer: NodeId): Progress | null {
    return this.#reports.get(peer)?.progress ?? null;
  }

  /** Returns a peer's report if it is recent and about this node's epoch; otherwise null. */
  currentReportOf(peer: NodeId): Progress | null {
    const report = this.#reports.get(peer);
    if (report === undefined || report.progress.epoch !== this.#epoch?.number) return null;
    return this.#deps.now() - report.at < MAX_LAG_MS ? report.progress : null;
  }

  /** Returns the lag of each member that has reported in this epoch. */
  lags(): ReadonlyMap<NodeId, Lag> {
    if (this.#epoch === null) return new Map();
    const { model, history, frontiers } = this.#epoch;
    // Without total order, a member that lags still takes writes.
    if (frontiers !== null)
      return new Map([...frontiers.lags()].map(([id, decisions]) => [id, { decisions, isBehind: false }]));
    const applied = this.#appliedByMember(this.#epoch);
    const head = headOf(model, applied);
    const lagOf = (id: NodeId, count: number): Lag => {
      // A node that has just started is behind until it has what the cluster had then.
      const required = id === this.#deps.self ? history.oldest : history.overdue(this.#deps.now());
      const isJudged = id === this.#deps.self || this.currentReportOf(id) !== null;
      // Decisions made since a fresh report are not lag: the member may well have applied them.
      const report = this.#reports.get(id);
      const isFresh = report !== undefined && this.#deps.now() - report.at < REPEAT_MS;
      const decisions = Math.max(0, (isFresh ? report.head : head) - count);
      return { decisions, isBehind: isJudged && count < Math.min(head, required) };
    };
    return new Map([...applied].map(([id, count]) => [id, lagOf(id, count)]));
  }

  #trackFrontiers(member: EpochMember, marks: LogMarks): Frontiers {
    const { self, catchUpMarks, reachOf, onOutdated } = this.#deps;
    const { genesis } = member;
    const frontiers = new Frontiers(member, marks, () => onOutdated(genesis.epoch.number));
    if (member.isCatchingUp)
      frontiers.awaitArrival({
        reachOf,
        onCaughtUp: () => void catchUpMarks?.markCatchingUp?.(logEpochOf(genesis, self), false).catch(onMarkFailed),
      });
    return frontiers;
  }

  #appliedByMember({ number, model }: Tracked): ReadonlyMap<NodeId, number> {
    const applied = new Map([[this.#deps.self, this.#deps.applied()]]);
    for (const { id } of model.members) {
      const progress = this.#reports.get(id)?.progress;
      if (progress?.epoch === number) applied.set(id, progress.applied);
    }
    return applied;
  }

  #recordHead(): number {
    if (this.#epoch === null) return 0;
    const { model, history } = this.#epoch;
    const applied = this.#appliedByMember(this.#epoch);
    const head = headOf(model, applied);
    // Wait for a trustworthy head. An earlier sample would make a node that has just started look up to date.
    if (includesHonestMember(model, ({ id }) => id !== this.#deps.self && applied.has(id)))
      history.record(this.#deps.now(), head);
    return head;
  }

  /** The declaration precedes the first report on each lane, so that a peer never takes this node for an older one. */
  #declare(to: NodeId, lane: Lane): boolean {
    const { send, run, support } = this.#deps;
    return send(to, { t: 'supports', run, ...support() }, lane);
  }

  #sendStarts(to: NodeId, lane: Lane): boolean {
    const history = this.frontiers === null ? undefined : this.#starts.get(this.#deps.self);
    return history === undefined || this.#deps.send(to, { ...history, t: 'starts' }, lane);
  }

  async #sendFrontier(frontiers: Frontiers): Promise<void> {
    const report = await frontiers.refresh();
    if (report !== null) for (const peer of this.#deps.connectedPeers()) this.#deps.send(peer, report, 'control');
  }

  #tick(): void {
    const { own, now, connectedPeers, send } = this.#deps;
    const progress = own();
    if (progress === null) return;
    if (now() - this.#declaredAt >= REPEAT_MS) {
      this.#declaredAt = now();
      for (const peer of connectedPeers()) this.#declare(peer, 'control');
    }
    const text = JSON.stringify(progress);
    if (text !== this.#sent.text || now() - this.#sent.at >= REPEAT_MS) {
      this.#sent = { at: now(), text };
      for (const peer of connectedPeers()) {
        if (this.#introduced.control.has(peer)) send(peer, progress, 'control');
        else this.introduce(peer, 'control');
      }
      if (this.frontiers !== null) void this.#sendFrontier(this.frontiers);
    }
    if (now() - this.#savedAt < (this.frontiers === null ? SAVE_MS : SAVE_WITHOUT_QUORUM_MS)) return;
    this.#savedAt = now();
    this.#epoch?.marks.save();
  }

  #checkLog(peer: NodeId, progress: Progress): void {
    const { epoch, run } = progress;
    if (epoch !== this.#epoch?.number || !this.#epoch.model.members.some(({ id }) => id === peer)) return;
    const wasOutdated = this.isOutdated(peer);
    this.#epoch.marks.check(peer, progress, this.#starts.get(peer));
    if (!this.isOutdated(peer)) return;
    this.#deps.send(peer, { t: 'outdated', epoch, run }, 'control');
    if (!wasOutdated) this.#deps.onPeerOutdated(peer);
  }

  #onAccused(from: NodeId, { epoch, run }: Extract<ProgressMessage, { t: 'outdated' }>): void {
    // A peer may be answering a delayed report from before this node restarted, so the message must name this process.
    if (epoch !== this.#epoch?.number || run !== this.#deps.run) return;
    const { accusers, model } = this.#epoch;
    accusers.add(from);
    if (includesHonestMember(model, ({ id }) => accusers.has(id))) this.#deps.onOutdated(epoch);
  }
}

/** Returns the highest count that an honest member has reached, so that a false report cannot distort the lag. */
function headOf(model: FaultModel, applied: ReadonlyMap<NodeId, number>): number {
  const isReached = (count: number): boolean =>
    includesHonestMember(model, ({ id }) => (applied.get(id) ?? 0) >= count);
  return [...applied.values()].sort((a, b) => b - a).find(isReached) ?? 0;
}
