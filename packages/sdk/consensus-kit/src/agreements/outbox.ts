import type { Micros, Resolution, StoreOp, Token } from '@hypersync/interface';
import type { EffectsBuilder } from '../effects-builder.ts';
import type { StateWriter } from '../state-writer.ts';
import type { Agreement } from './agreement.ts';
import { writes } from './durable-series.ts';
import type { Lifetimes } from './lifetimes.ts';
import { encodeSeriesMessage } from './messages.ts';

type G = 'approximate';
type Agreements = ReadonlyMap<number, Agreement>;

/** A write in progress, with the number of statements per agreement that will be durable when it completes. */
interface Pending {
  readonly token: Token;
  readonly counts: ReadonlyMap<number, number>;
  readonly answers: readonly Resolution<G>[];
}

/**
 * Persists a member's statements before they are sent or counted locally, so that it never contradicts itself after a
 * crash.
 */
export class Outbox {
  #writes: StoreOp[] = [];
  #mustSync = false;
  #answers: Resolution<G>[] = [];
  #pending: readonly Pending[] = [];

  /** True while some statements are not durable yet. */
  get waiting(): boolean {
    return this.#pending.length > 0;
  }

  /** Adds writes to the next batch. */
  remember(...ops: readonly StoreOp[]): void {
    this.#writes.push(...ops);
  }

  /** Adds writes to the next batch, and has it synced. */
  rememberDurably(...ops: readonly StoreOp[]): void {
    this.remember(...ops);
    this.#mustSync = true;
  }

  /** Resolves a ticket once the writes from `rememberDurably` are durable. */
  answer(fx: EffectsBuilder<G>, answer: Resolution<G>): void {
    const last = this.#pending.at(-1);
    if (this.#mustSync) this.#answers.push(answer);
    else if (last === undefined) fx.resolve(answer.ticket, answer.outcome);
    else this.#pending = [...this.#pending.slice(0, -1), { ...last, answers: [...last.answers, answer] }];
  }

  /** Persists all new statements in one batch, and broadcasts them once it is durable. */
  flush(fx: EffectsBuilder<G>, agreements: Agreements, storesContributors: boolean, lifetimes: Lifetimes | null): void {
    const record = lifetimes?.takeRecord() ?? null;
    if (record !== null) this.#writes.push(writes.lifetimes(record));
    const counts = new Map<number, number>();
    const messages: Uint8Array[] = [];
    for (const [round, agreement] of agreements) {
      const { first, statements } = agreement.collect();
      if (statements.length === 0) continue;
      counts.set(round, agreement.sent);
      for (const [i, value] of statements.entries()) this.#writes.push(writes.statement(round, first + i, value));
      const { output, contributors = null } = agreement.protocol;
      if (storesContributors && contributors !== null && output === null)
        this.#writes.push(writes.decided(round, contributors));
      messages.push(
        encodeSeriesMessage({ kind: 'say', round, first, statements, lifetimeMs: lifetimes?.ownInputMs(round) }),
      );
    }
    if (this.#writes.length === 0) return;
    const sync = counts.size > 0 || this.#mustSync;
    const token = fx.persist(this.#writes, sync);
    this.#writes = [];
    if (!sync) return;
    this.#pending = [...this.#pending, { token, counts, answers: this.#answers }];
    this.#answers = [];
    this.#mustSync = false;
    for (const bytes of messages) fx.send('all', bytes, { after: token });
  }

  durable(fx: EffectsBuilder<G>, now: Micros, token: Token, agreements: Agreements): void {
    const ready = this.#pending.filter((pending) => pending.token <= token);
    if (ready.length === 0) return;
    this.#pending = this.#pending.slice(ready.length);
    for (const { ticket, outcome } of ready.flatMap(({ answers }) => answers)) fx.resolve(ticket, outcome);
    for (const { counts } of ready) for (const [round, count] of counts) agreements.get(round)?.makeDurable(now, count);
  }

  clone(): Outbox {
    const copy = new Outbox();
    copy.#writes = [...this.#writes];
    copy.#pending = this.#pending;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.list(this.#pending, (writer, { token, counts, answers }) => {
      writer.data([token, counts, JSON.stringify(answers)]);
    });
    state.varint(this.#writes.length);
  }
}
