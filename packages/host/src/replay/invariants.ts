import { sha256Hex } from '@hypersync/base';
import type { Decision, Effects, Input, MechanismInit, StepReply, Ticket, Token } from '@hypersync/interface';

/** What members decided, place by place: told by the record of one, held against that of the next. */
export type Decided = Map<string, { readonly node: string; readonly digest: string }>;

/**
 * Holds the answers of one incarnation to what the interface promises of every mechanism, as far as one node can see it; and, with the `decided` of
 * other members, to agreement. Each broken promise is a line for people.
 */
export class Promises {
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

  check(inputs: readonly Input[], { effects, status }: StepReply): string[] {
    for (const input of inputs) if ('ticket' in input) this.#open.add(input.ticket);
    const broken = [...this.#tokens(effects), ...this.#decisions(effects), ...this.#answers(effects)];
    if (effects.sealed !== null) {
      if (this.#sealed) broken.push('ends its epoch twice');
      this.#sealed = true;
    }
    if (status !== null) {
      if (status.term < this.#term) broken.push(`goes back from term ${this.#term} to ${status.term}`);
      this.#term = status.term;
    }
    return broken;
  }

  #tokens({ persist, crypto, send }: Effects): string[] {
    const broken: string[] = [];
    for (const token of [...persist, ...crypto].map((effect) => effect.token).sort((a, b) => a - b)) {
      if (token <= this.#token) broken.push(`uses token ${token} after ${this.#token}`);
      this.#token = token;
    }
    this.#persisted = persist.at(-1)?.token ?? this.#persisted;
    for (const { to, after = 0 } of send)
      if (after > this.#persisted)
        broken.push(`tells ${to} something after token ${after}, under which it keeps nothing`);
    return broken;
  }

  #decisions({ deliver, install }: Effects): string[] {
    const broken: string[] = [];
    if (install !== null) this.#applied = install.index;
    for (const decision of deliver) {
      const { position } = decision;
      if (this.#sealed) broken.push('decides something after the end of its epoch');
      if (position.class !== 'total-order') continue;
      if (position.index !== this.#applied + 1) broken.push(`decides ${position.index} after ${this.#applied}`);
      this.#applied = position.index;
      broken.push(...this.#agreement(`${position.epoch}/${position.index}`, decision));
    }
    return broken;
  }

  #agreement(place: string, { session, sequence, key, value }: Decision): string[] {
    if (this.#decided === null) return [];
    const digest = sha256Hex(Buffer.concat([Buffer.from(JSON.stringify([session, sequence, key])), value]));
    const other = this.#decided.get(place);
    if (other === undefined) this.#decided.set(place, { node: this.#self, digest });
    return other === undefined || other.digest === digest ? [] : [`decides ${place} otherwise than ${other.node}`];
  }

  #answers({ resolve }: Effects): string[] {
    const broken: string[] = [];
    for (const { ticket, outcome } of resolve) {
      if (!this.#open.delete(ticket)) broken.push(`answers ticket ${ticket} twice, or was never given it`);
      const committed =
        outcome.kind === 'committed' && outcome.position.class === 'total-order' ? outcome.position.index : 0;
      if (committed > this.#applied) broken.push(`says that ${committed} is decided, and has not decided it`);
    }
    return broken;
  }
}
