import { codes, HyperSyncError } from '@hypersync/base';
import type { Node } from '../node/node.ts';
import { systemTime, type Time } from '../primitives/time.ts';
import type { Caller } from '../requests/calls.ts';

const LOOK_MS = 250;
/** Longer than an election takes. */
const PATIENCE_LOOKS = 6;

/**
 * Sends clients on from a node that sees no quorum for a second and a half: it may be cut off, while the others go on. An operation that was given
 * to it may still take effect later.
 */
export class Solitude {
  readonly #node: Pick<Node, 'id' | 'isReady'>;
  readonly #time: Time;
  /** Stands between the newest open call and the oldest. */
  readonly #seam = new Link();
  #isLooking = false;
  /** Looks in a row that found it alone. */
  #alone = 0;

  constructor(node: Pick<Node, 'id' | 'isReady'>, time: Time = systemTime) {
    this.#node = node;
    this.#time = time;
  }

  /** A caller for the node. Its `answer` is what `form` makes of what it is told, or HS-2059. */
  call<Told, Answer>(form: (told: Told) => Answer): Call<Told, Answer> {
    const call = new Call(form);
    call.enterBefore(this.#seam);
    if (!this.#isLooking) this.#lookAgain();
    return call;
  }

  /** For as long as somebody waits: an idle node needs no timer. */
  #lookAgain(): void {
    this.#isLooking = this.#seam.newer !== this.#seam;
    if (this.#isLooking) this.#time.wake(this.#time.monotonic() + LOOK_MS * 1000, () => this.#look());
    else this.#alone = 0;
  }

  #look(): void {
    this.#alone = this.#node.isReady ? 0 : this.#alone + 1;
    if (this.#alone >= PATIENCE_LOOKS) {
      const error = new HyperSyncError(codes.noQuorum, `${this.#node.id} hears too few of the other members.`);
      while (this.#seam.newer instanceof Call) this.#seam.newer.reject(error);
    }
    this.#lookAgain();
  }
}

/** A place in a ring, which takes no memory beside its members. */
class Link {
  older: Link = this;
  newer: Link = this;

  enterBefore(next: Link): void {
    this.older = next.older;
    this.newer = next;
    this.older.newer = next.older = this;
  }

  /** And holds none of the others: one that is long over would keep all later ones from the collector. */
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
