import type { StateWriter } from '@hypersync/consensus-kit';
import type { Micros, Ticket } from '@hypersync/interface';
import type { Replica } from '../replica.ts';

const MAX_DELAY: Micros = 1_500_000;
/** Beyond these limits, the oldest publishes wait no longer. */
const MAX_HELD = 4_096;
const MAX_HELD_BYTES = 64 * 1024 * 1024;

interface Surroundings {
  readonly now: Micros;
  readonly replica: Replica;
  readonly isAlive: (member: number) => boolean;
}

/**
 * Delays a publish that would evict an event which a live member still needs. The pacer does not wait for a member that
 * has already missed an event, so a member that goes away causes at most one delay.
 */
export class Pacer<Request extends { readonly ticket: Ticket }> {
  #held: { readonly request: Request; readonly bytes: number; readonly until: Micros }[] = [];
  #bytes = 0;

  get deadline(): Micros {
    return this.#held[0]?.until ?? Number.POSITIVE_INFINITY;
  }

  /** Queues the request if it must wait, and returns whether it must. */
  hold(surroundings: Surroundings, request: Request, bytes: number): boolean {
    if (this.#held.length === 0 && !wouldCauseGap(surroundings, bytes)) return false;
    this.#held.push({ request, bytes, until: surroundings.now + MAX_DELAY });
    this.#bytes += bytes;
    return true;
  }

  /** Yields the requests that may proceed, in order. The caller carries out each before it takes the next. */
  *release(surroundings: Surroundings): Generator<Request> {
    while (this.#held.length > 0) {
      const { request, bytes, until } = this.#held[0]!;
      const canWait = surroundings.now < until && this.#held.length <= MAX_HELD && this.#bytes <= MAX_HELD_BYTES;
      if (canWait && wouldCauseGap(surroundings, bytes)) return;
      this.#held.shift();
      this.#bytes -= bytes;
      yield request;
    }
  }

  clone(): Pacer<Request> {
    const copy = new Pacer<Request>();
    copy.#held = [...this.#held];
    copy.#bytes = this.#bytes;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data(this.#held.map(({ request, bytes, until }) => [request.ticket, bytes, until]));
  }
}

function wouldCauseGap({ replica: { store, writers }, isAlive }: Surroundings, bytes: number): boolean {
  const { origin, from, to } = store.displacedBy(bytes);
  return writers.peers.some((peer) => {
    const needed = store.matrix[peer]![origin]! + 1;
    return from <= needed && needed <= to && isAlive(peer);
  });
}
