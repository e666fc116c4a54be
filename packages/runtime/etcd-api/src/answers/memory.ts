/** What any call may have in the transport without being counted. */
export const MIN_PIECE_BYTES = 16 * 1024;
const MAX_PIECE_BYTES = 1024 * 1024;
/** The share of the memory that the long responses divide among their next pieces. */
const PIECES_SHARE = 1 / 16;

/** While memory is short, a call that holds some is closed once its client has read nothing for this long. */
const STALL_MS = 10_000;

/** The call for which memory is held. */
export interface Holder {
  readonly clientName: string;
  /** How long its client has left output unread without reading any. */
  readonly stalledMs: number;
  closeStalled(): void;
}

/** The memory of one response. */
export class Share {
  readonly holder: Holder;
  bytes = 0;
  /** Whether the response is complete, so that only its client decides when the memory is free again. */
  isSending = false;
  /** The request that waits for memory. */
  wanted: { readonly bytes: number; readonly granted: () => void } | null = null;

  constructor(holder: Holder) {
    this.holder = holder;
  }
}

/**
 * Bounds the memory of a listener's responses. One that needs more than is free waits, and the clients take turns.
 * Unfinished responses could fill the memory and wait for each other, so one of them at a time may exceed the limit.
 */
export class ResponseMemory {
  readonly #limit: number;
  readonly #stallMs: number;
  readonly #shares = new Set<Share>();
  /** By client, in the order of their turns. */
  readonly #waiting = new Map<string, Set<Share>>();
  #used = 0;
  #sending = 0;
  #overdrawn: Share | null = null;
  #longResponses = 0;
  #timer: NodeJS.Timeout | null = null;

  constructor(limit: number, stallMs = STALL_MS) {
    this.#limit = limit;
    this.#stallMs = stallMs;
  }

  /** The size for the next piece of a long response. The more there are, the smaller it is. */
  get pieceBytes(): number {
    const even = Math.floor((this.#limit * PIECES_SHARE) / Math.max(1, this.#longResponses));
    return Math.min(Math.max(even, MIN_PIECE_BYTES), MAX_PIECE_BYTES);
  }

  /** Counts a response that is sent in pieces, until the result is disposed. */
  countLongResponse(): Disposable {
    this.#longResponses++;
    return { [Symbol.dispose]: () => void this.#longResponses-- };
  }

  /** Resolves once the share has grown by `bytes`, or has been released. */
  reserve(share: Share, bytes: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    if (share === this.#overdrawn) {
      this.add(share, bytes);
      return Promise.resolve();
    }
    share.wanted = { bytes, granted: resolve };
    const { clientName } = share.holder;
    this.#waiting.set(clientName, (this.#waiting.get(clientName) ?? new Set<Share>()).add(share));
    this.#grant();
    return promise;
  }

  /** Counts memory that is in use already, or with a negative number no longer. */
  add(share: Share, bytes: number): void {
    this.#count(share, bytes);
    this.#grant();
  }

  /** Notes that a response is complete, and needs this much from now on. */
  startSending(share: Share, bytes: number): void {
    this.#count(share, -share.bytes);
    if (this.#overdrawn === share) this.#overdrawn = null;
    share.isSending = true;
    this.add(share, bytes);
  }

  release(share: Share): void {
    this.#stopWaiting(share);
    this.startSending(share, 0);
  }

  #count(share: Share, bytes: number): void {
    if (bytes === 0) return;
    share.bytes += bytes;
    this.#used += bytes;
    if (share.isSending) this.#sending += bytes;
    if (share.bytes === 0) this.#shares.delete(share);
    else this.#shares.add(share);
  }

  #grant(): void {
    // A client that is added again moves to the end, where the iteration reaches it once more.
    for (const [client, shares] of this.#waiting) {
      const [share] = shares;
      if (share?.wanted == null) break;
      if (this.#used + share.wanted.bytes > this.#limit) {
        if (this.#overdrawn !== null || this.#sending > this.#limit / 2) break;
        this.#overdrawn = share;
      }
      this.#count(share, share.wanted.bytes);
      this.#stopWaiting(share);
      if (this.#waiting.delete(client)) this.#waiting.set(client, shares);
    }
    if (this.#isShort && this.#timer === null)
      this.#timer = setTimeout(() => this.#closeStalled(), this.#stallMs / 10).unref();
  }

  #stopWaiting(share: Share): void {
    if (share.wanted === null) return;
    share.wanted.granted();
    share.wanted = null;
    const { clientName } = share.holder;
    const shares = this.#waiting.get(clientName);
    shares?.delete(share);
    if (shares?.size === 0) this.#waiting.delete(clientName);
  }

  get #isShort(): boolean {
    return this.#waiting.size > 0 || this.#used > this.#limit;
  }

  #closeStalled(): void {
    this.#timer = null;
    // One response alone may be larger than the limit, and harms nobody until another needs memory.
    const isContended = this.#waiting.size > 0 || (this.#isShort && this.#shares.size > 1);
    if (isContended)
      for (const { holder, isSending } of this.#shares)
        if (isSending && holder.stalledMs >= this.#stallMs) holder.closeStalled();
    this.#grant();
  }
}
