import type { Clock } from '@hypersync/base';
import type { Heartbeat } from '../protocol/messages.ts';
import type { Leadership, Reason } from './leadership.ts';
import { idOf, isResponsive, type Member } from './roster.ts';

/** How many ended leaderships are remembered in order to recognize their delayed heartbeats. */
const ENDED_LEADERSHIPS = 16;

const leadershipId = ({ heartbeat }: Member, term: number): string =>
  `${heartbeat.nodeId}/${heartbeat.instanceId}/${term}`;

/**
 * Records who leads a `consensus-lease` environment. The cluster has decided, so a higher fencing token wins at once. A
 * claim with a lower token is either a delayed message or comes from another cluster, as after a restore. The two are
 * told apart by waiting: only a claim from another cluster is repeated.
 */
export class LeaseFollower {
  readonly #leadership: Leadership;
  readonly #monotonic: Clock;
  /** The claims that have not been accepted, and when each was first heard. */
  readonly #disputed = new WeakMap<Member, { readonly claim: number; readonly since: number }>();
  #ended: readonly string[] = [];

  constructor(leadership: Leadership, monotonic: Clock) {
    this.#leadership = leadership;
    this.#monotonic = monotonic;
  }

  /**
   * Whether a process may take the node ID of another one without waiting. The cluster refuses real duplicates, so the
   * forge only protects its leader, and keeps a replaced process from coming back through a delayed heartbeat.
   */
  supersedes({ instanceId, leadingTerm }: Heartbeat, known: Member): boolean {
    const { leader, term } = this.#leadership;
    if (leadingTerm !== null && leadingTerm > term) return true;
    return known !== leader && instanceId !== known.replacedInstanceId;
  }

  onHeartbeat(member: Member): void {
    const { leader, term } = this.#leadership;
    const claim = member.heartbeat.leadingTerm;
    if (claim === null) {
      this.#disputed.delete(member);
      this.onGone(member, 'leader-resigned');
    } else if (claim > term) {
      this.#accept(member, claim);
    } else if (member !== leader || claim < term) {
      this.#judgeLowerClaim(member, claim);
    }
  }

  /** Ends the node's leadership, if it has one. */
  onGone(member: Member, reason: Reason): void {
    if (member !== this.#leadership.leader) return;
    // A stale leader may still hold its lease.
    if (reason !== 'leader-stale') this.#rememberEnd(member);
    this.#leadership.vacate(reason);
  }

  #judgeLowerClaim(member: Member, claim: number): void {
    const { leader, claimants, splitBrain } = this.#leadership;
    const now = this.#monotonic.now();
    const disputed = this.#disputed.get(member);
    const since = disputed?.claim === claim ? disputed.since : now;
    this.#disputed.set(member, { claim, since });
    const persists = now - since > member.heartbeat.contactIntervalMs;
    const hasEnded = this.#ended.includes(leadershipId(member, claim));
    if (leader === null || leader === member) {
      if (persists || !hasEnded) return this.#accept(member, claim);
    } else if (persists) {
      if (!isResponsive(leader, now)) return this.#accept(member, claim);
      // A leader that has not been heard since the other claim began may have crashed before it.
      if (hasEnded || leader.contactAt > since) {
        return this.#leadership.raiseSplitBrain('concurrent-claims', [idOf(member), idOf(leader)]);
      }
    }
    if (member !== leader && splitBrain === null) claimants.delete(member);
  }

  #accept(member: Member, claim: number): void {
    const { leader, claimants } = this.#leadership;
    if (leader !== null) this.#rememberEnd(leader);
    // The earlier holder has lost the lease, even if it cannot say so.
    if (leader !== null && leader !== member) claimants.delete(leader);
    this.#disputed.delete(member);
    this.#leadership.appoint(member, claim, 'lease');
  }

  #rememberEnd(leader: Member): void {
    this.#ended = [...this.#ended, leadershipId(leader, this.#leadership.term)].slice(-ENDED_LEADERSHIPS);
  }
}
