import { HyperSyncError, isHyperSyncError, toHex, type JsonValue } from '@hypersync/base';
import {
  connectClient,
  type ClientConnection,
  type ClientNews,
  type ClientOptions,
  type CommittedAnswer,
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
  readonly #connections: readonly ClientConnection[];
  readonly #enough: number;

  /** Throws HS-1007 where the honest ones among the addresses could not convince. */
  constructor(options: ClientOptions, faulty: number) {
    const addresses = [...new Set(options.addresses)];
    if (!Number.isSafeInteger(faulty) || faulty < 1 || addresses.length < 2 * faulty + 1) {
      const message = `With ${faulty} faulty nodes it takes the addresses of at least ${2 * faulty + 1} different ones.`;
      throw new HyperSyncError('HS-1007', message);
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
    return this.#agreed((connection) => connection.propose(request), words);
  }

  read(request: ReadRequest): Promise<ValuesAnswer> {
    const words = ({ values }: ValuesAnswer): string => JSON.stringify(values.map(toHex));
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
      const said = new Map<string, number>();
      let open = this.#connections.length;
      const hear = (what: string, settle: () => void): void => {
        const count = (said.get(what) ?? 0) + 1;
        said.set(what, count);
        open--;
        if (count >= this.#enough) return settle();
        if (Math.max(...said.values()) + open < this.#enough) reject(dissent(said.size));
      };
      for (const connection of this.#connections) {
        ask(connection).then(
          (answer) => hear(`said ${words(answer)}`, () => resolve(answer)),
          (error: unknown) => hear(`refused ${isHyperSyncError(error) ? error.code : ''}`, () => reject(error)),
        );
      }
    });
  }
}

function dissent(opinions: number): HyperSyncError {
  const message = `The nodes gave ${opinions} different answers, and none of them often enough.`;
  return new HyperSyncError('HS-2215', message, { details: { retryable: true, sent: true } });
}

function firstReason(error: unknown): never {
  throw error instanceof AggregateError ? error.errors[0] : error;
}
