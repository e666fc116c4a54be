/**
 * @file A fast path for small calls from the main thread to a worker. A `postMessage` round trip costs more than most
 * steps, so after each message the worker waits briefly for calls in shared memory. Large requests, and large or slow
 * replies, fall back to messages.
 *
 * Only trusted code sees the shared memory. A realm gets copies.
 */

/** Indexes of the header's 32-bit words. `POSTED` counts the messages sent to the worker. */
const [STATE, POSTED, ID, SLOT, OPERATION, LENGTH] = [0, 1, 2, 3, 4, 5];
const HEAD_WORDS = 6;

/** State: the worker accepts only messages. */
const CLOSED = 0;
/** State: the worker is waiting for a call. The body holds its reply to the last call, if any. */
const OPEN = 1;
/** State: the main thread has written a call and is waiting for the reply. */
const CALLED = 2;
/** State: the main thread has stopped waiting and expects the reply as a message. */
const ABANDONED = 3;

/** Larger steps are better run in parallel with the main thread. */
const REQUEST_BYTES = 32 * 1024;
const REPLY_BYTES = 128 * 1024;
/** The longest that one call can block the main thread. */
const CALLER_WAITS_MS = 2;
/** The longest that the worker stays out of its event loop, which must run to detect unhandled rejections. */
const WORKER_WAITS_MS = 50;

/** A call into one realm of a worker. */
export interface ChannelCall {
  /** The call ID, a 31-bit integer. */
  readonly id: number;
  readonly slot: number;
  readonly operation: number;
  readonly bytes: Uint8Array;
}

/** The shared memory between the main thread and one worker. Each side has its own instance. */
export class SharedMemoryChannel {
  readonly memory: SharedArrayBuffer;
  readonly #head: Int32Array;
  readonly #body: Uint8Array;
  #received = 0;

  constructor(memory = new SharedArrayBuffer(4 * HEAD_WORDS + REPLY_BYTES)) {
    this.memory = memory;
    this.#head = new Int32Array(memory, 0, HEAD_WORDS);
    this.#body = new Uint8Array(memory, 4 * HEAD_WORDS);
  }

  /**
   * Makes a call from the main thread. No other call may be pending.
   *
   * @returns The reply's bytes, allocated from Node's buffer pool; `closed` if the call must be sent as a message; or
   * `later` if it was accepted and the reply will arrive as a message.
   */
  call({ id, slot, operation, bytes }: ChannelCall, waitMs = CALLER_WAITS_MS): Uint8Array | 'closed' | 'later' {
    const head = this.#head;
    if (bytes.length > REQUEST_BYTES || Atomics.load(head, STATE) !== OPEN) return 'closed';
    head[SLOT] = slot;
    head[OPERATION] = operation;
    head[LENGTH] = bytes.length;
    head[ID] = id;
    this.#body.set(bytes);
    if (!this.#change(OPEN, CALLED)) return 'closed';
    // A late notification for the previous call can wake us early. That only makes this call use the slow path.
    Atomics.wait(head, STATE, CALLED, waitMs);
    if (this.#change(CALLED, ABANDONED) || head[LENGTH] < 0) return 'later';
    const { buffer, byteOffset, length } = Buffer.from(this.#body.subarray(0, head[LENGTH]));
    return new Uint8Array(buffer, byteOffset, length);
  }

  /**
   * Call on the main thread before posting a message, because the worker reads no messages while it waits here. Calling
   * it afterwards could close the channel that the message has just reopened.
   */
  beforePost(): void {
    Atomics.add(this.#head, POSTED, 1);
    this.#change(OPEN, CLOSED);
  }

  /** Call in the worker for each message received. */
  messageReceived(): void {
    this.#received = (this.#received + 1) | 0;
  }

  /**
   * Serves calls in the worker until a message is posted or the time is up.
   *
   * @param answer Runs a call, whose bytes are a view of the shared memory.
   * @param post Sends a reply that is null, too large or late.
   */
  serve<Reply extends Uint8Array | null>(
    answer: (call: ChannelCall) => Reply,
    post: (id: number, reply: Reply) => void,
    forMs = WORKER_WAITS_MS,
  ): void {
    const head = this.#head;
    const until = performance.now() + forMs;
    Atomics.store(head, STATE, OPEN);
    while (this.#waitForCall(until)) {
      const id = head[ID]!;
      const bytes = this.#body.subarray(0, head[LENGTH]);
      const reply = answer({ id, slot: head[SLOT]!, operation: head[OPERATION]!, bytes });
      const fits = reply !== null && reply.length <= REPLY_BYTES;
      if (fits) this.#body.set(reply);
      head[LENGTH] = fits ? reply.length : -1;
      // Close in the same atomic step. Otherwise a caller that always beats `#waitForCall` could keep the worker here
      // forever.
      const next = performance.now() < until ? OPEN : CLOSED;
      const isAwaited = this.#change(CALLED, next);
      if (!isAwaited) Atomics.store(head, STATE, next);
      if (!isAwaited || !fits) post(id, reply);
    }
  }

  /** Waits for a call. Returns false if the channel closed instead. */
  #waitForCall(until: number): boolean {
    const head = this.#head;
    // The worker opens before it reads `POSTED`, and the main thread increments `POSTED` before it closes, so at least
    // one of them sees the other.
    while (Atomics.load(head, STATE) === OPEN && Atomics.load(head, POSTED) === this.#received) {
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
