import type { Micros, StoreOp, Token } from '@hypersync/interface';
import type { EffectsBuilder } from '../effects-builder.ts';
import type { StateWriter } from '../state-writer.ts';
import type { Agreement } from './agreement.ts';
import { writes } from './durable-series.ts';
import { encodeSeriesMessage } from './messages.ts';

type G = 'approximate';
type Agreements = ReadonlyMap<number, Agreement>;

/** A write in progress, with the number of statements per agreement that will be durable when it completes. */
interface Pending {
  readonly token: Token;
  readonly counts: ReadonlyMap<number, number>;
}

/**
 * Persists a member's statements before they are sent or counted locally, so that it never contradicts itself after a
 * crash.
 */
export class Outbox {
  #writes: StoreOp[] = [];
  #pending: readonly Pending[] = [];

  /** True while some statements are not durable yet. */
  get waiting(): boolean {
    return this.#pending.length > 0;
  }

  /** Adds writes to the next batch. */
  remember(...ops: readonly StoreOp[]): void {
    this.#writes.push(...ops);
  }

  /** Persists all new statements in one batch, and broadcasts them once it is durable. */
  flush(fx: EffectsBuilder<G>, agreements: Agreements): void {
    const counts = new Map<number, number>();
    const messages: Uint8Array[] = [];
    for (const [round, agreement] of agreements) {
      const { first, statements } = agreement.collect();
      if (statements.length === 0) continue;
      counts.set(round, agreement.sent);
      for (const [i, value] of statements.entries()) this.#writes.push(writes.statement(round, first + i, value));
      messages.push(encodeSeriesMessage({ kind: 'say', round, first, statements }));
    }
    if (this.#writes.length === 0) return;
    const token = fx.persist(this.#writes, counts.size > 0);
    this.#writes = [];
    if (counts.size === 0) return;
    this.#pending = [...this.#pending, { token, counts }];
    for (const bytes of messages) fx.send('all', bytes, { after: token });
  }

  durable(now: Micros, token: Token, agreements: Agreements): void {
    const ready = this.#pending.filter((pending) => pending.token <= token);
    if (ready.length === 0) return;
    this.#pending = this.#pending.slice(ready.length);
    for (const { counts } of ready) for (const [round, count] of counts) agreements.get(round)?.makeDurable(now, count);
  }

  clone(): Outbox {
    const copy = new Outbox();
    copy.#writes = [...this.#writes];
    copy.#pending = this.#pending;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.list(this.#pending, (writer, { token, counts }) => void writer.data([token, counts]));
    state.varint(this.#writes.length);
  }
}
