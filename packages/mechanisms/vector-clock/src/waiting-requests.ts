import { covers, type StateWriter, type Vector } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import { isWrite, type Admitted } from './admission.ts';
import { sizeOf } from './dotted-store.ts';

/** A request that depends on events that this node has not delivered yet. */
export interface WaitingRequest {
  readonly request: Admitted;
  readonly needs: Vector;
  readonly deadline: Micros;
}

const MAX_WAITING = 1_024;
/** Maximum total size of the values of waiting puts. */
const MAX_BYTES = 16 * 1024 * 1024;

/**
 * Requests that wait for their causal dependencies. Serving one early would order a put before its causes or break
 * monotonic reads.
 */
export class WaitingRequests {
  #waiting: readonly WaitingRequest[] = [];

  get count(): number {
    return this.#waiting.length;
  }

  /** Adds a request. Returns false if the count or size limit is reached. */
  add(waiting: WaitingRequest): boolean {
    const bytes = this.#waiting.reduce((sum, { request }) => sum + valueBytes(request), valueBytes(waiting.request));
    if (this.#waiting.length >= MAX_WAITING || bytes > MAX_BYTES) return false;
    this.#waiting = [...this.#waiting, waiting];
    return true;
  }

  /** Removes and returns the requests whose dependencies are delivered, oldest first. */
  takeReady(delivered: Vector): readonly WaitingRequest[] {
    return this.#take(({ needs }) => covers(delivered, needs));
  }

  /** Removes and returns the requests whose deadline has passed. */
  takeExpired(now: Micros): readonly WaitingRequest[] {
    return this.#take(({ deadline }) => now >= deadline);
  }

  takeWrites(): readonly WaitingRequest[] {
    return this.#take(({ request }) => isWrite(request.command));
  }

  #take(wanted: (waiting: WaitingRequest) => boolean): readonly WaitingRequest[] {
    if (this.#waiting.length === 0) return this.#waiting;
    const taken = this.#waiting.filter(wanted);
    if (taken.length > 0) this.#waiting = this.#waiting.filter((waiting) => !wanted(waiting));
    return taken;
  }

  get deadline(): Micros {
    let next = Number.POSITIVE_INFINITY;
    for (const { deadline } of this.#waiting) next = Math.min(next, deadline);
    return next;
  }

  clone(): WaitingRequests {
    const copy = new WaitingRequests();
    copy.#waiting = this.#waiting;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.list(this.#waiting, (writer, { request, deadline }) => writer.varint(request.input.ticket).varint(deadline));
  }
}

function valueBytes({ command }: Admitted): number {
  if (command.type === 'import') return command.entries.reduce((sum, { key, values }) => sum + sizeOf(key, values), 0);
  return command.type === 'write' ? (command.value?.length ?? 0) : 0;
}
