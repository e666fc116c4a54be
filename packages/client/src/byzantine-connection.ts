import { codes, HyperSyncError, isHyperSyncError, toHex, type JsonValue } from '@hypersync/base';
import {
  connectClient,
  type ClientConnection,
  type ClientNews,
  type ClientOptions,
  type CommittedAnswer,
  type NodeConnection,
  type Place,
  type ProposeRequest,
  type ReadRequest,
  type ValuesAnswer,
} from '@hypersync/network';

/**
 * Asks every node at once, for clusters whose members may lie: what one more than the `faulty` say alike, an honest one says (Castro and
 * Liskov 1999, section 4.1). A write is the same operation at all of them, so it takes effect once.
 */
export class SeveralNodes implements ClientConnection {
  readonly #connections: readonly NodeConnection[];
  readonly #enough: number;

  /** Throws HS-1007 where the honest ones among the addresses could not convince. */
  constructor(options: ClientOptions, faulty: number) {
    const addresses = [...new Set(options.addresses)];
    if (!Number.isSafeInteger(faulty) || faulty < 1 || addresses.length < 2 * faulty + 1) {
      const message = `With ${faulty} faulty nodes it takes the addresses of at least ${2 * faulty + 1} different ones.`;
      throw new HyperSyncError(codes.invalidConfiguration, message);
    }
    this.#connections = addresses.map((address) => connectClient({ ...options, addresses: [address] }));
    this.#enough = faulty + 1;
  }

  get address(): string | null {
    return this.#connections.find(({ address }) => address !== null)?.address ?? null;
  }

  propose(request: ProposeRequest): Promise<CommittedAnswer> {
    const words = ({ position, result }: CommittedAnswer): string =>
      JSON.stringify([position, result === null ? null : toHex(result)]);
    return this.#agreed((connection) => connection.propose(request), words).catch(maybeTaken);
  }

  read(request: ReadRequest): Promise<ValuesAnswer> {
    // Honest ones are not equally far. But an update goes by the class, and by a causal context.
    const words = ({ values, position }: ValuesAnswer): string =>
      JSON.stringify([
        values.map(toHex),
        position.class,
        position.epoch,
        position.class === 'causal' && position.context,
      ]);
    return this.#agreed((connection) => connection.read(request), words);
  }

  /** Of one node, which may leave things out or make them up: a reason to read, and no more. */
  watch(from?: Place): AsyncIterableIterator<ClientNews> {
    const open = this.#connections.find(({ address }) => address !== null) ?? this.#connections[0]!;
    return open.watch(from);
  }

  status(): Promise<JsonValue> {
    return Promise.any(this.#connections.map((connection) => connection.status())).catch(firstReason);
  }

  /** At all of them: members that may lie do not end an epoch at the word of one operator's node. */
  admin(command: string, body: JsonValue): Promise<JsonValue> {
    return this.#agreed(
      (connection) => connection.admin(command, body),
      () => 'done',
    );
  }

  leave(): void {
    // Each has one address.
  }

  close(): void {
    for (const connection of this.#connections) connection.close();
  }

  /** As soon as enough say the same, in a value or in the code of a refusal. Throws HS-2215 when they cannot any more. */
  #agreed<T>(ask: (connection: ClientConnection) => Promise<T>, words: (answer: T) => string): Promise<T> {
    return new Promise((resolve, reject) => {
      // By who they proved to be: one may answer at several addresses.
      const said = new Map<string, Set<string | NodeConnection>>();
      let open = this.#connections.length;
      const hear = (from: NodeConnection, what: string, settle: () => void): void => {
        const voices = (said.get(what) ?? new Set()).add(from.node ?? from);
        said.set(what, voices);
        open--;
        if (voices.size >= this.#enough) return settle();
        if (said.values().every(({ size }) => size + open < this.#enough)) reject(dissent(said.size));
      };
      for (const from of this.#connections) {
        ask(from)
          .then((answer) => hear(from, `said ${words(answer)}`, () => resolve(answer)))
          .catch((error: unknown) => hear(from, `refused ${wordsOfRefusal(error)}`, () => reject(error)));
      }
    });
  }
}

function wordsOfRefusal(error: unknown): string {
  return isHyperSyncError(error) ? `${error.code} ${error.details['retryable'] === true}` : '';
}

/** That some nodes are busy or away says nothing of what the others did with a write. */
function maybeTaken(error: unknown): never {
  if (!isHyperSyncError(error) || (error.details['retryable'] !== true && error.code !== codes.connectionLost))
    throw error;
  const code = error.code === codes.inFlightLimitReached ? codes.requestTimeout : error.code;
  throw new HyperSyncError(code, error.message, {
    cause: error,
    hint: error.hint,
    details: { ...error.details, sent: true },
  });
}

function dissent(opinions: number): HyperSyncError {
  const message = `The nodes gave ${opinions} different answers, and none of them often enough.`;
  return new HyperSyncError(codes.repliesDisagree, message, { details: { retryable: true, sent: true } });
}

function firstReason(error: unknown): never {
  throw error instanceof AggregateError ? error.errors[0] : error;
}
