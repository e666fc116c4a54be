import type { Clock } from '@hypersync/base';
import type { HistoryEntry, OfflineLeadership } from '../protocol/messages.ts';
import type { Leadership, Reason } from './leadership.ts';
import { idOf, isResponsive, type Member, type Roster } from './roster.ts';
import type { EnvironmentRecord } from './store.ts';

/** How long a successor waits for the hooks and commands of an old leader that has stepped down. */
const STEP_DOWN_TIMEOUT_MS = 300_000;

interface ArbiterDeps {
  readonly roster: Roster;
  readonly leadership: Leadership;
  readonly clock: Clock;
  readonly monotonic: Clock;
  /** Reads the environment's history as far as needed, newest first. */
  readonly history: () => Iterable<HistoryEntry>;
  /** Stores a change that is not an event of the history. */
  readonly save: () => void;
}

/** A planned change of leader. The environment has no leader until the old one has stopped. */
interface StepDown {
  readonly member: Member;
  readonly reason: Reason;
  readonly deadline: number;
  /** Whether the old leader has said that it no longer leads. Until then it may be cut off, and still act. */
  isConfirmed: boolean;
}

/**
 * Decides who leads a `highest-epoch` environment. The forge can decide this because agents know of each other only
 * through the forge.
 */
export class Arbiter {
  readonly #deps: ArbiterDeps;
  /** The last term of each node whose leadership the forge has ended. */
  readonly #endedTerms = new WeakMap<Member, number>();
  #stepDown: StepDown | null = null;
  /** The time until which a leader that the forge has forgotten may still act. */
  #forgottenUntil = -Infinity;

  constructor({ stepDown }: EnvironmentRecord, deps: ArbiterDeps) {
    this.#deps = deps;
    const member = stepDown && deps.roster.get(stepDown.nodeId);
    if (member) this.#awaitStepDown(member, stepDown.reason);
  }

  get stepDown(): StepDown | null {
    return this.#stepDown;
  }

  /**
   * Returns the node that an election would choose now. A node that seems to have crashed is chosen only if there is no
   * other.
   */
  best(): Member | undefined {
    const { roster, leadership, monotonic } = this.#deps;
    const now = monotonic.now();
    const canLead = (member: Member): boolean => member === leadership.leader || isResponsive(member, now);
    return roster.ranked(now).find(canLead) ?? roster.ranked(now).next().value;
  }

  /** Notes that a node knows a term that the forge does not, which means that the forge has lost its data. */
  onForgottenTerm({ heartbeat }: Member): void {
    const { leadership, monotonic } = this.#deps;
    if (leadership.leader === null) this.#forgottenUntil = monotonic.now() + heartbeat.staleAfterMs;
  }

  /** Applies a node's heartbeat. If the heartbeat is a report, an election is held too. */
  onHeartbeat(member: Member, ledOffline: OfflineLeadership | undefined, isReport: boolean): void {
    const { leadingTerm, stopping = false } = member.heartbeat;
    if (ledOffline !== undefined) this.#checkOfflineLeadership(member, ledOffline);
    this.#checkClaim(member);
    this.#demoteUnfitLeader();
    if (this.#stepDown === null) this.#elect(member, isReport);
    if (member !== this.#stepDown?.member || leadingTerm !== null) return;
    // An agent sends one request at a time, so no earlier answer can still promote the old leader.
    this.#stepDown.isConfirmed = true;
    if (stopping) this.expire();
    else this.#finishStepDown(this.#stepDown);
  }

  /** Replaces a node that is no longer active, if it leads or is stepping down. */
  onGone(member: Member, reason: Reason): void {
    const { leadership } = this.#deps;
    if (member === this.#stepDown?.member) return this.#finishStepDown(this.#stepDown);
    if (member !== leadership.leader) return;
    this.#endedTerms.set(member, leadership.term);
    const successor = this.best();
    if (successor === undefined) leadership.vacate(reason);
    else this.#appoint(successor, reason);
  }

  /** Stops waiting for an old leader that has stepped down, if it falls silent or its work takes too long to stop. */
  expire(): void {
    if (this.#stepDown?.isConfirmed !== true) return;
    const { member, deadline } = this.#stepDown;
    const now = this.#deps.monotonic.now();
    if (now > deadline || !isResponsive(member, now)) this.#finishStepDown(this.#stepDown);
  }

  /** Ranks an active node first, and makes it the leader once the current one has stopped. */
  switchTo(member: Member): void {
    const { roster, leadership, save } = this.#deps;
    const { leader } = leadership;
    roster.chosen = member;
    if (this.#stepDown !== null) this.#stepDown = { ...this.#stepDown, reason: 'switchover' };
    else if (leader === null && !this.#awaitsForgottenLeader()) this.#appoint(member, 'switchover');
    else if (leader !== null && leader !== member) this.#beginStepDown(leader, 'switchover');
    save();
    this.expire();
  }

  #demoteUnfitLeader(): void {
    const { roster, leadership, monotonic, save } = this.#deps;
    const { leader, term } = leadership;
    const now = monotonic.now();
    if (roster.chosen !== null && roster.lacksEngine(roster.chosen, now)) {
      roster.chosen = null;
      save();
    }
    if (leader === null) return;
    if (leader.heartbeat.resignedTerm === term) {
      if (roster.chosen === leader) roster.chosen = null;
      this.#beginStepDown(leader, 'leader-resigned');
    } else if (roster.lacksEngine(leader, now)) {
      this.#beginStepDown(leader, 'engine-unavailable');
    }
  }

  #awaitsForgottenLeader(): boolean {
    return this.#deps.monotonic.now() < this.#forgottenUntil;
  }

  #elect(sender: Member, isReport: boolean): void {
    if (this.#awaitsForgottenLeader()) {
      // The former leader keeps its role, so that a better node replaces it in an orderly way.
      if (sender.heartbeat.leadingTerm !== null) this.#appoint(sender, 'election');
      return;
    }
    const { leader, term, highestTerm, splitBrain } = this.#deps.leadership;
    const isVacant = leader === null && highestTerm > 0;
    const winner = isReport || isVacant ? this.best() : leader;
    if (!winner) return;
    if (winner === leader) {
      // The leader's term must exceed every other claim, including claims from before the forge lost its data
      // directory.
      const claim = sender.heartbeat.leadingTerm;
      const isOutbid = claim !== null && (sender === leader ? claim > term : claim >= term);
      if (isOutbid) this.#appoint(winner, 'reconciled');
      return;
    }
    const reason = splitBrain === null ? 'election' : 'reconciled';
    if (leader === null) this.#appoint(winner, reason);
    else this.#beginStepDown(leader, reason);
  }

  #beginStepDown(leader: Member, reason: Reason): void {
    this.#awaitStepDown(leader, reason);
    this.#deps.leadership.vacate(reason);
  }

  #awaitStepDown(member: Member, reason: Reason): void {
    this.#stepDown = {
      member,
      reason,
      deadline: this.#deps.monotonic.now() + STEP_DOWN_TIMEOUT_MS,
      isConfirmed: false,
    };
  }

  #finishStepDown({ member, reason }: StepDown): void {
    this.#stepDown = null;
    this.#endedTerms.set(member, this.#deps.leadership.term);
    this.#deps.leadership.claimants.delete(member);
    const successor = this.best();
    if (successor === undefined) this.#deps.save();
    else this.#appoint(successor, reason, member);
  }

  #appoint(member: Member, reason: Reason, previous?: Member): void {
    const { leadership } = this.#deps;
    this.#forgottenUntil = -Infinity;
    leadership.appoint(member, leadership.highestTerm + 1, reason, previous);
  }

  /** Raises a split brain if a node other than the leader claims to lead. */
  #checkClaim(member: Member): void {
    const { leadership } = this.#deps;
    const { leader } = leadership;
    const { leadingTerm, hasDeadline = false } = member.heartbeat;
    if (leadingTerm === null || leader === null || member === leader) return;
    // An agent with a deadline had stopped when the forge ended its term, so the network has delayed this heartbeat.
    if (hasDeadline && leadingTerm <= (this.#endedTerms.get(member) ?? -1)) leadership.claimants.delete(member);
    else leadership.raiseSplitBrain('concurrent-claims', [idOf(member), idOf(leader)]);
  }

  /** Raises a split brain if the history shows another leader during the time that a node led on its own. */
  #checkOfflineLeadership(member: Member, { startedMsAgo, endedMsAgo }: OfflineLeadership): void {
    const { leadership, clock, monotonic, history } = this.#deps;
    // An agent repeats its report if the answer was lost.
    if (monotonic.now() - startedMsAgo < member.offlineReportedAt) return;
    member.offlineReportedAt = monotonic.now();
    for (const { at, leader } of history()) {
      const msAgo = clock.now() - Date.parse(at);
      const isOverlap = msAgo >= endedMsAgo && leader !== null && leader !== idOf(member);
      if (isOverlap) return leadership.raiseSplitBrain('led-during-partition', [idOf(member), leader]);
      if (msAgo >= startedMsAgo) return;
    }
  }
}
