import type { NodeId } from '@hypersync/interface';
import type { LogPosition } from '@hypersync/kv-model';
import type { Findings } from './findings.ts';
import { isAtOrBefore } from './unconfirmed-checkpoints.ts';
import type { Objection } from './verdict.ts';

const SEVERITY: Readonly<Record<Objection['kind'], number>> = { disputed: 1, contradicted: 2, differs: 3 };

/** What a node knows against its own state, from an objection until the members agree at a later position. */
export class Doubt {
  readonly #findings: Findings;
  #open: (Objection & { readonly position: LogPosition; readonly problem: string }) | null = null;

  constructor(findings: Findings) {
    this.#findings = findings;
  }

  /** Null if there is no doubt. */
  get kind(): Objection['kind'] | null {
    return this.#open?.kind ?? null;
  }

  /** The sentences that describe the doubt; null if there is none. */
  get problem(): string | null {
    return this.#open?.problem ?? null;
  }

  /** Whether the state is known to be wrong, or can never be confirmed. */
  get isSevere(): boolean {
    return this.#open !== null && this.#open.kind !== 'disputed';
  }

  /** The members with another state, while nothing says which is right. */
  get rivals(): readonly NodeId[] {
    return this.#open === null || this.#open.kind === 'differs' ? [] : this.#open.others;
  }

  /** Records an objection, and raises its alarm. Fewer members may have answered, so a milder one changes nothing. */
  raise(objection: Objection, position: LogPosition, problem: string): void {
    const open = this.#open;
    if (open !== null && SEVERITY[objection.kind] < SEVERITY[open.kind]) return;
    this.#open = { ...objection, position, problem };
    this.#findings.add({ kind: objection.kind === 'differs' ? 'divergence' : 'dispute', file: null, problem });
    if (objection.kind === 'differs') this.#findings.resolve(({ kind }) => kind === 'dispute');
  }

  /** Ends the doubt if it arose at or before a position. Returns whether there was one to end. */
  endAt(position: LogPosition): boolean {
    if (this.#open === null || !isAtOrBefore(this.#open.position, position)) return false;
    this.#open = null;
    this.#findings.resolve(({ kind }) => kind === 'divergence' || kind === 'dispute');
    return true;
  }
}
