import { sha256Hex } from '@hypersync/base';
import type { Decision, Effects, Input, MechanismInit, StepReply, Ticket, Token } from '@hypersync/interface';

/**
 * The decision at each log position, collected from members' recordings so that they can be compared with each other.
 */
export type Decided = Map<string, { readonly node: string; readonly digest: string }>;

/**
 * Checks one run's outputs against the interface's invariants, as far as one node can observe them. Given other
 * members' decisions, it also checks agreement. Each violation is returned as one readable line.
 */
export class InvariantChecker {
  readonly #self: string;
  readonly #decided: Decided | null;
  readonly #open = new Set<Ticket>();
  #token: Token = 0;
  #persisted: Token = 0;
  #applied: number;
  #term = 0;
  #sealed = false;

  constructor({ self, applied }: Pick<MechanismInit, 'self' | 'applied'>, decided: Decided | null = null) {
    this.#self = self;
    this.#applied = applied;
    this.#decided = decided;
  }

  /** Records one step of the mechanism, and returns the rules that the step breaks. */
  check(inputs: readonly Input[], { effects, status }: StepReply): string[] {
    for (const input of inputs) if ('ticket' in input) this.#open.add(input.ticket);
    const violations = [
      ...this.#checkTokens(effects),
      ...this.#checkDecisions(effects),
      ...this.#checkAnswers(effects),
    ];
    if (effects.sealed !== null) {
      if (this.#sealed) violations.push('ends the epoch twice');
      this.#sealed = true;
    }
    if (status !== null) {
      if (status.term < this.#term) violations.push(`decreases its term from ${this.#term} to ${status.term}`);
      this.#term = status.term;
    }
    return violations;
  }

  #checkTokens({ persist, crypto, send }: Effects): string[] {
    const violations: string[] = [];
    for (const token of [...persist, ...crypto].map((effect) => effect.token).sort((a, b) => a - b)) {
      if (token <= this.#token) violations.push(`uses operation ID ${token} after ${this.#token}`);
      this.#token = token;
    }
    this.#persisted = persist.at(-1)?.token ?? this.#persisted;
    for (const { to, after = 0 } of send)
      if (after > this.#persisted)
        violations.push(`sends a message to "${to}" that depends on write ${after}, which it never started`);
    return violations;
  }

  #checkDecisions({ deliver, install }: Effects): string[] {
    const violations: string[] = [];
    if (install !== null) this.#applied = install.index;
    for (const decision of deliver) {
      const { position } = decision;
      if (this.#sealed) violations.push('delivers a decision after the end of the epoch');
      if (position.class !== 'total-order') continue;
      if (position.index !== this.#applied + 1)
        violations.push(`delivers decision ${position.index} after decision ${this.#applied}`);
      this.#applied = position.index;
      violations.push(...this.#checkAgreement(`${position.epoch}/${position.index}`, decision));
    }
    return violations;
  }

  #checkAgreement(logPosition: string, { session, sequence, key, value }: Decision): string[] {
    if (this.#decided === null) return [];
    const digest = sha256Hex(Buffer.concat([Buffer.from(JSON.stringify([session, sequence, key])), value]));
    const other = this.#decided.get(logPosition);
    if (other === undefined) this.#decided.set(logPosition, { node: this.#self, digest });
    return other === undefined || other.digest === digest
      ? []
      : [`disagrees with node "${other.node}" on decision ${logPosition}`];
  }

  #checkAnswers({ resolve }: Effects): string[] {
    const violations: string[] = [];
    for (const { ticket, outcome } of resolve) {
      if (!this.#open.delete(ticket)) violations.push(`answers request ${ticket} twice, or without having received it`);
      const committed =
        outcome.kind === 'committed' && outcome.position.class === 'total-order' ? outcome.position.index : 0;
      if (committed > this.#applied) violations.push(`reports decision ${committed} as committed before delivering it`);
    }
    return violations;
  }
}
