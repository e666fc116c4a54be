import { isDeepStrictEqual } from 'node:util';
import { codes, HyperSyncError } from '@hypersync/base';
import type { Log } from '../protocol/log.ts';
import type { AgentIdentity, ElectionMethod, Heartbeat, HistoryEntry } from '../protocol/messages.ts';
import { Arbiter } from './arbiter.ts';
import { Leadership, type Reason } from './leadership.ts';
import { LeaseFollower } from './lease-follower.ts';
import { idOf, isResponsive, MISSED_CONTACTS, Roster, type Member, type RosterDeps } from './roster.ts';
import type { EnvironmentRecord, HistoryEvent } from './store.ts';

/** The clocks, the log and the storage that an environment uses. */
export interface EnvironmentDeps extends RosterDeps {
  readonly log: Log;
  readonly append: (event: HistoryEvent, record: EnvironmentRecord) => void;
  /** Stores a change that is not an event of the history. */
  readonly save: (record: EnvironmentRecord) => void;
  /** Reads the history of an environment as far as needed, newest first. */
  readonly history: (environment: string) => IteratorObject<HistoryEntry>;
}

/**
 * The election of one environment at the forge. It admits nodes and applies the rules of their method. Call `expire()`
 * before each use.
 */
export class Environment {
  readonly name: string;
  readonly roster: Roster;
  readonly leadership: Leadership;
  readonly #deps: EnvironmentDeps;
  readonly #arbiter: Arbiter;
  readonly #leaseFollower: LeaseFollower;
  #method: ElectionMethod;

  constructor(record: EnvironmentRecord, deps: EnvironmentDeps) {
    const { clock, monotonic } = deps;
    const roster = restoreRoster(record, deps);
    this.roster = roster;
    this.name = record.environment;
    this.#deps = deps;
    this.#method = record.method;
    this.leadership = new Leadership(record, roster, clock, (event) => deps.append(event, this.#toRecord()));
    this.#leaseFollower = new LeaseFollower(this.leadership, monotonic);
    this.#arbiter = new Arbiter(record, {
      roster,
      leadership: this.leadership,
      clock,
      monotonic,
      history: () => deps.history(this.name),
      save: () => deps.save(this.#toRecord()),
    });
  }

  static create({ environment, method }: Heartbeat, deps: EnvironmentDeps): Environment {
    const empty = { leader: null, term: 0, highestTerm: 0, since: null, splitBrain: null, nodes: [] };
    const record = { environment, method, ...empty };
    deps.save(record);
    return new Environment(record, deps);
  }

  get method(): ElectionMethod {
    return this.#method;
  }

  /** Marks silent nodes as stale, and replaces the leader if it is one of them. */
  expire(): void {
    const expired = this.roster.expire(this.#deps.monotonic.now());
    for (const member of expired) {
      this.#deps.log('warn', 'A node is stale.', { environment: this.name, node: idOf(member) });
    }
    this.#onGone(expired, 'leader-stale');
    this.#arbiter.expire();
    this.leadership.healIfAgreed();
  }

  /**
   * Takes in a heartbeat. With `isReport`, a highest-epoch environment also holds an election.
   * @throws HS-2505 or HS-2510, before anything has changed.
   */
  recordHeartbeat({ ledOffline, ...heartbeat }: Heartbeat, { isReport }: { readonly isReport: boolean }): Member {
    const known = this.roster.get(heartbeat.nodeId);
    const isStored = known !== null && (known === this.leadership.leader || known === this.roster.chosen);
    const mustSave = isStored && !isDeepStrictEqual(known.heartbeat, heartbeat);
    const replaced = known?.heartbeat.instanceId === heartbeat.instanceId ? null : known;
    if (replaced !== null) this.#checkReplaceable(replaced, heartbeat);
    if (heartbeat.method !== this.#method) this.#changeMethod(heartbeat, replaced);
    if (replaced !== null) this.roster.remove(replaced);
    const member = this.roster.record(heartbeat, this.#deps.monotonic.now());
    if ((heartbeat.knownTerm ?? 0) > this.leadership.highestTerm) this.#arbiter.onForgottenTerm(member);
    this.leadership.recordClaim(member);
    if (replaced !== null) {
      member.replacedInstanceId = replaced.heartbeat.instanceId;
      this.#onGone([replaced], 'leader-restarted');
    }
    if (this.#method === 'consensus-lease') this.#leaseFollower.onHeartbeat(member);
    else this.#arbiter.onHeartbeat(member, ledOffline, isReport);
    this.leadership.healIfAgreed();
    // The heartbeat is saved because an outdated rank or engine state would cause a failover after a restart of the
    // forge.
    if (mustSave) this.#deps.save(this.#toRecord());
    return member;
  }

  /** Sets a term aside for an agent that may elect itself. */
  reserveTerm(): number {
    const term = this.leadership.reserveTerm();
    this.#deps.save(this.#toRecord());
    return term;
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
    this.roster.remove(member);
    this.#onGone([member], 'leader-left');
    this.leadership.healIfAgreed();
  }

  /** @throws HS-2523 if the node cannot take over. */
  switchover(nodeId: string): void {
    if (this.#method === 'consensus-lease') {
      const message = `Environment "${this.name}" uses consensus-lease, so its cluster decides who leads.`;
      const hint = "Give the command the agents' cluster, with --node-config or the cluster settings.";
      throw new HyperSyncError(codes.switchoverRefused, message, { hint });
    }
    const refusal = (why: string): HyperSyncError =>
      new HyperSyncError(codes.switchoverRefused, `Agent "${nodeId}" cannot lead environment "${this.name}": ${why}.`);
    const member = this.roster.get(nodeId);
    const now = this.#deps.monotonic.now();
    if (member === null) throw refusal('the forge does not know it');
    if (member.health === 'stale') throw refusal('it is stale');
    if (member.health === 'unheard') throw refusal('the forge has not heard from it since the forge started');
    if (!isResponsive(member, now)) throw refusal('it has stopped polling the forge');
    if (this.roster.lacksEngine(member, now)) throw refusal('its engine is unavailable, and another agent has one');
    this.#arbiter.switchTo(member);
  }

  /** Whether a node may write under a term. A leader that is stepping down may, until it has a successor. */
  holdsTerm(nodeId: string, term: number): boolean {
    const holder = this.leadership.leader ?? this.#arbiter.stepDown?.member;
    return holder?.heartbeat.nodeId === nodeId && term === this.leadership.term;
  }

  find({ nodeId, instanceId }: Partial<AgentIdentity>): Member | null {
    const member = this.roster.get(nodeId);
    return member?.heartbeat.instanceId === instanceId ? member : null;
  }

  /** @throws HS-2505 if the earlier process with the sender's node ID may still be running. */
  #checkReplaceable(known: Member, heartbeat: Heartbeat): void {
    const hasCluster = this.#method === 'consensus-lease' && heartbeat.method === this.#method;
    if (hasCluster && this.#leaseFollower.supersedes(heartbeat, known)) return;
    const silentAt = known.contactAt + MISSED_CONTACTS * known.heartbeat.contactIntervalMs;
    const now = this.#deps.monotonic.now();
    const isSilent = now >= silentAt;
    // A silent leader may only be cut off, and then acts until it is almost stale.
    const mayLead = this.#method === 'highest-epoch' && this.holdsTerm(idOf(known), this.leadership.term);
    const retryAfterMs = Math.ceil(Math.min(isSilent && mayLead ? Infinity : silentAt, known.staleAt) - now);
    if (retryAfterMs <= 0) return;
    const message = `Another process already runs as node "${heartbeat.nodeId}" in environment "${this.name}".`;
    throw new HyperSyncError(codes.duplicateNodeId, message, { details: { retryAfterMs, isSilent } });
  }

  /**
   * Changes the election method, and removes the nodes that use the old method. A cluster elects a leader regardless of
   * the forge, so a change to `consensus-lease` does not wait until crashed nodes are stale.
   * @throws HS-2510 if a node with the old method may still be running.
   */
  #changeMethod({ nodeId, method }: Heartbeat, replaced: Member | null): void {
    const now = this.#deps.monotonic.now();
    const earlier = [...this.roster.active];
    const mayRun = (member: Member): boolean => method === 'highest-epoch' || isResponsive(member, now);
    if (earlier.some((member) => member !== replaced && mayRun(member))) {
      const message = `Node "${nodeId}" uses ${method}, but environment "${this.name}" uses ${this.#method}.`;
      throw new HyperSyncError(codes.electionMethodConflict, message);
    }
    for (const member of earlier) this.roster.remove(member);
    this.#onGone(earlier, this.leadership.leader === replaced ? 'leader-restarted' : 'leader-stale');
    this.#method = method;
    this.#deps.save(this.#toRecord());
  }

  /** Ends the claims and leaderships of nodes that are no longer active. */
  #onGone(members: readonly Member[], reason: Reason): void {
    const rules = this.#method === 'consensus-lease' ? this.#leaseFollower : this.#arbiter;
    for (const member of members) this.leadership.claimants.delete(member);
    for (const member of members) rules.onGone(member, reason);
    // The stored record must not name a successor that has gone.
    if (members.length > 0 && this.#arbiter.stepDown !== null) this.#deps.save(this.#toRecord());
  }

  #toRecord(): EnvironmentRecord {
    const { leader, term, highestTerm, since, splitBrain, claimants } = this.leadership;
    const { chosen } = this.roster;
    const { stepDown } = this.#arbiter;
    const successor = stepDown && this.#arbiter.best();
    const kept = new Set([leader, chosen, stepDown?.member, successor, ...(splitBrain === null ? [] : claimants)]);
    return {
      environment: this.name,
      method: this.#method,
      leader: leader && idOf(leader),
      term,
      highestTerm,
      since,
      splitBrain,
      nodes: [...kept].flatMap((member) => member?.heartbeat ?? []),
      ...(chosen && { chosen: idOf(chosen) }),
      ...(stepDown && { stepDown: { nodeId: idOf(stepDown.member), reason: stepDown.reason } }),
    };
  }
}

/**
 * Restores the nodes of an environment. Those that the record names keep their place in the election, so that a restart
 * of the forge causes no failover. The others stand again once they are heard.
 */
function restoreRoster(record: EnvironmentRecord, deps: EnvironmentDeps): Roster {
  const roster = new Roster(deps);
  const stored = new Map(deps.agents.list(record.environment).map((agent) => [agent.heartbeat.nodeId, agent]));
  for (const heartbeat of record.nodes) {
    const agent = stored.get(heartbeat.nodeId);
    stored.delete(heartbeat.nodeId);
    // A database of release 0.5.0 or earlier has no times of contact, so the time of an event stands in.
    const activeAt = record.since ?? deps.history(record.environment).find(() => true)?.at;
    const known = agent ?? { heartbeatAt: activeAt ? Date.parse(activeAt) : deps.clock.now(), staleSince: null };
    roster.restore({ ...known, heartbeat }, true);
  }
  for (const agent of stored.values()) roster.restore(agent, false);
  roster.chosen = roster.get(record.chosen);
  return roster;
}
