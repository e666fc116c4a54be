/** Something that waits to be read, and shrinks by itself as its reader reads. */
export interface Reader {
  readonly unread: number;
  sendAway(): void;
}

/** What may be open at once; bytes unless the name says otherwise. */
export interface ShareLimits {
  readonly requests: number;
  readonly requestBytes: number;
  /** Answers that were not read. */
  readonly answerBytes: number;
}

/** What one client has open, on however many connections; or all clients together, where it is their `whole`. */
export class Share {
  readonly #limits: ShareLimits;
  readonly #whole: Share | null;
  #requests = 0;
  #requestBytes = 0;
  /** With what each held when it was last looked at. */
  readonly #readers = new Map<Reader, number>();
  /** Their sum: never less than what they hold now. */
  #unread = 0;

  constructor(limits: ShareLimits, whole: Share | null = null) {
    this.#limits = limits;
    this.#whole = whole;
  }

  /** False where a request of so many bytes is too much; then it was not counted. */
  open(bytes: number): boolean {
    const { requests, requestBytes } = this.#limits;
    if (this.#requests >= requests || this.#requestBytes + bytes > requestBytes) return false;
    if (this.#whole?.open(bytes) === false) return false;
    this.#requests++;
    this.#requestBytes += bytes;
    return true;
  }

  /** The request was answered. */
  close(bytes: number): void {
    this.#requests--;
    this.#requestBytes -= bytes;
    this.#whole?.close(bytes);
  }

  /** There is more to read. Where that is too much, whoever has left most of it is sent away. */
  grown(reader: Reader): void {
    this.#look(reader);
    if (this.#unread > this.#limits.answerBytes) {
      for (const each of this.#readers.keys()) this.#look(each);
      if (this.#unread > this.#limits.answerBytes) this.#slowest()?.sendAway();
    }
    this.#whole?.grown(reader);
  }

  gone(reader: Reader): void {
    this.#unread -= this.#readers.get(reader) ?? 0;
    this.#readers.delete(reader);
    this.#whole?.gone(reader);
  }

  #look(reader: Reader): void {
    const { unread } = reader;
    this.#unread += unread - (this.#readers.get(reader) ?? 0);
    this.#readers.set(reader, unread);
  }

  #slowest(): Reader | undefined {
    return [...this.#readers].reduce((most, each) => (each[1] > most[1] ? each : most))[0];
  }
}
