import type { Heartbeat } from '../protocol/messages.ts';
import { compareCandidates } from '../protocol/ranking.ts';
import type { ContainerSummary } from '../protocol/workload.ts';

/** How long a stale node stays listed. */
const FORGET_AFTER_MS = 3_600_000;
/** A process that has missed this many contacts is presumed gone. */
export const MISSED_CONTACTS = 3;
/**
 * The shortest silence that makes an agent unresponsive, however often it polls. A shorter one may be a single slow
 * request.
 */
const MIN_SILENCE_MS = 5000;

/** One agent process as the forge knows it. Times are monotonic. */
export interface Member {
  heartbeat: Heartbeat;
  heartbeatAt: number;
  /** The time of its last signed request of any kind. */
  contactAt: number;
  isStale: boolean;
  /** Whether the heartbeat was read from the database, and the node has sent none since. */
  isRestored: boolean;
  /** The process that had this node ID before. */
  replacedInstanceId?: string;
  /** The containers that it has reported, as far as they are kept, and their full number. */
  containers?: { readonly kept: readonly ContainerSummary[]; readonly total: number };
  /** The time of its last report of offline leadership. */
  offlineReportedAt: number;
}

/** Returns the time after which a node is stale unless it sends another heartbeat. */
export const staleAt = (member: Member): number => member.heartbeatAt + member.heartbeat.staleAfterMs;

export const idOf = (member: Member): string => member.heartbeat.nodeId;

/** Whether a node keeps in contact. A node that has crashed is unresponsive long before it is stale. */
export function isResponsive({ contactAt, heartbeat }: Member, now: number): boolean {
  return now - contactAt <= Math.max(MIN_SILENCE_MS, MISSED_CONTACTS * heartbeat.contactIntervalMs);
}

/**
 * Orders nodes best first. The node that resigned most recently ranks last, so agents that keep resigning take turns.
 */
function compare(a: Heartbeat, b: Heartbeat): number {
  return (a.resignedTerm ?? -1) - (b.resignedTerm ?? -1) || compareCandidates(a, b, a.method);
}

/**
 * The nodes of one environment. A routine heartbeat takes constant time: the ranking is kept sorted, and the nodes are
 * scanned only when the earliest possible expiry has come.
 */
export class Roster {
  /** The node that a switchover chose. It ranks first until it is removed or stale. */
  chosen: Member | null = null;
  /** The active nodes whose engine is available. */
  readonly #withEngine = new Set<Member>();
  readonly #members = new Map<string, Member>();
  #active: Member[] = [];
  #nextExpiry = Infinity;

  get size(): number {
    return this.#members.size;
  }

  /** The active nodes, in their order without regard to engines and switchovers. */
  get active(): readonly Member[] {
    return this.#active;
  }

  get(nodeId: string | null | undefined): Member | null {
    return typeof nodeId === 'string' ? (this.#members.get(nodeId) ?? null) : null;
  }

  /** Whether a node's engine is unavailable while another node could take over with one. */
  lacksEngine({ heartbeat }: Member, now: number): boolean {
    return heartbeat.engine === 'unavailable' && this.#hasEngine(now);
  }

  /** Yields the active nodes, best first. */
  ranked(now: number): Generator<Member, undefined> {
    return this.#rank(this.#active, now);
  }

  /** Returns all nodes, best first. */
  all(now: number): Member[] {
    const sorted = [...this.#members.values()].sort((a, b) => compare(a.heartbeat, b.heartbeat));
    return this.#rank(sorted, now).toArray();
  }

  /** Records a heartbeat. Another process with the same node ID must have been removed first. */
  record(heartbeat: Heartbeat, now: number): Member {
    const known = this.#members.get(heartbeat.nodeId);
    const keepsRank = known !== undefined && !known.isStale && compare(known.heartbeat, heartbeat) === 0;
    const fresh = { heartbeat, heartbeatAt: now, contactAt: now, isStale: false, isRestored: false };
    const member = Object.assign(known ?? { offlineReportedAt: -Infinity }, fresh);
    if (!keepsRank) {
      if (known !== undefined) this.#active = this.#active.filter((other) => other !== known);
      this.#members.set(heartbeat.nodeId, member);
      const index = this.#active.findLastIndex((other) => compare(other.heartbeat, heartbeat) < 0) + 1;
      this.#active.splice(index, 0, member);
    }
    if (heartbeat.engine === 'available') this.#withEngine.add(member);
    else this.#withEngine.delete(member);
    this.#nextExpiry = Math.min(this.#nextExpiry, staleAt(member));
    return member;
  }

  remove(member: Member): void {
    this.#members.delete(member.heartbeat.nodeId);
    this.#active = this.#active.filter((other) => other !== member);
    this.#onInactive(member);
  }

  /** Marks the silent nodes as stale and returns them. */
  expire(now: number): Member[] {
    if (now <= this.#nextExpiry) return [];
    const expired = this.#active.filter((member) => now > staleAt(member));
    for (const member of expired) {
      member.isStale = true;
      this.#onInactive(member);
    }
    this.#active = this.#active.filter((member) => !member.isStale);
    this.#nextExpiry = Infinity;
    for (const [nodeId, member] of this.#members) {
      const expiry = staleAt(member) + (member.isStale ? FORGET_AFTER_MS : 0);
      if (now > expiry) this.#members.delete(nodeId);
      else this.#nextExpiry = Math.min(this.#nextExpiry, expiry);
    }
    return expired;
  }

  #onInactive(member: Member): void {
    this.#withEngine.delete(member);
    if (this.chosen === member) this.chosen = null;
  }

  #hasEngine(now: number): boolean {
    return this.#withEngine.values().some((member) => isResponsive(member, now));
  }

  /** Moves the chosen node to the front, and those that lack an engine to the end. */
  *#rank(sorted: readonly Member[], now: number): Generator<Member, undefined> {
    const hasEngine = this.#hasEngine(now);
    const last: Member[] = [];
    if (this.chosen !== null) yield this.chosen;
    for (const member of sorted) {
      if (member === this.chosen) continue;
      if (hasEngine && member.heartbeat.engine === 'unavailable') last.push(member);
      else yield member;
    }
    yield* last;
  }
}
