import type { Clock } from '@hypersync/base';
import type { Heartbeat, NodeHealth } from '../protocol/messages.ts';
import { compareCandidates } from '../protocol/ranking.ts';
import type { AgentRecord, AgentTables, Containers } from './agent-tables.ts';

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
  /** The time after which it is stale unless it sends another heartbeat. */
  staleAt: number;
  health: NodeHealth;
  /** The process that had this node ID before. */
  replacedInstanceId?: string;
  containers?: Containers | undefined;
  /** The time of its last report of offline leadership. */
  offlineReportedAt: number;
}

export interface RosterDeps {
  readonly clock: Clock;
  /** Measures silence, so that a step of the wall clock makes no node stale. */
  readonly monotonic: Clock;
  readonly agents: AgentTables;
}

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
 * The nodes of one environment. Every change is stored. A routine heartbeat takes constant time: the ranking is kept
 * sorted, and the nodes are scanned only when the earliest possible expiry has come.
 */
export class Roster {
  /** The node that a switchover chose. It ranks first until it is removed or stale. */
  chosen: Member | null = null;
  /** The active nodes whose engine is available. */
  readonly #withEngine = new Set<Member>();
  readonly #members = new Map<string, Member>();
  #active: Member[] = [];
  #nextExpiry = Infinity;
  readonly #counts: Record<NodeHealth, number> = { active: 0, unheard: 0, stale: 0 };
  readonly #deps: RosterDeps;

  constructor(deps: RosterDeps) {
    this.#deps = deps;
  }

  /** The number of nodes in each state of health. */
  get counts(): Readonly<Record<NodeHealth, number>> {
    return this.#counts;
  }

  get size(): number {
    return this.#members.size;
  }

  /** The nodes that stand for election, in their order without regard to engines and switchovers. */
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

  /**
   * Takes in a node that the forge knew before its restart. Unless it was stale, it gets a full stale threshold,
   * because it could not reach the forge meanwhile.
   *
   * @param stands Whether the node stands for election before it is heard, as the leader must.
   */
  restore({ heartbeat, heartbeatAt: seenAt, staleSince, containers }: AgentRecord, stands: boolean): void {
    const { clock, monotonic } = this.#deps;
    const now = monotonic.now();
    const past = (wallTime: number): number => now - Math.max(0, clock.now() - wallTime);
    const isStale = staleSince !== null && !stands;
    const member: Member = {
      heartbeat,
      heartbeatAt: past(seenAt),
      contactAt: stands ? now : past(seenAt),
      staleAt: isStale ? past(staleSince) : now + heartbeat.staleAfterMs,
      health: isStale ? 'stale' : 'unheard',
      containers,
      offlineReportedAt: -Infinity,
    };
    this.#add(member);
    if (stands) this.#stand(member, false);
  }

  /** Records a heartbeat. Another process with the same node ID must have been removed first. */
  record(heartbeat: Heartbeat, now: number): Member {
    const known = this.#members.get(heartbeat.nodeId);
    const keepsRank = known?.health === 'active' && compare(known.heartbeat, heartbeat) === 0;
    if (known !== undefined) this.#counts[known.health]--;
    // The stored containers may come from a backup, so the agent is asked for them again.
    if (known?.health === 'unheard') known.containers = undefined;
    const times = { heartbeatAt: now, contactAt: now, staleAt: now + heartbeat.staleAfterMs };
    const member = Object.assign(known ?? { offlineReportedAt: -Infinity }, times, {
      heartbeat,
      health: 'active' as const,
    });
    this.#add(member);
    this.#stand(member, keepsRank);
    this.#store(member);
    return member;
  }

  recordContainers(member: Member, containers: Containers): void {
    member.containers = containers;
    this.#deps.agents.putContainers(member.heartbeat, containers);
  }

  remove(member: Member): void {
    this.#forget(member);
    this.#active = this.#active.filter((other) => other !== member);
    this.#onInactive(member);
  }

  /** Marks the silent nodes as stale and returns them. */
  expire(now: number): Member[] {
    if (now <= this.#nextExpiry) return [];
    const expired = [...this.#members.values()].filter(({ health, staleAt }) => health !== 'stale' && now > staleAt);
    for (const member of expired) {
      this.#counts[member.health]--;
      this.#counts.stale++;
      member.health = 'stale';
      this.#onInactive(member);
      this.#store(member);
    }
    this.#active = this.#active.filter(({ health }) => health !== 'stale');
    this.#nextExpiry = Infinity;
    for (const member of this.#members.values()) {
      const expiry = member.staleAt + (member.health === 'stale' ? FORGET_AFTER_MS : 0);
      if (now > expiry) this.#forget(member);
      else this.#nextExpiry = Math.min(this.#nextExpiry, expiry);
    }
    return expired;
  }

  #add(member: Member): void {
    this.#members.set(idOf(member), member);
    this.#counts[member.health]++;
    this.#nextExpiry = Math.min(this.#nextExpiry, member.staleAt);
  }

  #stand(member: Member, keepsRank: boolean): void {
    const { heartbeat } = member;
    if (!keepsRank) {
      const others = this.#active.filter((other) => other !== member);
      const index = others.findLastIndex((other) => compare(other.heartbeat, heartbeat) < 0) + 1;
      this.#active = others.toSpliced(index, 0, member);
    }
    if (heartbeat.engine === 'available') this.#withEngine.add(member);
    else this.#withEngine.delete(member);
  }

  #store({ heartbeat, heartbeatAt, health, staleAt }: Member): void {
    const { clock, monotonic, agents } = this.#deps;
    const offset = clock.now() - monotonic.now();
    const staleSince = health === 'stale' ? staleAt + offset : null;
    agents.put({ heartbeat, heartbeatAt: heartbeatAt + offset, staleSince });
  }

  #forget(member: Member): void {
    this.#members.delete(idOf(member));
    this.#counts[member.health]--;
    this.#deps.agents.delete(member.heartbeat);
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
