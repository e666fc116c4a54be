/** A client stream with unread replies. `unread` shrinks without notification as the client reads. */
export interface Reader {
  readonly unread: number;
  disconnect(): void;
}

/** Limits on requests in flight (a count) and on their total size (bytes). */
export interface QuotaLimits {
  readonly requests: number;
  readonly requestBytes: number;
  /** Maximum bytes of unread replies. */
  readonly answerBytes: number;
}

/** In-flight quota of one client across all its connections. */
export class Quota {
  readonly #limits: QuotaLimits;
  #requests = 0;
  #requestBytes = 0;
  /** Unread bytes of each reader when last sampled. */
  readonly #readers = new Map<Reader, number>();
  /** Sum of the samples, which is an upper bound on the current total. */
  #unread = 0;

  constructor(limits: QuotaLimits) {
    this.#limits = limits;
  }

  /** Reserves quota for a request. Returns false, and reserves nothing, if that would exceed a limit. */
  open(bytes: number): boolean {
    const { requests, requestBytes } = this.#limits;
    if (this.#requests >= requests || this.#requestBytes + bytes > requestBytes) return false;
    this.#requests++;
    this.#requestBytes += bytes;
    return true;
  }

  /** Releases the quota of an answered request. */
  close(bytes: number): void {
    this.#requests--;
    this.#requestBytes -= bytes;
  }

  /**
   * Records that a reader has more unread replies. If the total exceeds the limit, disconnects the reader with the
   * most.
   */
  onReply(reader: Reader): void {
    this.#sample(reader);
    if (this.#unread > this.#limits.answerBytes) {
      for (const each of this.#readers.keys()) this.#sample(each);
      if (this.#unread > this.#limits.answerBytes) this.#slowest()?.disconnect();
    }
  }

  remove(reader: Reader): void {
    this.#unread -= this.#readers.get(reader) ?? 0;
    this.#readers.delete(reader);
  }

  #sample(reader: Reader): void {
    const { unread } = reader;
    this.#unread += unread - (this.#readers.get(reader) ?? 0);
    this.#readers.set(reader, unread);
  }

  #slowest(): Reader | undefined {
    return [...this.#readers].reduce((most, each) => (each[1] > most[1] ? each : most))[0];
  }
}
