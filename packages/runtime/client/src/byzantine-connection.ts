import { codes, HyperSyncError, isHyperSyncError, toHex, type JsonValue } from '@hypersync/base';
import {
  connectClient,
  isMisconfigured,
  type StoreConnection,
  type ExecuteOptions,
  type ClientWatchEvent,
  type ClientOptions,
  type CommittedAnswer,
  type NodeConnection,
  type ResumePosition,
  type ProposeRequest,
  type ReadRequest,
  type ValuesAnswer,
} from '@hypersync/network';
import {
  isStoreQuery,
  type KeyWatchBatch,
  type KeyWatchRequest,
  type OperationAnswer,
  type OperationList,
  type PersonalDataRequest,
  type PersonalDataResult,
  type SnapshotReceipt,
  type StoreRequest,
  type StoreResponse,
} from '@hypersync/kv-model';
import { askForPersonalData, personalFingerprintOf } from './agreed-personal-data.ts';
import { fingerprintOf, lowestOf } from './agreed-response.ts';
import { asSent } from './retry.ts';

/**
 * Connection for the Byzantine fault model. Sends each request to every node and accepts f + 1 matching replies, at
 * least one of which comes from a correct node (Castro and Liskov 1999, section 4.1). A write carries the same session
 * and sequence to every node, so it takes effect once.
 */
export class ByzantineConnection implements StoreConnection {
  readonly #connections: readonly (NodeConnection & StoreConnection)[];
  readonly #threshold: number;
  /** The connections that have failed because of their address or the CA. */
  readonly #misconfigured = new Set<StoreConnection>();
  readonly #connectForWatches: () => StoreConnection;
  #forWatches: StoreConnection | null = null;
  #personalChanges = 0;
  #isClosed = false;

  /**
   * @throws HS-1007 unless there are at least 2f + 1 distinct addresses, so that the correct nodes alone can supply f +
   * 1 replies.
   * @param forWatches Opens the connection for watches, which are not compared here.
   */
  constructor(options: ClientOptions, faulty: number, forWatches: () => StoreConnection) {
    const addresses = [...new Set(options.addresses)];
    if (!Number.isSafeInteger(faulty) || faulty < 1 || addresses.length < 2 * faulty + 1) {
      const message = `Tolerating ${faulty} faulty nodes requires at least ${2 * faulty + 1} distinct node addresses.`;
      throw new HyperSyncError(codes.invalidConfiguration, message);
    }
    this.#connections = addresses.map((address) => connectClient({ ...options, addresses: [address] }));
    this.#threshold = faulty + 1;
    this.#connectForWatches = forWatches;
  }

  get address(): string | null {
    return this.#connections.find(({ address }) => address !== null)?.address ?? null;
  }

  propose(request: ProposeRequest): Promise<CommittedAnswer> {
    const fingerprint = ({ position, result }: CommittedAnswer): string =>
      JSON.stringify([position, result === null ? null : toHex(result)]);
    // `current` is dropped: correct nodes may differ in it, so it cannot be verified.
    return this.#agreed((connection) => connection.propose(request), fingerprint).then(
      ({ current: _current, ...agreed }) => agreed,
      this.#isClosed ? undefined : markSent,
    );
  }

  read(request: ReadRequest): Promise<ValuesAnswer> {
    // Correct nodes may be at different log indexes, so the index is not compared. The guarantee class and the causal
    // context are, because `Client.update` depends on them.
    const fingerprint = ({ values, position }: ValuesAnswer): string =>
      JSON.stringify([
        values.map(toHex),
        position.class,
        position.epoch,
        position.class === 'causal' && position.context,
      ]);
    return this.#agreed((connection) => connection.read(request), fingerprint);
  }

  watch(from?: ResumePosition): AsyncIterableIterator<ClientWatchEvent> {
    return this.#watcher.watch(from);
  }

  execute(request: StoreRequest, options?: ExecuteOptions): Promise<StoreResponse> {
    const isQuery = isStoreQuery(request);
    const agreed = this.#agreed(
      (connection) => connection.execute(request, options),
      // Each node collects its own signatures for a receipt.
      ({ receipt: _receipt, ...response }) => fingerprintOf(response, isQuery),
      lowestOf,
    );
    return isQuery || this.#isClosed ? agreed : agreed.catch(markSent);
  }

  watchKeys(request: KeyWatchRequest): AsyncIterableIterator<KeyWatchBatch> {
    return this.#watcher.watchKeys(request);
  }

  /** Each change goes to the next node, so that a retry does not depend on a faulty one. */
  personalData(request: PersonalDataRequest): Promise<PersonalDataResult> {
    const candidates = this.#candidates;
    return askForPersonalData(
      request,
      (change) => {
        const connection = candidates[this.#personalChanges++ % candidates.length]!;
        return this.#from(connection, connection.personalData(change));
      },
      (query) => this.#agreed((connection) => connection.personalData(query), personalFingerprintOf),
    );
  }

  operations(): Promise<OperationList> {
    return this.#agreed(
      (connection) => connection.operations(),
      (list) => JSON.stringify(list),
    );
  }

  call(): Promise<OperationAnswer> {
    return Promise.reject(needsOneNode());
  }

  restore(): Promise<SnapshotReceipt> {
    return Promise.reject(needsOneNode());
  }

  status(): Promise<JsonValue> {
    return Promise.any(this.#connections.map((one) => this.#from(one, one.status()))).catch(firstReason);
  }

  /**
   * Sends the command to every node, because Byzantine members do not end an epoch on a request that only one node
   * received.
   */
  admin(command: string, body: JsonValue): Promise<JsonValue> {
    return this.#agreed(
      (connection) => connection.admin(command, body),
      () => 'done',
    );
  }

  leave(cause?: HyperSyncError): void {
    // Each of the other connections has a single address.
    this.#forWatches?.leave(cause);
  }

  close(): void {
    this.#isClosed = true;
    this.#forWatches?.close();
    for (const connection of this.#connections) connection.close();
  }

  /** The connections to choose from for a request to a single node. */
  get #candidates(): readonly StoreConnection[] {
    const connected = this.#connections.filter(({ address }) => address !== null);
    if (connected.length > 0) return connected;
    const possible = this.#connections.filter((connection) => !this.#misconfigured.has(connection));
    return possible.length > 0 ? possible : this.#connections;
  }

  get #watcher(): StoreConnection {
    return this.#isClosed ? this.#connections[0]! : (this.#forWatches ??= this.#connectForWatches());
  }

  /** Settles like one node's answer. A wrong address counts as a node that is down, until more than f are wrong. */
  #from<T>(connection: StoreConnection, answer: Promise<T>): Promise<T> {
    if (connection.address !== null) {
      this.#misconfigured.delete(connection);
      return answer;
    }

    return answer.catch((error: HyperSyncError) => {
      if (!isMisconfigured(error)) throw error;
      this.#misconfigured.add(connection);
      if (this.#misconfigured.size >= this.#threshold) throw error;
      throw new HyperSyncError(error.code, error.message, { hint: error.hint });
    });
  }

  /**
   * Settles as soon as f + 1 nodes return the same value or the same error code.
   * @param combine Makes the result from the matching values. By default it is the last of them.
   * @throws HS-2215 once no reply can reach f + 1 matches.
   */
  #agreed<T>(
    ask: (connection: StoreConnection) => Promise<T>,
    fingerprint: (answer: T) => string,
    combine = (answers: readonly T[]): T => answers.at(-1)!,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      // Votes are counted by certified node ID, because one node may answer at several addresses.
      const votes = new Map<string, Set<string | NodeConnection>>();
      const answers = new Map<string, T[]>();
      let open = this.#connections.length;
      const count = (from: NodeConnection, what: string, settle: () => void): void => {
        const voters = (votes.get(what) ?? new Set()).add(from.node ?? from);
        votes.set(what, voters);
        open--;
        if (voters.size >= this.#threshold) return settle();
        if ([...votes.values()].every(({ size }) => size + open < this.#threshold)) reject(disagreement(votes.size));
      };
      for (const from of this.#connections) {
        this.#from(from, ask(from))
          .then((answer) => {
            const what = `value ${fingerprint(answer)}`;
            const matching = [...(answers.get(what) ?? []), answer];
            answers.set(what, matching);
            count(from, what, () => resolve(combine(matching)));
          })
          .catch((error: unknown) => count(from, `error ${errorFingerprint(error)}`, () => reject(error)));
      }
    });
  }
}

function errorFingerprint(error: unknown): string {
  return isHyperSyncError(error) ? `${error.code} ${error.details['retryable'] === true}` : 'unexpected';
}

/**
 * Marks a transient error as `sent`: while some nodes were busy or unreachable, the others may have accepted the write.
 */
function markSent(error: unknown): never {
  if (!isHyperSyncError(error) || (error.details['retryable'] !== true && error.code !== codes.connectionLost))
    throw error;
  throw asSent(error, error.code === codes.inFlightLimitReached ? codes.requestTimeout : error.code);
}

function disagreement(distinct: number): HyperSyncError {
  const message = `The nodes returned ${distinct} different replies, and no reply came from enough nodes.`;
  return new HyperSyncError(codes.repliesDisagree, message, { details: { retryable: true, sent: true } });
}

function firstReason(error: unknown): never {
  throw error instanceof AggregateError ? (error.errors.find(isMisconfigured) ?? error.errors[0]) : error;
}

/** Without total order, each node would carry the request out, and correct nodes may answer differently. */
function needsOneNode(): HyperSyncError {
  return new HyperSyncError(
    codes.unsupportedOperation,
    'The answers of several nodes to this request cannot be compared.',
    {
      hint: 'Connect to a node that you trust, without the option faulty.',
    },
  );
}
