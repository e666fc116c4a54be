import type { NodeId } from '@hypersync/interface';
import type { PeerState } from '@hypersync/network';
import type { EpochMember } from '../member/epoch-member.ts';
import { quorumOf } from '../epoch/quorum.ts';
import type { Stall, Vitals } from '../epoch/messages/vitals.ts';
import { CommitProgress } from './commit-progress.ts';
import { NOTABLE_SYNC_MS, type DiskMonitor } from './disk-monitor.ts';
import type { Health } from './health.ts';
import type { StatusExchange } from './status-exchange.ts';

/** The bounds on the delay at which a sync counts as hung. The upper bound is the default timeout of a request. */
const MIN_HUNG_MS = 2500;
const MAX_HUNG_MS = 10_000;
/**
 * Between those bounds, a sync counts as hung if it takes this many times as long as the member's recent syncs, and as
 * the peers' syncs.
 */
const OWN_FACTOR = 2;
const PEER_FACTOR = 4;
/** Vitals are repeated at least once a second, and forgotten after this time. */
const VITALS_MS = 3000;

type DiskDelays = Pick<DiskMonitor, 'pendingMs' | 'recentMs'>;

interface StallDeps {
  /** Returns the time of a `RunningClock`. */
  readonly now: () => number;
  readonly peers: () => readonly PeerState[];
  /** Whether messages are moving over a slow link, between any members. */
  readonly isCongested: () => boolean;
  readonly exchange: Pick<StatusExchange, 'all' | 'of' | 'broadcast' | 'paceMs'>;
  /** Returns the time by which the exchange dates what it receives. */
  readonly monotonic: () => number;
  /** Returns the judgement as it would be if no member had found that it cannot commit. */
  readonly judge: () => Health;
}

/**
 * Finds out whether this member is stalled, and exchanges that with its peers. It also decides whether the member
 * withdraws, which cuts its mechanism off from the others. Every mechanism replaces a leader that is cut off, and doing
 * so needs no write to that leader's disk.
 */
export class StallDetector {
  readonly #deps: StallDeps;
  readonly #commits = new CommitProgress();
  /** Vitals that arrived before this time are forgotten. The time advances only at a tick. */
  #freshSince = Number.NEGATIVE_INFINITY;
  #own: Stall | null = null;
  #withdrawn: EpochMember | null = null;
  #announced: Vitals & { readonly at: number } = {
    t: 'vitals',
    stall: null,
    syncMs: 0,
    isSending: false,
    at: -Infinity,
  };

  constructor(deps: StallDeps) {
    this.#deps = deps;
  }

  get own(): Stall | null {
    return this.#own;
  }

  /** Whether the mechanisms of the peers should stop waiting for this member. */
  get isAbsent(): boolean {
    return this.#own === 'disk' || this.#withdrawn !== null;
  }

  /**
   * Whether a peer needs this member's sync time to judge its own disk. From `MAX_HUNG_MS` on, the peer's disk counts
   * as hung without a comparison.
   */
  get isPeerSlow(): boolean {
    return this.#vitals.some(({ syncMs }) => syncMs > 0 && syncMs < MAX_HUNG_MS);
  }

  stallOf(peer: NodeId): Stall | null {
    return this.#vitalsOf(peer)?.stall ?? null;
  }

  tick(member: EpochMember, disk: DiskDelays): void {
    this.#freshSince = this.#deps.monotonic() - VITALS_MS;
    const isSending = this.#deps
      .peers()
      .some(({ connected, queued, suspected }) => connected && queued > 0 && !suspected);
    const delayMs = Math.round(Math.max(disk.pendingMs, disk.recentMs));
    const syncMs = delayMs >= NOTABLE_SYNC_MS ? delayMs : 0;
    this.#trackCommits(member, isSending || syncMs > 0 || this.#deps.isCongested());
    this.#own = this.#findStall(member, disk);
    this.#setWithdrawn(this.#shouldWithdraw(member) ? member : null);

    this.#announce({ t: 'vitals', stall: this.#own, syncMs, isSending });
  }

  /**
   * Sends the vitals to the peers. A change of the stall is sent at once. Vitals without a problem are sent only once,
   * to replace the previous vitals.
   */
  #announce(vitals: Vitals): void {
    const { exchange, monotonic } = this.#deps;
    const last = this.#announced;
    if (!isHeldUp(vitals) && !isHeldUp(last)) return;
    if (vitals.stall === last.stall && monotonic() - last.at < exchange.paceMs) return;
    this.#announced = { ...vitals, at: monotonic() };
    exchange.broadcast(vitals);
  }

  #vitalsOf(peer: NodeId): Vitals | undefined {
    const { vitals } = this.#deps.exchange.of(peer);
    return vitals !== undefined && vitals.at >= this.#freshSince ? vitals : undefined;
  }

  get #vitals(): readonly Vitals[] {
    return [...this.#deps.exchange.all.keys()].flatMap((peer) => this.#vitalsOf(peer) ?? []);
  }

  #trackCommits(member: EpochMember, isBusy: boolean): void {
    const { kind, genesis, state, driver } = member;
    const isPeerBusy = ({ stall, syncMs, isSending }: Vitals): boolean => stall === null && (isSending || syncMs > 0);
    this.#commits.record(this.#deps.now(), {
      position: [genesis.epoch.number, state.applied, driver.outcomes.committed, trustedLeaderOf(member)].join(),
      hasRequests: kind.waitsFor === 'quorum' && driver.pendingRequests > 0,
      abandoned: driver.outcomes.unknown,
      isExplained: () => isBusy || this.#vitals.some(isPeerBusy) || !this.#deps.judge().ready,
    });
  }

  #findStall(member: EpochMember, disk: DiskDelays): Stall | null {
    if (this.#isHung(member, disk)) return 'disk';
    if (this.#commits.isStalled) return 'commit';
    // A leader without clients of its own cannot notice that commits stall, so it believes a follower that reports a
    // stall.
    const isIdleLeader = trustedLeaderOf(member) === member.self && this.#commits.isAtStandstill;
    return isIdleLeader && this.#vitals.some(({ stall }) => stall === 'commit') ? 'commit' : null;
  }

  /** Whether the disk hangs. Below `MAX_HUNG_MS`, the disk counts as hung only if faster members could take over. */
  #isHung(member: EpochMember, { pendingMs, recentMs }: DiskDelays): boolean {
    if (pendingMs >= MAX_HUNG_MS) return true;
    if (pendingMs < Math.max(MIN_HUNG_MS, OWN_FACTOR * recentMs)) return false;
    return this.#areOthersQuorum(member, (id) => PEER_FACTOR * (this.#vitalsOf(id)?.syncMs ?? 0) <= pendingMs);
  }

  /**
   * A stalled member withdraws only under a mechanism with a leader, and only if the other members are a quorum without
   * it. If its disk works and only commits stall, it withdraws only if it leads a crash-tolerant mechanism.
   */
  #shouldWithdraw(member: EpochMember): boolean {
    if (this.#own === null || !member.descriptor.capabilities.leader) return false;
    if (this.#own === 'commit' && trustedLeaderOf(member) !== member.self) return false;
    return this.#areOthersQuorum(member, () => true);
  }

  #areOthersQuorum({ self, descriptor, genesis, driver }: EpochMember, counts: (id: NodeId) => boolean): boolean {
    const others = this.#deps.judge().members.filter(({ id, state }) => id !== self && state === 'up' && counts(id));
    const quorum = quorumOf(descriptor, genesis.epoch, driver.lastStatus?.detail);
    return others.length > 0 && quorum.isMetBy(others.map(({ id }) => id));
  }

  #setWithdrawn(member: EpochMember | null): void {
    if (this.#withdrawn !== null) this.#withdrawn.isWithdrawn = false;
    this.#withdrawn = member;
    if (member !== null) member.isWithdrawn = true;
  }
}

function isHeldUp({ stall, syncMs, isSending }: Vitals): boolean {
  return stall !== null || syncMs > 0 || isSending;
}

/** Returns the leader of a crash-tolerant mechanism. A Byzantine mechanism replaces an idle leader by itself. */
function trustedLeaderOf({ descriptor, driver }: EpochMember): NodeId | null {
  return descriptor.faults.model === 'crash' ? (driver.lastStatus?.leader ?? null) : null;
}
