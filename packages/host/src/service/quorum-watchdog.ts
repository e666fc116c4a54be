import { codes, HyperSyncError } from '@hypersync/base';
import type { Node } from '../node/node.ts';
import { systemTime, type Time } from '../primitives/time.ts';
import type { Caller } from '../requests/calls.ts';

const LOOK_MS = 250;
/** Number of consecutive failed checks before calls are rejected. Together they take longer than an election. */
const PATIENCE_LOOKS = 6;

/**
 * Rejects pending client calls when the node has had no quorum for 1.5 s, so that clients fail over. The node may be
 * partitioned from a cluster that is still working. A rejected operation may still take effect later.
 */
export class Solitude {
  readonly #node: Pick<Node, 'id' | 'isReady'>;
  readonly #time: Time;
  /** The sentinel of the circular list of pending calls, between the newest and the oldest. */
  readonly #seam = new Link();
  #isLooking = false;
  /** Number of consecutive checks that found no quorum. */
  #alone = 0;

  constructor(node: Pick<Node, 'id' | 'isReady'>, time: Time = systemTime) {
    this.#node = node;
    this.#time = time;
  }

  /**
   * Returns a tracked caller to pass to the node. Its `answer` resolves to the mapped result, or rejects with HS-2059
   * on quorum loss.
   */
  call<Told, Answer>(form: (told: Told) => Answer): Call<Told, Answer> {
    const call = new Call(form);
    call.enterBefore(this.#seam);
    if (!this.#isLooking) this.#lookAgain();
    return call;
  }

  /** Schedules the next check while calls are pending. An idle node needs no timer. */
  #lookAgain(): void {
    this.#isLooking = this.#seam.newer !== this.#seam;
    if (this.#isLooking) this.#time.wake(this.#time.monotonic() + LOOK_MS * 1000, () => this.#look());
    else this.#alone = 0;
  }

  #look(): void {
    this.#alone = this.#node.isReady ? 0 : this.#alone + 1;
    if (this.#alone >= PATIENCE_LOOKS) {
      const error = new HyperSyncError(codes.noQuorum, `Node "${this.#node.id}" cannot reach a quorum.`);
      while (this.#seam.newer instanceof Call) this.#seam.newer.reject(error);
    }
    this.#lookAgain();
  }
}

/** A node of an intrusive circular list, which needs no allocations of its own. */
class Link {
  older: Link = this;
  newer: Link = this;

  enterBefore(next: Link): void {
    this.older = next.older;
    this.newer = next;
    this.older.newer = next.older = this;
  }

  /**
   * Unlinks this node and clears its pointers. Otherwise a finished call would keep all later calls from being garbage
   * collected.
   */
  leave(): void {
    this.older.newer = this.newer;
    this.newer.older = this.older;
    this.older = this.newer = this;
  }
}

class Call<Told, Answer> extends Link implements Caller<Told> {
  readonly #form: (told: Told) => Answer;
  readonly #end = Promise.withResolvers<Answer>();

  constructor(form: (told: Told) => Answer) {
    super();
    this.#form = form;
  }

  get answer(): Promise<Answer> {
    return this.#end.promise;
  }

  resolve(told: Told): void {
    this.leave();
    this.#end.resolve(this.#form(told));
  }

  reject(error: unknown): void {
    this.leave();
    this.#end.reject(error);
  }
}
