import type { Heartbeat } from '../protocol/messages.ts';
import { compareCandidates } from '../protocol/ranking.ts';

/** How long a stale node stays listed. */
const FORGET_AFTER_MS = 3_600_000;

/** One agent process as the forge knows it. Times are monotonic. */
export interface Member {
  heartbeat: Heartbeat;
  heartbeatAt: number;
  /** The time of its last signed request of any kind. */
  contactAt: number;
  isStale: boolean;
  /** Until this time the node may still claim a leadership that the forge has ended in an orderly way. */
  handoverUntil: number;
  /** The time of its last report of offline leadership. */
  offlineReportedAt: number;
}

export const staleAt = (member: Member): number => member.heartbeatAt + member.heartbeat.staleAfterMs;

const compare = (a: Heartbeat, b: Heartbeat): number => compareCandidates(a, b, a.method);

/**
 * The nodes of one environment. A routine heartbeat takes constant time: the ranking is kept sorted, and the nodes are
 * scanned only when the earliest possible expiry has come.
 */
export class Roster {
  readonly #members = new Map<string, Member>();
  #active: Member[] = [];
  #nextExpiry = Infinity;

  get size(): number {
    return this.#members.size;
  }

  /** The active nodes, best first. */
  get active(): readonly Member[] {
    return this.#active;
  }

  get(nodeId: string): Member | undefined {
    return this.#members.get(nodeId);
  }

  /** Returns all nodes, best first. */
  all(): Member[] {
    return [...this.#members.values()].sort((a, b) => compare(a.heartbeat, b.heartbeat));
  }

  /** Records a heartbeat. Another process with the same node ID must have been removed first. */
  record(heartbeat: Heartbeat, now: number): Member {
    const known = this.#members.get(heartbeat.nodeId);
    const keepsRank = known !== undefined && !known.isStale && compare(known.heartbeat, heartbeat) === 0;
    const fresh = { heartbeat, heartbeatAt: now, contactAt: now, isStale: false };
    const member = Object.assign(known ?? { handoverUntil: -Infinity, offlineReportedAt: -Infinity }, fresh);
    if (!keepsRank) {
      if (known !== undefined) this.remove(known);
      this.#members.set(heartbeat.nodeId, member);
      const place = this.#active.findLastIndex((other) => compare(other.heartbeat, heartbeat) < 0) + 1;
      this.#active.splice(place, 0, member);
    }
    this.#nextExpiry = Math.min(this.#nextExpiry, staleAt(member));
    return member;
  }

  remove(member: Member): void {
    this.#members.delete(member.heartbeat.nodeId);
    this.#active = this.#active.filter((other) => other !== member);
  }

  /** Marks the silent nodes as stale and returns them. */
  expire(now: number): Member[] {
    if (now <= this.#nextExpiry) return [];
    const expired = this.#active.filter((member) => now > staleAt(member));
    for (const member of expired) member.isStale = true;
    this.#active = this.#active.filter((member) => !member.isStale);
    this.#nextExpiry = Infinity;
    for (const [nodeId, member] of this.#members) {
      const expiry = staleAt(member) + (member.isStale ? FORGET_AFTER_MS : 0);
      if (now > expiry) this.#members.delete(nodeId);
      else this.#nextExpiry = Math.min(this.#nextExpiry, expiry);
    }
    return expired;
  }
}
