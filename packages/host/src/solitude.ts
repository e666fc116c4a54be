import { HyperSyncError } from '@hypersync/base';
import { OpenCalls } from '@hypersync/network';
import type { Node } from './node/node.ts';
import { systemTime, type Time } from './time.ts';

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
  readonly #calls = new OpenCalls<(error: HyperSyncError) => void>();
  #lastCall = 0;
  #isLooking = false;
  /** Looks in a row that found it alone. */
  #alone = 0;

  constructor(node: Pick<Node, 'id' | 'isReady'>, time: Time = systemTime) {
    this.#node = node;
    this.#time = time;
  }

  /** The answer, or HS-2059. */
  unlessAlone<T>(answer: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const call = ++this.#lastCall;
      this.#calls.set(call, reject);
      answer.then(
        (value) => {
          this.#calls.take(call);
          resolve(value);
        },
        (error: unknown) => {
          this.#calls.take(call);
          reject(error);
        },
      );
      if (!this.#isLooking) this.#lookAgain();
    });
  }

  /** For as long as somebody waits: an idle node needs no timer. */
  #lookAgain(): void {
    this.#isLooking = this.#calls.size > 0;
    if (this.#isLooking) this.#time.wake(this.#time.monotonic() + LOOK_MS * 1000, () => this.#look());
    else this.#alone = 0;
  }

  #look(): void {
    this.#alone = this.#node.isReady ? 0 : this.#alone + 1;
    if (this.#alone >= PATIENCE_LOOKS) {
      const error = new HyperSyncError('HS-2059', `${this.#node.id} hears too few of the other members.`);
      for (const call of this.#calls.ids()) this.#calls.get(call)?.(error);
    }
    this.#lookAgain();
  }
}
