import type { JsonValue } from '@hypersync/base';
import {
  withDeadline,
  type StoreConnection,
  type ClientWatchEvent,
  type CommittedAnswer,
  type ResumePosition,
  type ProposeRequest,
  type ReadRequest,
  type ValuesAnswer,
  type ExecuteOptions,
} from '@hypersync/network';
import type {
  KeyWatchBatch,
  KeyWatchRequest,
  OperationAnswer,
  OperationCall,
  OperationList,
  PersonalDataRequest,
  PersonalDataResult,
  SnapshotPart,
  SnapshotReceipt,
  StoreRequest,
  StoreResponse,
} from '@hypersync/kv-model';
import { isNodeFailure } from './retry.ts';

/**
 * Minimum number of calls, and minimum pause, between two leader lookups. A quiet client gains less than a new
 * connection costs.
 */
const CALLS = 100;
const PAUSE_MS = 5000;
/** Timeout for a node's status reply. */
const STATUS_TIMEOUT_MS = 2000;

/**
 * Connection that switches to the leader once the client is busy, saving two messages between members per call. Any
 * node answers correctly, so no call waits for the lookup and a failed lookup is harmless. The initial connection stays
 * open and takes over if the leader's is lost.
 */
export class FollowLeader implements StoreConnection {
  readonly #addresses: readonly string[];
  readonly #connect: (addresses: readonly string[]) => StoreConnection;
  readonly #now: () => number;
  readonly #first: StoreConnection;
  /** Connections by address. Those to former leaders stay open because calls may be in flight on them. */
  readonly #others = new Map<string, StoreConnection>();
  #chosen: StoreConnection;
  #calls = 0;
  /** The earliest time of the next lookup. */
  #nextLookup = 0;
  #isLookingUp = false;
  /** Calls are the first to detect a partitioned node, so once a watch is open, calls stay on the watched node. */
  #watches = false;
  #closed = false;

  /**
   * @param first A connection that fails over between all addresses.
   * @param now Monotonic clock, in ms.
   */
  constructor(
    addresses: readonly string[],
    connect: (addresses: readonly string[]) => StoreConnection,
    first: StoreConnection = connect(addresses),
    now = (): number => performance.now(),
  ) {
    this.#addresses = addresses;
    this.#connect = connect;
    this.#now = now;
    this.#chosen = this.#first = first;
  }

  get address(): string | null {
    return this.#chooseConnection().address;
  }

  propose(request: ProposeRequest): Promise<CommittedAnswer> {
    this.#countCall();
    return this.#ask((connection) => connection.propose(request));
  }

  read(request: ReadRequest): Promise<ValuesAnswer> {
    // Weaker reads are served locally and gain nothing from the leader.
    if ((request.level ?? 'linearizable') === 'linearizable') this.#countCall();
    return this.#ask((connection) => connection.read(request));
  }

  watch(from?: ResumePosition): AsyncIterableIterator<ClientWatchEvent> {
    this.#watches = true;
    return this.#watch((connection) => connection.watch(from));
  }

  execute(request: StoreRequest, options: ExecuteOptions = {}): Promise<StoreResponse> {
    if ((options.level ?? 'linearizable') === 'linearizable') this.#countCall();
    return this.#ask((connection) => connection.execute(request, options));
  }

  watchKeys(request: KeyWatchRequest): AsyncIterableIterator<KeyWatchBatch> {
    return this.#watch((connection) => connection.watchKeys(request));
  }

  personalData(request: PersonalDataRequest): Promise<PersonalDataResult> {
    this.#countCall();
    return this.#ask((connection) => connection.personalData(request));
  }

  operations(): Promise<OperationList> {
    return this.#ask((connection) => connection.operations());
  }

  call(call: OperationCall, options: ExecuteOptions): Promise<OperationAnswer> {
    return this.#ask((connection) => connection.call(call, options));
  }

  restore(part: SnapshotPart): Promise<SnapshotReceipt> {
    return this.#ask((connection) => connection.restore(part));
  }

  status(): Promise<JsonValue> {
    return this.#chooseConnection().status();
  }

  /**
   * Uses the initial connection. Under Byzantine faults it matters which node received the command, so that must not
   * depend on who led.
   */
  admin(command: string, body: JsonValue): Promise<JsonValue> {
    return this.#first.admin(command, body);
  }

  leave(): void {
    // Nothing to do: `#ask` has already left the connection on which the call failed.
  }

  close(): void {
    this.#closed = true;
    for (const connection of [this.#first, ...this.#others.values()]) connection.close();
  }

  #watch<T>(open: (connection: StoreConnection) => AsyncIterableIterator<T>): AsyncIterableIterator<T> {
    const connection = this.#chooseConnection();
    const watch = open(connection);
    return {
      [Symbol.asyncIterator]() {
        return this;
      },
      next: () => this.#ask(() => watch.next(), connection),
      return: async () => (await watch.return?.()) ?? { done: true, value: undefined },
    };
  }

  #ask<T>(call: (connection: StoreConnection) => Promise<T>, connection = this.#chooseConnection()): Promise<T> {
    return call(connection).catch((error: unknown) => {
      if (isNodeFailure(error)) {
        if (connection === this.#chosen) this.#chosen = this.#first;
        connection.leave(error);
      }
      throw error;
    });
  }

  #chooseConnection(): StoreConnection {
    if (this.#chosen.address === null) this.#chosen = this.#first;
    return this.#chosen;
  }

  #countCall(): void {
    if (++this.#calls % CALLS !== 0 || this.#watches || this.#isLookingUp || this.#now() < this.#nextLookup) return;
    this.#isLookingUp = true;
    void this.#findLeader().finally(() => {
      this.#isLookingUp = false;
      this.#nextLookup = this.#now() + PAUSE_MS;
    });
  }

  async #findLeader(): Promise<void> {
    const { forwardsTo: leader } = await statusOf(this.#chooseConnection());
    if (typeof leader !== 'string') return;
    for (const address of this.#addresses) {
      if (this.#closed || (await this.#tryAddress(address, leader))) return;
    }
  }

  /**
   * Switches to `address` if it is the leader's. The leader is known by node ID and clients know only addresses, so
   * each node has to be asked for its ID.
   */
  async #tryAddress(address: string, leader: string): Promise<boolean> {
    const known = address === this.#first.address ? this.#first : this.#others.get(address);
    const connection = known ?? this.#connect([address]);
    if (known === undefined) this.#others.set(address, connection);
    const leads = (await statusOf(connection)).node === leader;
    if (leads && !this.#watches) this.#chosen = connection;
    else if (known === undefined) {
      this.#others.delete(address);
      connection.close();
    }
    return leads;
  }
}

/** Returns the node's status, or an empty object if the node does not give it in time. */
async function statusOf(
  connection: StoreConnection,
): Promise<{ readonly node?: unknown; readonly forwardsTo?: unknown }> {
  // Following the leader only saves a hop, so after any error the client just stays with its current node.
  const report = await withDeadline(connection.status(), STATUS_TIMEOUT_MS, () => null).catch(() => null);
  return (report ?? {}) as object;
}
