/**
 * @file A short way for small calls between the main thread and a worker: shared memory, at which the worker waits for a while after each
 * message. A message each way costs more than most steps do. Whatever does not fit, or takes long, goes by message all the same.
 *
 * Only the trusted sides see this memory; a realm gets copies.
 */

/** Words of the head. `POSTED` counts the messages that were sent to the worker. */
const [STATE, POSTED, ID, SLOT, OPERATION, LENGTH] = [0, 1, 2, 3, 4, 5];
const HEAD_WORDS = 6;

/** The worker hears messages only. */
const CLOSED = 0;
/** The worker waits here, and has left its reply to the last call, if there was one. */
const OPEN = 1;
/** The main thread waits here. */
const ASKED = 2;
/** The main thread has gone on, and takes the reply as a message. */
const LEFT = 3;

/** Larger steps are worth running beside the main thread. */
const REQUEST_BYTES = 32 * 1024;
const REPLY_BYTES = 128 * 1024;
/** So long a plugin can hold up the main thread, for each call. */
const CALLER_WAITS_MS = 2;
/** So long the worker stays away from its event loop, which is where it hears of rejections that nobody handled. */
const WORKER_WAITS_MS = 50;

export interface HatchCall {
  /** Of 31 bits. */
  readonly id: number;
  readonly slot: number;
  readonly operation: number;
  readonly bytes: Uint8Array;
}

export class Hatch {
  readonly memory: SharedArrayBuffer;
  readonly #head: Int32Array;
  readonly #body: Uint8Array;
  #heard = 0;

  constructor(memory = new SharedArrayBuffer(4 * HEAD_WORDS + REPLY_BYTES)) {
    this.memory = memory;
    this.#head = new Int32Array(memory, 0, HEAD_WORDS);
    this.#body = new Uint8Array(memory, 4 * HEAD_WORDS);
  }

  /**
   * Main thread, while no other call is open. The reply's bytes, in Node's pool; `closed`: the call has to be sent as a message;
   * `later`: it was taken, and the reply comes as one.
   */
  ask({ id, slot, operation, bytes }: HatchCall, waitMs = CALLER_WAITS_MS): Uint8Array | 'closed' | 'later' {
    const head = this.#head;
    if (bytes.length > REQUEST_BYTES || Atomics.load(head, STATE) !== OPEN) return 'closed';
    head[SLOT] = slot;
    head[OPERATION] = operation;
    head[LENGTH] = bytes.length;
    head[ID] = id;
    this.#body.set(bytes);
    if (!this.#change(OPEN, ASKED)) return 'closed';
    // Woken too early, by a notice meant for the call before, it only takes the longer way.
    Atomics.wait(head, STATE, ASKED, waitMs);
    if (this.#change(ASKED, LEFT) || head[LENGTH] < 0) return 'later';
    const { buffer, byteOffset, length } = Buffer.from(this.#body.subarray(0, head[LENGTH]));
    return new Uint8Array(buffer, byteOffset, length);
  }

  /** Main thread, before each message to the worker, which hears none while it waits here. Afterwards it would close what that message opens. */
  posted(): void {
    Atomics.add(this.#head, POSTED, 1);
    this.#change(OPEN, CLOSED);
  }

  /** Worker, with each message that it has read. */
  heard(): void {
    this.#heard = (this.#heard + 1) | 0;
  }

  /**
   * Worker: takes calls until a message is on its way or the time is over. `answer` gets a view of the shared memory; a reply that is null,
   * large or late goes to `post`.
   */
  serve<Reply extends Uint8Array | null>(
    answer: (call: HatchCall) => Reply,
    post: (id: number, reply: Reply) => void,
    forMs = WORKER_WAITS_MS,
  ): void {
    const head = this.#head;
    const until = performance.now() + forMs;
    Atomics.store(head, STATE, OPEN);
    while (this.#isAsked(until)) {
      const id = head[ID]!;
      const bytes = this.#body.subarray(0, head[LENGTH]);
      const reply = answer({ id, slot: head[SLOT]!, operation: head[OPERATION]!, bytes });
      const fits = reply !== null && reply.length <= REPLY_BYTES;
      if (fits) this.#body.set(reply);
      head[LENGTH] = fits ? reply.length : -1;
      // Closed in the same move: a caller that is always quicker than `#isAsked` must not keep the worker here.
      const next = performance.now() < until ? OPEN : CLOSED;
      const isAwaited = this.#change(ASKED, next);
      if (!isAwaited) Atomics.store(head, STATE, next);
      if (!isAwaited || !fits) post(id, reply);
    }
  }

  /** Waits for a call; false when the hatch has closed instead. */
  #isAsked(until: number): boolean {
    const head = this.#head;
    // It is open before this is looked at, and `posted` counts before it closes: one of the two sees the other.
    while (Atomics.load(head, STATE) === OPEN && Atomics.load(head, POSTED) === this.#heard) {
      if (Atomics.wait(head, STATE, OPEN, until - performance.now()) === 'timed-out') break;
    }
    return !this.#change(OPEN, CLOSED) && Atomics.load(head, STATE) !== CLOSED;
  }

  #change(from: number, to: number): boolean {
    if (Atomics.compareExchange(this.#head, STATE, from, to) !== from) return false;
    Atomics.notify(this.#head, STATE);
    return true;
  }
}
