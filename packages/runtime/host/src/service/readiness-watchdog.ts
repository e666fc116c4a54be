import { codes, HyperSyncError } from '@hypersync/base';
import type { Unreadiness } from '../health/health.ts';
import { Outage, type Patience } from '../health/outage.ts';
import { systemTime, type Time } from '../primitives/time.ts';
import type { Caller } from '../requests/calls.ts';

const CHECK_MS = 250;

/**
 * Rejects pending client calls when the node has not been ready for too long, so that clients fail over. The rest of
 * the cluster may still be working. A rejected operation may still take effect later.
 */
export class ReadinessWatchdog {
  readonly #unreadiness: () => Unreadiness | null;
  readonly #patience: Patience;
  readonly #time: Time;
  /** The sentinel of the circular list of pending calls, between the newest and the oldest. */
  readonly #sentinel = new Link();
  #isChecking = false;
  #outage = new Outage();

  constructor(unreadiness: () => Unreadiness | null, patience: Patience, time: Time = systemTime) {
    this.#unreadiness = unreadiness;
    this.#patience = patience;
    this.#time = time;
  }

  /**
   * Returns a tracked caller to pass to the node. Its `answer` resolves to the mapped result, or rejects with HS-2059.
   */
  call<Result, Answer>(map: (result: Result) => Answer): Call<Result, Answer> {
    const call = new Call(map);
    call.insertBefore(this.#sentinel);
    if (!this.#isChecking) this.#scheduleCheck();
    return call;
  }

  /** Settles like `result`, or rejects with HS-2059. */
  guard<Result>(result: Promise<Result>): Promise<Result> {
    const call = this.call((value: Result) => value);
    result.then(
      (value) => call.resolve(value),
      (error: unknown) => call.reject(error),
    );
    return call.answer;
  }

  /** Schedules the next check while calls are pending. An idle node needs no timer. */
  #scheduleCheck(): void {
    this.#isChecking = this.#sentinel.newer !== this.#sentinel;
    if (this.#isChecking) this.#time.wake(this.#time.monotonic() + CHECK_MS * 1000, () => this.#check());
    else this.#outage = new Outage();
  }

  #check(): void {
    this.#outage.record(this.#unreadiness(), CHECK_MS);
    const reason = this.#outage.reasonBeyond(this.#patience);
    if (reason !== null) {
      const error = new HyperSyncError(codes.noQuorum, reason.message, { details: { retryable: true } });
      while (this.#sentinel.newer instanceof Call) this.#sentinel.newer.reject(error);
    }
    this.#scheduleCheck();
  }
}

/** A node of an intrusive circular list, which needs no allocations of its own. */
class Link {
  older: Link = this;
  newer: Link = this;

  insertBefore(next: Link): void {
    this.older = next.older;
    this.newer = next;
    this.older.newer = next.older = this;
  }

  /**
   * Unlinks this node and clears its pointers. Otherwise a finished call would keep all later calls from being garbage
   * collected.
   */
  unlink(): void {
    this.older.newer = this.newer;
    this.newer.older = this.older;
    this.older = this.newer = this;
  }
}

class Call<Result, Answer> extends Link implements Caller<Result> {
  readonly #map: (result: Result) => Answer;
  readonly #end = Promise.withResolvers<Answer>();

  constructor(map: (result: Result) => Answer) {
    super();
    this.#map = map;
  }

  get answer(): Promise<Answer> {
    return this.#end.promise;
  }

  resolve(result: Result): void {
    this.unlink();
    this.#end.resolve(this.#map(result));
  }

  reject(error: unknown): void {
    this.unlink();
    this.#end.reject(error);
  }
}
