import { codes, HyperSyncError, type Clock } from '@hypersync/base';
import type { Log } from '../protocol/log.ts';
import type {
  AgentIdentity,
  ElectionMethod,
  Heartbeat,
  HistoryEntry,
  OfflineLeadership,
  SplitBrain,
} from '../protocol/messages.ts';
import { Roster, staleAt, type Member } from './roster.ts';
import type { EnvironmentRecord, HistoryEvent } from './store.ts';

/** A process that has missed this many contacts is presumed gone, and a replaced leader should have stepped down. */
const MISSED_CONTACTS = 3;

export interface EnvironmentDeps {
  readonly clock: Clock;
  /** Measures silence, so that a step of the wall clock makes no node stale. */
  readonly monotonic: Clock;
  readonly log: Log;
  readonly append: (event: HistoryEvent, record: EnvironmentRecord) => void;
  /** Reads the history of an environment as far as needed, newest first. */
  readonly history: (environment: string) => IteratorObject<HistoryEntry>;
}

type Reason = HistoryEntry['reason'];

const idOf = (member: Member): string => member.heartbeat.nodeId;

/** One election: its nodes, its leader and term, and any split brain. Call `expire()` before using it. */
export class Environment {
  readonly name: string;
  readonly roster = new Roster();
  readonly #deps: EnvironmentDeps;
  /** The active nodes whose last heartbeat said that they lead. */
  readonly #claimants = new Set<Member>();
  #method: ElectionMethod;
  #leader: Member | null = null;
  #term: number;
  /** The highest term that was ever issued or claimed. */
  #highestTerm: number;
  #since: string | null;
  #splitBrain: SplitBrain | null;

  /** Restored nodes count as heard just now, so that a restart of the forge causes no failover. */
  constructor(record: EnvironmentRecord, deps: EnvironmentDeps) {
    this.name = record.environment;
    this.#deps = deps;
    this.#method = record.method;
    this.#term = record.term;
    this.#highestTerm = record.highestTerm;
    this.#since = record.since;
    this.#splitBrain = record.splitBrain;
    for (const heartbeat of record.nodes) this.#record(heartbeat);
    if (record.leader !== null) this.#leader = this.roster.get(record.leader) ?? null;
  }

  static create({ environment, method }: Heartbeat, deps: EnvironmentDeps): Environment {
    const empty = { leader: null, term: 0, highestTerm: 0, since: null, splitBrain: null, nodes: [] };
    return new Environment({ environment, method, ...empty }, deps);
  }

  get method(): ElectionMethod {
    return this.#method;
  }

  get leader(): Member | null {
    return this.#leader;
  }

  get term(): number {
    return this.#term;
  }

  get since(): string | null {
    return this.#since;
  }

  get splitBrain(): SplitBrain | null {
    return this.#splitBrain;
  }

  /** Marks silent nodes as stale, and replaces the leader if it is one of them. */
  expire(): void {
    const expired = this.roster.expire(this.#deps.monotonic.now());
    for (const member of expired) {
      this.#deps.log('warn', 'A node is stale.', { environment: this.name, node: idOf(member) });
      this.#claimants.delete(member);
    }
    if (this.#leader?.isStale === true) this.#replaceLeader('leader-stale');
    if (expired.length > 0) this.#healIfAgreed();
  }

  /**
   * Takes in a heartbeat. With `isReport`, a highest-epoch environment also holds an election.
   * @throws HS-2505 or HS-2510, before anything has changed.
   */
  hear({ ledOffline, ...heartbeat }: Heartbeat, isReport: boolean): void {
    const replaced = this.#admit(heartbeat);
    if (replaced !== null) this.#remove(replaced);
    this.#method = heartbeat.method;
    const member = this.#record(heartbeat);
    if (replaced !== null && replaced === this.#leader) this.#replaceLeader('leader-restarted');
    if (this.#method === 'consensus-lease') this.#followLease(member);
    else this.#arbitrate(member, ledOffline, isReport);
    this.#healIfAgreed();
  }

  /** Notes a signed poll. It keeps the node ID taken, but only heartbeats keep a node active. */
  touch(identity: Partial<AgentIdentity>): void {
    const member = this.find(identity);
    if (member !== null) member.contactAt = this.#deps.monotonic.now();
  }

  /** Removes an agent. A process that does not hold the node ID changes nothing. */
  leave(identity: AgentIdentity): void {
    const member = this.find(identity);
    if (member === null) return;
    this.#remove(member);
    if (member === this.#leader) this.#replaceLeader('leader-left');
    this.#healIfAgreed();
  }

  find({ nodeId, instanceId }: Partial<AgentIdentity>): Member | null {
    const member = nodeId === undefined ? undefined : this.roster.get(nodeId);
    return member !== undefined && member.heartbeat.instanceId === instanceId ? member : null;
  }

  /** Checks that the sender may take part. Returns the earlier process with its node ID, if there is one. */
  #admit({ nodeId, instanceId, method }: Heartbeat): Member | null {
    const known = this.roster.get(nodeId);
    const replaced = known !== undefined && known.heartbeat.instanceId !== instanceId ? known : null;
    if (replaced !== null) {
      const silentAt = replaced.contactAt + MISSED_CONTACTS * replaced.heartbeat.contactIntervalMs;
      const retryAfterMs = Math.ceil(Math.min(silentAt, staleAt(replaced)) - this.#deps.monotonic.now());
      if (retryAfterMs > 0) {
        const message = `Another process already runs as node "${nodeId}" in environment "${this.name}".`;
        throw new HyperSyncError(codes.duplicateNodeId, message, { details: { retryAfterMs } });
      }
    }
    if (method !== this.#method && this.roster.active.some((member) => member !== replaced)) {
      const message = `Node "${nodeId}" uses ${method}, but environment "${this.name}" uses ${this.#method}.`;
      throw new HyperSyncError(codes.electionMethodConflict, message);
    }
    return replaced;
  }

  #record(heartbeat: Heartbeat): Member {
    const member = this.roster.record(heartbeat, this.#deps.monotonic.now());
    if (heartbeat.leadingTerm === null) this.#claimants.delete(member);
    else this.#claimants.add(member);
    return member;
  }

  #remove(member: Member): void {
    this.roster.remove(member);
    this.#claimants.delete(member);
  }

  /** With `consensus-lease` the cluster has decided, and the claim with the highest fencing token is the latest. */
  #followLease(member: Member): void {
    const claim = member.heartbeat.leadingTerm;
    if (claim === null) {
      if (member === this.#leader) this.#replaceLeader('leader-resigned');
    } else if (this.#leader === null || claim > this.#term) {
      // The earlier holder has lost the lease, even if it cannot say so.
      if (this.#leader !== null && this.#leader !== member) this.#claimants.delete(this.#leader);
      this.#appoint(member, claim, 'lease');
    } else if (member !== this.#leader) {
      // One outdated claim may have been delayed on its way. Only a claim that persists is a split brain.
      const now = this.#deps.monotonic.now();
      if (member.handoverUntil === -Infinity) member.handoverUntil = now + member.heartbeat.contactIntervalMs;
      if (now > member.handoverUntil) this.#detect('concurrent-claims', [idOf(member), idOf(this.#leader)]);
    }
    if (claim === null || member === this.#leader) member.handoverUntil = -Infinity;
  }

  /** With `highest-epoch` the forge decides, because it hears every node that any agent can know of. */
  #arbitrate(member: Member, ledOffline: OfflineLeadership | undefined, isReport: boolean): void {
    const claim = member.heartbeat.leadingTerm;
    const leader = this.#leader;
    const isRival = claim !== null && leader !== null && member !== leader;
    if (ledOffline !== undefined) this.#checkOfflineLeadership(member, ledOffline);
    if (isRival && this.#deps.monotonic.now() > member.handoverUntil) {
      this.#detect('concurrent-claims', [idOf(member), idOf(leader)]);
    }
    // The leader's term must fence every other claim, including those from before the loss of a data directory.
    const isOutbid = claim !== null && (isRival ? claim >= this.#term : claim > this.#term);
    this.#highestTerm = Math.max(this.#highestTerm, claim ?? 0);
    const isVacant = leader === null && this.#highestTerm > 0;
    const winner = isReport || isVacant ? this.roster.active[0]! : leader;
    if (winner === null || (winner === leader && !isOutbid)) return;
    if (leader !== null && leader !== winner) {
      leader.handoverUntil = this.#deps.monotonic.now() + MISSED_CONTACTS * leader.heartbeat.contactIntervalMs;
    }
    this.#appoint(winner, this.#highestTerm + 1, winner === leader || this.#splitBrain ? 'reconciled' : 'election');
  }

  /** Raises a split brain if the history shows another leader during the time that a node led on its own. */
  #checkOfflineLeadership(member: Member, { startedMsAgo, endedMsAgo }: OfflineLeadership): void {
    const { clock, monotonic, history } = this.#deps;
    // An agent repeats its report if the answer was lost.
    if (monotonic.now() - startedMsAgo < member.offlineReportedAt) return;
    member.offlineReportedAt = monotonic.now();
    for (const { at, leader } of history(this.name)) {
      const msAgo = clock.now() - Date.parse(at);
      const isOverlap = msAgo >= endedMsAgo && leader !== null && leader !== idOf(member);
      if (isOverlap) return this.#detect('led-during-partition', [idOf(member), leader]);
      if (msAgo >= startedMsAgo) return;
    }
  }

  #replaceLeader(reason: Reason): void {
    const successor = this.#method === 'highest-epoch' ? this.roster.active[0] : undefined;
    if (successor !== undefined) return this.#appoint(successor, this.#highestTerm + 1, reason);
    const previous = this.#leader;
    this.#leader = null;
    this.#since = null;
    this.#append('leader-lost', reason, previous);
  }

  #appoint(member: Member, term: number, reason: Reason): void {
    const previous = this.#leader;
    this.#leader = member;
    this.#term = term;
    this.#highestTerm = Math.max(this.#highestTerm, term);
    this.#since = this.#timestamp();
    member.handoverUntil = -Infinity;
    this.#append('leader-elected', reason, previous);
  }

  /** Opens a split brain, or adds nodes to the open one. */
  #detect(reason: Reason, involved: readonly string[]): void {
    const open = this.#splitBrain;
    const nodes = [...new Set([...(open?.nodes ?? []), ...involved])].sort();
    this.#splitBrain = { since: open?.since ?? this.#timestamp(), nodes };
    if (open === null) this.#append('split-brain-detected', reason, null, nodes);
  }

  /** Closes the split brain once no active node but the leader claims to lead. */
  #healIfAgreed(): void {
    if (this.#splitBrain === null) return;
    for (const member of this.#claimants) if (member !== this.#leader) return;
    const { nodes } = this.#splitBrain;
    this.#splitBrain = null;
    this.#append('split-brain-healed', 'reconciled', null, nodes);
  }

  #append(kind: HistoryEntry['kind'], reason: Reason, previous: Member | null, nodes: readonly string[] = []): void {
    const state = { environment: this.name, leader: this.#leader && idOf(this.#leader), term: this.#term };
    const kept = new Set(this.#splitBrain === null ? [] : this.#claimants);
    if (this.#leader !== null) kept.add(this.#leader);
    this.#deps.append(
      { at: this.#timestamp(), kind, reason, ...state, previous: previous && idOf(previous), nodes },
      {
        ...state,
        method: this.#method,
        highestTerm: this.#highestTerm,
        since: this.#since,
        splitBrain: this.#splitBrain,
        nodes: [...kept].map(({ heartbeat }) => heartbeat),
      },
    );
  }

  #timestamp(): string {
    return new Date(this.#deps.clock.now()).toISOString();
  }
}
