import type { StateWriter } from '@hypersync/consensus-kit';
import type { Micros, Ticket } from '@hypersync/interface';
import type { Replica } from '../replica.ts';
import { encodeCursor, type Cursor } from './cursor.ts';
import { pageToJson, readPage } from './pages.ts';

const MAX_WAITING = 1_024;
/** Limits the answers of one step, because one large event can wake every subscriber. */
const STEP_BYTES = 4 * 1024 * 1024;

interface Waiting {
  readonly cursor: Cursor;
  readonly until: Micros;
}

/** The open `events.read` requests. */
export class Subscribers {
  #waiting = new Map<Ticket, Waiting>();
  #deadline = Number.POSITIVE_INFINITY;
  /** The number of rumours when the requests were last examined. */
  #seen = 0;

  get deadline(): Micros {
    return this.#deadline;
  }

  /** Returns false if too many requests are open. */
  add(now: Micros, ticket: Ticket, request: Waiting): boolean {
    if (this.#waiting.size >= MAX_WAITING) return false;
    this.#waiting.set(ticket, request);
    this.#deadline = now;
    return true;
  }

  /**
   * Answers the requests that have new events or have expired. After a seal, it rejects the others, so that they are
   * repeated in the next epoch.
   */
  serve(now: Micros, replica: Replica, isSealed: boolean): void {
    if (this.#waiting.size === 0) return;
    const { output, store, position } = replica;
    if (now < this.#deadline && store.total === this.#seen && !isSealed) return;
    this.#seen = store.total;
    this.#deadline = Number.POSITIVE_INFINITY;
    let bytes = 0;
    for (const [ticket, { cursor, until }] of this.#waiting) {
      if (bytes >= STEP_BYTES) {
        this.#deadline = now + 1;
        return;
      }
      const page = readPage(replica, cursor);
      const isDue = page.events.length > 0 || page.gaps.length > 0 || now >= until;
      if (!isDue && !isSealed) {
        this.#deadline = Math.min(this.#deadline, until);
        continue;
      }
      this.#waiting.delete(ticket);
      bytes += page.bytes;
      if (isDue)
        output.resolve(ticket, { kind: 'result', position, result: { type: 'call', output: pageToJson(page) } });
      else output.reject(ticket, 'sealed');
    }
  }

  clone(): Subscribers {
    const copy = new Subscribers();
    copy.#waiting = new Map(this.#waiting);
    copy.#deadline = this.#deadline;
    copy.#seen = this.#seen;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#waiting, (writer, { cursor, until }) => writer.data([encodeCursor(cursor), until]));
    state.data([this.#deadline, this.#seen]);
  }
}
