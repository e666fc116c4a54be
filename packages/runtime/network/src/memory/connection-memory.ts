const KIB = 1024;

/** The resident memory of what a client keeps open. */
export const COSTS = {
  /** With TLS and HTTP/2. */
  connection: 128 * KIB,
  /** An HTTP/2 stream or an HTTP request, with a request and a response that are too small to be counted. */
  call: 20 * KIB,
  /** A watch, or a lease renewal on a stream. */
  watch: 6 * KIB,
} as const;

/** The names under which callers are counted until they have authenticated. No client can have them. */
export const ANONYMOUS = { connections: '\0connections', calls: '\0calls' } as const;

/**
 * How much memory a client may hold, as a multiple of the memory that is still free. The factors rise with the
 * importance of a use. A client that has all the connections and watches it can get (`lasting`) can therefore still
 * make calls (`passing`), and a client that has all the calls can still renew its leases (`urgent`).
 */
const FACTORS = { anonymous: 0.75, lasting: 2, passing: 6, urgent: 10 } as const;

/** The kind of use for which a client asks for memory. */
export type Tenure = keyof typeof FACTORS;

/**
 * The memory of connections, open calls, watches and input that has not been admitted. A shortage is refused and not
 * waited out, because waiting itself uses this memory. A client's limit is a multiple of the free memory, so some is
 * always left for the next client.
 */
export class ConnectionMemory {
  readonly limit: number;
  used = 0;
  refusals = 0;
  readonly #clients = new Map<string, number>();

  constructor(limit: number) {
    this.limit = limit;
  }

  hasRoom(client: string, bytes: number, tenure: Tenure): boolean {
    return (this.#clients.get(client) ?? 0) + bytes <= FACTORS[tenure] * (this.limit - this.used - bytes);
  }

  /** Returns false, and counts a refusal, if the client has no room. */
  take(client: string, bytes: number, tenure: Tenure): boolean {
    const hasRoom = this.hasRoom(client, bytes, tenure);
    if (hasRoom) this.add(client, bytes);
    else this.refusals++;
    return hasRoom;
  }

  /** Counts memory whether or not there is room. */
  add(client: string, bytes: number): void {
    this.used += bytes;
    this.#clients.set(client, (this.#clients.get(client) ?? 0) + bytes);
  }

  free(client: string, bytes: number): void {
    this.add(client, -bytes);
  }
}
