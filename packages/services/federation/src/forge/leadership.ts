import type { Clock } from '@hypersync/base';
import type { HistoryEntry, SplitBrain } from '../protocol/messages.ts';
import { idOf, type Member, type Roster } from './roster.ts';
import type { EnvironmentRecord, HistoryEvent } from './store.ts';

/** Why the leader changed, as the history names it. */
export type Reason = HistoryEntry['reason'];

/** The leader of one environment, its term and any split brain. Every change becomes an event of the history. */
export class Leadership {
  /** The active nodes that say that they lead, except those whose claim is known to be outdated. */
  readonly claimants = new Set<Member>();
  readonly #environment: string;
  readonly #clock: Clock;
  readonly #onEvent: (event: HistoryEvent) => void;
  #leader: Member | null;
  #term: number;
  #highestTerm: number;
  #since: string | null;
  #splitBrain: SplitBrain | null;

  /** @param roster Already has the nodes of the record. */
  constructor(record: EnvironmentRecord, roster: Roster, clock: Clock, onEvent: (event: HistoryEvent) => void) {
    this.#environment = record.environment;
    this.#clock = clock;
    this.#onEvent = onEvent;
    this.#leader = roster.get(record.leader);
    this.#term = record.term;
    this.#highestTerm = record.highestTerm;
    this.#since = record.since;
    this.#splitBrain = record.splitBrain;
    for (const member of roster.active) this.recordClaim(member);
  }

  get leader(): Member | null {
    return this.#leader;
  }

  /** The term of the current or last leader. */
  get term(): number {
    return this.#term;
  }

  /** The highest term that was ever issued, reserved or claimed. */
  get highestTerm(): number {
    return this.#highestTerm;
  }

  get since(): string | null {
    return this.#since;
  }

  get splitBrain(): SplitBrain | null {
    return this.#splitBrain;
  }

  /** Notes whether a node's last heartbeat said that it leads. */
  recordClaim(member: Member): void {
    const claim = member.heartbeat.leadingTerm;
    if (claim === null) this.claimants.delete(member);
    else this.claimants.add(member);
    this.#highestTerm = Math.max(this.#highestTerm, claim ?? 0, member.heartbeat.knownTerm ?? 0);
  }

  /** Returns a term that no appointment will use. */
  reserveTerm(): number {
    return ++this.#highestTerm;
  }

  appoint(member: Member, term: number, reason: Reason, previous: Member | null = this.#leader): void {
    this.#leader = member;
    this.#term = term;
    this.#highestTerm = Math.max(this.#highestTerm, term);
    this.#since = this.#timestamp();
    this.#emit('leader-elected', reason, previous);
  }

  /** Leaves the environment without a leader. */
  vacate(reason: Reason): void {
    const previous = this.#leader;
    this.#leader = null;
    this.#since = null;
    this.#emit('leader-lost', reason, previous);
  }

  /** Opens a split brain, or adds nodes to the open one. */
  raiseSplitBrain(reason: Reason, involved: readonly string[]): void {
    const open = this.#splitBrain;
    const nodes = [...new Set([...(open?.nodes ?? []), ...involved])].sort();
    this.#splitBrain = { since: open?.since ?? this.#timestamp(), nodes };
    if (open === null) this.#emit('split-brain-detected', reason, null, nodes);
  }

  /** Closes the split brain once no active node but the leader claims to lead. */
  healIfAgreed(): void {
    if (this.#splitBrain === null) return;
    for (const member of this.claimants) if (member !== this.#leader) return;
    const { nodes } = this.#splitBrain;
    this.#splitBrain = null;
    this.#emit('split-brain-healed', 'reconciled', null, nodes);
  }

  #emit(kind: HistoryEntry['kind'], reason: Reason, previous: Member | null, nodes: readonly string[] = []): void {
    const state = { environment: this.#environment, leader: this.#leader && idOf(this.#leader), term: this.#term };
    this.#onEvent({ at: this.#timestamp(), kind, reason, ...state, previous: previous && idOf(previous), nodes });
  }

  #timestamp(): string {
    return new Date(this.#clock.now()).toISOString();
  }
}
