import { backgroundErrorHandler } from '@hypersync/base/background-errors';
import { WHOLE } from '@hypersync/governance';
import type { NodeId } from '@hypersync/interface';
import type { PeerState } from '@hypersync/network';
import { Store } from '@hypersync/state';
import type { NodeStorage } from '../datadir/node-storage.ts';
import { encodeEpoch } from '../epoch/epoch.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import { unchangedEpoch } from '../governance/requests.ts';
import type { Migration } from '../migration/coordinator.ts';
import { Alarm, type Time } from '../primitives/time.ts';
import { CommandOp } from '../requests/calls.ts';
import type { StoreHost } from './store-host.ts';
import { isOldEpoch } from '../epoch/old-rules.ts';

const TICK_MS = 1000;
const REPORTS_PER_EPOCH = 10;
/** The first report waits for this many samples, so that peers that are still connecting do not dominate it. */
const MIN_SAMPLES = 3;
/** How often a request to end the epoch is repeated, because a failed migration may have replaced it. */
const REPEAT_MS = 10_000;
/**
 * How long a scheduled end yields to a migration that a peer prepares. A faulty peer cannot delay the end for longer.
 */
const YIELD_MS = 20_000;

/** The parts of a node that its governor uses. */
interface GovernedNode extends Pick<StoreHost, 'id' | 'member' | 'ended' | 'propose' | 'readBarrier'> {
  readonly peers: readonly PeerState[];
  readonly migration: Pick<Migration, 'isCoordinating' | 'phase'>;
}

/** This node's progress in one epoch. Times are in ms on the monotonic clock. */
interface Round {
  readonly member: EpochMember;
  readonly intervalMs: number;
  readonly startedAt: number;
  /**
   * How long the epoch had already lasted when the node restarted; 0 if the node has not restarted, and null until the
   * time has been read.
   */
  earlierMs: number | null;
  /** The uptimes that the member had reported before its restart. They are read before the round's first report. */
  earlierUptimes: readonly number[] | null;
  /** For each member, the number of samples in which it was reachable. */
  readonly reachable: Map<NodeId, number>;
  samples: number;
  reportedAt: number;
  requestedAt: number;
  hasProof: boolean;
  isBusy: boolean;
}

/**
 * Does a member's share of governance: it commits its observation of the others' uptime, and asks to end the epoch
 * when the interval has passed or it has proof of an equivocation. The epoch ends once more than a third of the weight
 * has asked. It has a timer only while governance is active.
 */
export class Governor {
  readonly #node: GovernedNode;
  readonly #time: Time;
  readonly #storage: Pick<NodeStorage, 'enteredAt'>;
  readonly #alarm: Alarm;
  readonly #onStepFailed = backgroundErrorHandler('A governance step');
  #round: Round | null = null;

  constructor(node: GovernedNode, time: Time, storage: Pick<NodeStorage, 'enteredAt'>) {
    this.#storage = storage;
    this.#node = node;
    this.#time = time;
    this.#alarm = new Alarm(time, () => this.#tick());
  }

  onEvent(event: NodeEvent): void {
    if (event.type === 'epoch') this.#begin(this.#node.member);
    else if (event.type === 'evidence' && event.report.provable && this.#round?.reachable.has(event.report.culprit))
      this.#round.hasProof = true;
  }

  stop(): void {
    this.#round = null;
    this.#alarm.set(null);
  }

  get #now(): number {
    return this.#time.monotonic() / 1000;
  }

  #begin(member: EpochMember): void {
    const { epoch, ledger } = member.genesis;
    if (epoch.governance === undefined || ledger?.isActive !== true || isOldEpoch(epoch)) return this.stop();
    this.#round = {
      member,
      intervalMs: epoch.governance.epochSeconds * 1000,
      startedAt: this.#now,
      earlierMs: null,
      earlierUptimes: null,
      reachable: new Map(epoch.members.map(({ id }) => [id, 0])),
      samples: 0,
      reportedAt: Number.NEGATIVE_INFINITY,
      requestedAt: Number.NEGATIVE_INFINITY,
      hasProof: false,
      isBusy: false,
    };
    this.#alarm.set(this.#time.monotonic() + TICK_MS * 1000);
  }

  #tick(): void {
    const round = this.#round;
    if (round === null) return;
    this.#alarm.set(this.#time.monotonic() + TICK_MS * 1000);
    if (this.#node.ended !== null) return;
    this.#sample(round);
    if (round.isBusy || round.member.sealed) return;
    round.isBusy = true;
    // After a failure, a later tick tries again.
    void this.#endEpochIfDue(round)
      .catch((thrown: unknown) => {
        // A node that has been expelled meanwhile has reported that itself.
        if (this.#node.ended === null) this.#onStepFailed(thrown);
      })
      .finally(() => (round.isBusy = false));
  }

  #sample(round: Round): void {
    const { id: self, peers } = this.#node;
    round.samples++;
    for (const [id, count] of round.reachable) {
      const isUp = id === self || peers.some((peer) => peer.id === id && peer.connected && !peer.suspected);
      if (isUp) round.reachable.set(id, count + 1);
    }
  }

  async #endEpochIfDue(round: Round): Promise<void> {
    round.earlierMs ??= await this.#readEarlierMs(round);
    const now = this.#now;
    const yieldMs = this.#node.migration.phase === 'preparing' ? YIELD_MS : 0;
    const isOver = round.hasProof || now - round.startedAt >= this.#remainingMs(round) + yieldMs;
    const shouldRequest = isOver && now - round.requestedAt >= REPEAT_MS;
    const shouldReport = round.samples >= MIN_SAMPLES && now - round.reportedAt >= round.intervalMs / REPORTS_PER_EPOCH;
    // Committing a report first also gives the mechanism a decision in which to commit its evidence.
    if (shouldReport || shouldRequest) await this.#report(round);
    // The log keeps one request per member, and an administrator's must not be replaced.
    if (!shouldRequest || round !== this.#round || this.#node.migration.isCoordinating) return;
    round.requestedAt = now;
    const { genesis, driver } = round.member;
    const next = unchangedEpoch(genesis, genesis.epoch.number + 1);
    await driver.seal({ nextEpoch: next.number, metadata: encodeEpoch(next) }, []);
  }

  /**
   * Returns how long after this round's start the epoch is due to end. A restarted member takes a few samples first, so
   * that its last report counts the peers that restarted with it.
   */
  #remainingMs({ intervalMs, earlierMs }: Round): number {
    return Math.min(intervalMs, Math.max(intervalMs - (earlierMs ?? 0), MIN_SAMPLES * TICK_MS));
  }

  /**
   * Returns how long the epoch had lasted before this round. The wall clock is used only across a restart, so a jump of
   * that clock does not affect a member that keeps running.
   */
  async #readEarlierMs({ member, startedAt, intervalMs }: Round): Promise<number> {
    const { epoch } = member.genesis;
    const start = Math.round(this.#time.wall().at / 1000 - (this.#now - startedAt));
    try {
      const enteredAt = (await this.#storage.enteredAt?.(epoch.number, start)) ?? start;
      return Math.min(Math.max(0, start - enteredAt), intervalMs);
    } catch (thrown) {
      // A full disk must not keep the epoch from ending.
      this.#onStepFailed(thrown);
      return 0;
    }
  }

  /** Returns each member's uptime in the whole epoch. The time before a restart counts as this member reported it. */
  async #uptimesOf(round: Round): Promise<readonly number[]> {
    const { member, reachable } = round;
    const { machine } = member.state;
    if (round.earlierUptimes === null && round.earlierMs !== 0 && machine instanceof Store) {
      await this.#node.readBarrier();
      round.earlierUptimes = machine.state.uptimeReports.of(member.genesis.epoch.number).get(this.#node.id) ?? [];
    }
    return [...reachable.values()].map((count, index) => {
      const earlier = round.earlierUptimes?.[index];
      const earlierSamples = earlier === undefined ? 0 : Math.floor((round.earlierMs ?? 0) / TICK_MS);
      return Math.floor((count * WHOLE + (earlier ?? 0) * earlierSamples) / (round.samples + earlierSamples));
    });
  }

  /**
   * Commits this member's report of the uptimes. Reports go through the built-in store. With another state machine,
   * only a read is committed.
   */
  async #report(round: Round): Promise<void> {
    const { member } = round;
    const uptimes = await this.#uptimesOf(round);
    const op = new CommandOp({ type: 'uptime', epoch: member.genesis.epoch.number, uptimes });
    await (member.state.machine instanceof Store ? this.#node.propose(op) : this.#node.readBarrier());
    round.reportedAt = this.#now;
  }
}
