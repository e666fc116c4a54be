import { codes, isHyperSyncError, type HyperSyncError, type JsonValue, type ErrorCode } from '@hypersync/base';
import {
  within,
  type ClientConnection,
  type ClientNews,
  type CommittedAnswer,
  type Place,
  type ProposeRequest,
  type ReadRequest,
  type ValuesAnswer,
} from '@hypersync/network';

/** Between two looks for the leader, at least: whoever asks little gains less than a connection costs. */
const CALLS = 100;
const PAUSE_MS = 5000;
/** For a node to say who it is. */
const ANSWER_MS = 2000;
/** The node is cut off, was removed, or has lost its data: the others may do well. */
export function sendsOn(error: unknown): error is HyperSyncError {
  const nodeFailures: readonly ErrorCode[] = [codes.noQuorum, codes.nodeNotInCluster, codes.storageCorrupt];
  return isHyperSyncError(error) && nodeFailures.includes(error.code);
}

/**
 * Talks to the leader once it is busy, which saves each call two messages between members. Any node answers correctly, so nothing waits for the
 * search, and nothing is lost when it fails: the connection that it began with stays, and takes over when the leader's is gone.
 */
export class FollowLeader implements ClientConnection {
  readonly #addresses: readonly string[];
  readonly #connect: (addresses: readonly string[]) => ClientConnection;
  readonly #now: () => number;
  readonly #first: ClientConnection;
  /** By address. Those of former leaders stay: calls may be open on them. */
  readonly #others = new Map<string, ClientConnection>();
  #chosen: ClientConnection;
  #calls = 0;
  #nextLook = 0;
  /** Only calls find out that a node is cut off, so they stay where the watch is. */
  #watches = false;
  #closed = false;

  /** `now`: milliseconds on a clock that never goes back. */
  constructor(
    addresses: readonly string[],
    connect: (addresses: readonly string[]) => ClientConnection,
    now = (): number => performance.now(),
  ) {
    this.#addresses = addresses;
    this.#connect = connect;
    this.#now = now;
    this.#chosen = this.#first = connect(addresses);
  }

  get address(): string | null {
    return this.#current().address;
  }

  propose(request: ProposeRequest): Promise<CommittedAnswer> {
    this.#count();
    return this.#ask((connection) => connection.propose(request));
  }

  read(request: ReadRequest): Promise<ValuesAnswer> {
    // A weaker read is answered by the node that is asked.
    if ((request.level ?? 'linearizable') === 'linearizable') this.#count();
    return this.#ask((connection) => connection.read(request));
  }

  watch(from?: Place): AsyncIterableIterator<ClientNews> {
    this.#watches = true;
    return this.#current().watch(from);
  }

  status(): Promise<JsonValue> {
    return this.#current().status();
  }

  /** Where members may lie it counts who was asked: that is not left to who once led. */
  admin(command: string, body: JsonValue): Promise<JsonValue> {
    return this.#first.admin(command, body);
  }

  leave(): void {
    // Done by the call that was refused, which knew where.
  }

  close(): void {
    this.#closed = true;
    for (const connection of [this.#first, ...this.#others.values()]) connection.close();
  }

  #ask<T>(call: (connection: ClientConnection) => Promise<T>): Promise<T> {
    const connection = this.#current();
    return call(connection).catch((error: unknown) => {
      if (sendsOn(error)) {
        if (connection === this.#chosen) this.#chosen = this.#first;
        connection.leave();
      }
      throw error;
    });
  }

  #current(): ClientConnection {
    if (this.#chosen.address === null) this.#chosen = this.#first;
    return this.#chosen;
  }

  #count(): void {
    if (++this.#calls % CALLS !== 0 || this.#watches || this.#now() < this.#nextLook) return;
    this.#nextLook = Number.POSITIVE_INFINITY;
    void this.#look().finally(() => (this.#nextLook = this.#now() + PAUSE_MS));
  }

  async #look(): Promise<void> {
    const { forwardsTo: leader } = await reportOf(this.#current());
    if (typeof leader !== 'string') return;
    for (const address of this.#addresses) {
      if (this.#closed || (await this.#chooses(address, leader))) return;
    }
  }

  /** Members know each other by name, and clients know them by address: only the node itself can say which it is. */
  async #chooses(address: string, leader: string): Promise<boolean> {
    const known = address === this.#first.address ? this.#first : this.#others.get(address);
    const connection = known ?? this.#connect([address]);
    if (known === undefined) this.#others.set(address, connection);
    const leads = (await reportOf(connection)).node === leader;
    if (leads && !this.#watches) this.#chosen = connection;
    else if (known === undefined) {
      this.#others.delete(address);
      connection.close();
    }
    return leads;
  }
}

/** Empty where there is no answer. */
async function reportOf(
  connection: ClientConnection,
): Promise<{ readonly node?: unknown; readonly forwardsTo?: unknown }> {
  const report = await within(connection.status(), ANSWER_MS, () => null).catch(() => null);
  return (report ?? {}) as object;
}
