import { covers, type StateWriter, type Vector } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import { CONTEXT_IS_AHEAD } from '@hypersync/interface/lost-writes';
import { Refusal } from '../edit.ts';
import type { Replica } from '../replica.ts';
import { serve, type Circumstances, type ClientInput } from './serve.ts';

/** A member that is `fetching` the state serves nothing, and a `frozen` one only reads. */
export type Availability = 'fetching' | 'open' | 'frozen';

const MAX_WAIT: Micros = 2_000_000;
const MAX_WAITING = 1_024;
/** Limit on the JSON text of all waiting requests. */
const MAX_WAITING_CHARS = 8_388_608;

const FETCHING = 'This member is new and has not received the state yet. Retry, or use another member.';

interface Waiting {
  readonly input: ClientInput;
  readonly needs: Vector;
  readonly until: Micros;
  readonly chars: number;
}

/** Answers clients' requests. An edit whose context is ahead of this member waits for the missing writes. */
export class RequestQueue {
  /** Sorted by `until`. */
  #waiting: readonly Waiting[] = [];

  get deadline(): Micros {
    return this.#waiting[0]?.until ?? Infinity;
  }

  /** Answers a request, whose ticket is already open, or queues it. */
  submit(now: Micros, input: ClientInput, replica: Replica, availability: Availability): void {
    if (availability === 'fetching') return replica.output.reject(input.ticket, 'no-quorum', FETCHING);
    const needs = answer(input, replica, { isFrozen: availability === 'frozen', hasWaited: false });
    if (needs === null) return;

    const chars = JSON.stringify(input).length;
    const total = this.#waiting.reduce((sum, waiting) => sum + waiting.chars, chars);
    const canWait =
      replica.writers.peers.length > 0 && this.#waiting.length < MAX_WAITING && total <= MAX_WAITING_CHARS;
    if (canWait) this.#waiting = [...this.#waiting, { input, needs, until: now + MAX_WAIT, chars }];
    else replica.output.reject(input.ticket, 'no-quorum', CONTEXT_IS_AHEAD);
  }

  /** Answers the waiting requests that the state has reached, and rejects the overdue ones. */
  resume(now: Micros, replica: Replica, availability: Availability): void {
    const rest: Waiting[] = [];
    for (const waiting of this.#waiting) {
      if (availability === 'frozen' || covers(replica.state.vector, waiting.needs))
        answer(waiting.input, replica, { isFrozen: availability === 'frozen', hasWaited: true });
      else if (now >= waiting.until) replica.output.reject(waiting.input.ticket, 'no-quorum', CONTEXT_IS_AHEAD);
      else rest.push(waiting);
    }
    this.#waiting = rest;
  }

  clone(): RequestQueue {
    const copy = new RequestQueue();
    copy.#waiting = this.#waiting;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.string(JSON.stringify(this.#waiting));
  }
}

/** Resolves a request and returns null, or returns the vector for which it must wait. */
function answer(input: ClientInput, replica: Replica, circumstances: Circumstances): Vector | null {
  const reply = serve(replica, input, circumstances);
  if (reply instanceof Refusal) replica.output.reject(input.ticket, reply.reason, reply.detail);
  else if (reply.kind === 'behind') return reply.needs;
  else replica.output.resolve(input.ticket, reply);
  return null;
}
