import { codes, HyperSyncError } from '@hypersync/base';
import type { Node } from '../node/node.ts';
import { systemTime, type Time } from '../primitives/time.ts';
import type { Caller } from '../requests/calls.ts';

const CHECK_MS = 250;
/** Number of consecutive failed checks before calls are rejected. Together they take longer than an election. */
const MAX_FAILED_CHECKS = 6;

/**
 * Rejects pending client calls when the node has had no quorum for 1.5 s, so that clients fail over. The node may be
 * partitioned from a cluster that is still working. A rejected operation may still take effect later.
 */
export class QuorumWatchdog {
  readonly #node: Pick<Node, 'id' | 'isReady'>;
  readonly #time: Time;
  /** The sentinel of the circular list of pending calls, between the newest and the oldest. */
  readonly #sentinel = new Link();
  #isChecking = false;
  /** Number of consecutive checks that found no quorum. */
  #failedChecks = 0;

  constructor(node: Pick<Node, 'id' | 'isReady'>, time: Time = systemTime) {
    this.#node = node;
    this.#time = time;
  }

  /**
   * Returns a tracked caller to pass to the node. Its `answer` resolves to the mapped result, or rejects with HS-2059
   * on quorum loss.
   */
  call<Result, Answer>(map: (result: Result) => Answer): Call<Result, Answer> {
    const call = new Call(map);
    call.insertBefore(this.#sentinel);
    if (!this.#isChecking) this.#scheduleCheck();
    return call;
  }

  /** Settles like `result`, or rejects with HS-2059 on quorum loss. */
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
    else this.#failedChecks = 0;
  }

  #check(): void {
    this.#failedChecks = this.#node.isReady ? 0 : this.#failedChecks + 1;
    if (this.#failedChecks >= MAX_FAILED_CHECKS) {
      const error = new HyperSyncError(codes.noQuorum, `Node "${this.#node.id}" cannot reach a quorum.`);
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
