import type { Ledger } from './ledger.ts';

/** Minimum number of decisions between savepoints. */
const SPACING = 1024;
/** Two savepoints are enough, because the application's snapshot arrives soon after the decision that it covers. */
const KEPT = 2;

/**
 * In-memory points from which the decided log can be replayed: its start and a few recent positions. Without them,
 * creating a snapshot would replay everything since the previous one, on all members at once, and stall clients.
 * Callers must not modify a savepoint.
 */
export class Savepoints<P extends { readonly ledger: Ledger }> {
  #base: P;
  /** Oldest first. */
  #recent: readonly P[] = [];

  constructor(base: P) {
    this.#base = base;
  }

  /** The start of the log, which is the last stable snapshot. */
  get base(): P {
    return this.#base;
  }

  /**
   * Reports how far the operation log has advanced. Calls `take` to capture the state if a savepoint is due.
   */
  reached({ index }: Ledger, take: () => P): void {
    const last = this.#recent.at(-1) ?? this.#base;
    if (index >= last.ledger.index + SPACING) this.#recent = [...this.#recent, take()].slice(-KEPT);
  }

  /**
   * Returns the newest savepoint strictly before decision `index`. A snapshot ends at the first block that reaches the
   * index, and a savepoint at that index might include later blocks without decisions.
   */
  before(index: number): P {
    return this.#recent.findLast(({ ledger }) => ledger.index < index) ?? this.#base;
  }

  /** Moves the start of the log to a new snapshot and drops the savepoints that it covers. */
  rebase(base: P): void {
    this.#base = base;
    this.#recent = this.#recent.filter(({ ledger }) => ledger.index > base.ledger.index);
  }

  clone(): Savepoints<P> {
    const copy = new Savepoints(this.#base);
    copy.#recent = this.#recent;
    return copy;
  }
}
