import type { Micros } from '@hypersync/interface';
import type { StateWriter } from '../state-writer.ts';
import type { AgreementProtocol, StatementLimits } from './protocol.ts';

/**
 * One agreement and the state of its reliable links: this member's statements in order, of which a prefix is durable,
 * and the number of statements received from each member. Statements are numbered per sender, so that lost ones can be
 * requested by number.
 */
export class Agreement {
  readonly round: number;
  readonly protocol: AgreementProtocol;
  readonly #limits: StatementLimits;
  readonly #self: number;
  readonly #sent: Uint8Array[] = [];
  #durable = 0;
  readonly #heard: number[];

  constructor(round: number, protocol: AgreementProtocol, members: number, self: number, limits: StatementLimits) {
    this.round = round;
    this.protocol = protocol;
    this.#limits = limits;
    this.#self = self;
    this.#heard = Array.from({ length: members }, () => 0);
  }

  /** The number of this member's statements that are durable and may therefore be retransmitted. */
  get durable(): number {
    return this.#durable;
  }

  get sent(): number {
    return this.#sent.length;
  }

  /** The number of statements received from each member. This member's own statements count once they are durable. */
  get heard(): readonly number[] {
    return this.#heard;
  }

  /** Returns this member's durable statements from number `first`, up to `bytes` in total but at least one. */
  batch(first: number, bytes: number): readonly Uint8Array[] {
    let [end, size] = [first, 0];
    while (end < this.#durable && (end === first || size + this.#sent[end]!.length <= bytes))
      size += this.#sent[end++]!.length;
    return this.#sent.slice(first, end);
  }

  /** Replays all of this member's statements from before a restart. */
  restore(now: Micros, statements: readonly Uint8Array[]): void {
    for (const [i, statement] of statements.entries())
      if (!this.protocol.recall(statement))
        throw new RangeError(`Statement ${i} of agreement ${this.round} in the durable image is invalid.`);
    this.#sent.push(...statements);
    this.makeDurable(now, this.#sent.length);
  }

  /** Takes the protocol's new statements and appends them. Returns them with the number of the first one. */
  collect(): { readonly first: number; readonly statements: readonly Uint8Array[] } {
    const first = this.#sent.length;
    const statements = this.protocol.takeStatements();
    this.#sent.push(...statements);
    return { first, statements };
  }

  /** Marks this member's first `count` statements as durable and passes them back to the protocol. */
  makeDurable(now: Micros, count: number): void {
    while (this.#durable < count) this.protocol.hear(now, this.#self, this.#sent[this.#durable++]!);
    this.#heard[this.#self] = this.#durable;
  }

  /**
   * Processes a peer's statements, numbered from `first`. Returns how many were new, whether earlier ones are missing,
   * and how many the protocol rejected. After a gap, all statements are ignored until the peer retransmits the missing
   * ones. Statements beyond the limit for one member are ignored too.
   */
  hear(
    now: Micros,
    from: number,
    first: number,
    statements: readonly Uint8Array[],
  ): { readonly added: number; readonly gap: boolean; readonly bad: number } {
    const known = this.#heard[from]!;
    if (first > known) return { added: 0, gap: true, bad: 0 };
    let bad = 0;
    const fresh = statements.slice(known - first, this.#limits.statements - first);
    for (const statement of fresh) {
      this.#heard[from]!++;
      if (!this.protocol.hear(now, from, statement)) bad++;
    }
    return { added: fresh.length, gap: false, bad };
  }

  clone(): Agreement {
    const copy = new Agreement(this.round, this.protocol.clone(), this.#heard.length, this.#self, this.#limits);
    copy.#sent.push(...this.#sent);
    copy.#durable = this.#durable;
    for (const [i, count] of this.#heard.entries()) copy.#heard[i] = count;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.round, this.#sent, this.#durable, this.#heard]);
    this.protocol.writeTo(state);
  }
}
