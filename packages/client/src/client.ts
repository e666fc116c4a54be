import {
  codes,
  HyperSyncError,
  isHyperSyncError,
  LIMITS,
  systemRandom,
  type JsonValue,
  type ErrorCode,
} from '@hypersync/base';
import {
  extended,
  NEW_SESSION,
  type NodeId,
  type Position,
  type ReadLevel,
  type SessionToken,
} from '@hypersync/interface';
import {
  connectClient,
  demandKey,
  SessionPool,
  within,
  type ClientConnection,
  type ClientOptions,
  type CommittedAnswer,
  type Place,
  type ProposeRequest,
} from '@hypersync/network';
import { FollowLeader, sendsOn } from './follow-leader.ts';
import { SeveralNodes } from './byzantine-connection.ts';
import { SteadyWatch, type WatchNews } from './resumable-watch.ts';
import { bytesOf, comparisonOf, Value, type Writable } from './value.ts';

export type ConnectOptions = ClientOptions & {
  /** For each call with all its repetitions, milliseconds; default 10,000. */
  readonly timeoutMs?: number;
  /**
   * So many nodes may lie, with a mechanism that bears it: every node is asked, and believed is what one more than these say alike. Takes the
   * addresses of at least `2 * faulty + 1` nodes. What `watch` tells stays the word of one, and so does a `certificate` until it is checked.
   */
  readonly faulty?: number;
  /** False: a busy client, too, stays with the first node that answers, such as the one next to it. Default: it goes to the leader. */
  readonly followsLeader?: boolean;
  /** What another client had seen and written, which this one goes on from: its `session`. */
  readonly session?: SessionToken;
};

export interface WriteOptions {
  /** Total order: only if the key holds this; null: only if it holds nothing. */
  readonly expected?: Writable | undefined;
  readonly timeoutMs?: number;
}

export interface Written<T> {
  /** False only where `expected` was not what the key held; everything else that goes wrong is thrown. */
  readonly success: boolean;
  readonly value: T;
  readonly position: Position;
  /** What convinces others of the decision, with `isDecided` of the mechanism's package; empty where it has no such proof. */
  readonly certificate: Uint8Array;
  readonly node: NodeId;
}

export interface Found {
  /** The newest; undefined where the key holds nothing. */
  readonly value: Value | undefined;
  /** All, where the mechanism keeps siblings of concurrent writes. */
  readonly values: readonly Value[];
  readonly position: Position;
  readonly node: NodeId;
}

const DEFAULT_TIMEOUT_MS = 10_000;
/** After an error that may pass, before the same is asked again. */
const RETRY_MS = 50;
/** From a node that was given the operation and has no answer: it may have taken effect, as when the connection was lost. */
const UNCERTAIN: readonly ErrorCode[] = [
  codes.requestTimeout,
  codes.nodeNotRunning,
  codes.clusterStopped,
  codes.noQuorum,
];
/** Asked again, the same may have an answer. */
const PASSING: readonly ErrorCode[] = [codes.connectionLost, ...UNCERTAIN];
/** Whoever is told one of these knows that a write may have taken effect. */
const OPEN_ENDED = [...PASSING, codes.writeOutcomeUnknown, codes.repliesDisagree];

/**
 * A cluster from outside. Finds a node that answers, changes to another when it is lost or cut off, and repeats what has no answer. A write
 * takes effect once: where there is no order of all operations, which would tell a repetition, one that may have taken effect is not repeated, but
 * thrown back (HS-2058).
 */
export class Client {
  readonly #connection: ClientConnection;
  readonly #timeoutMs: number;
  /** Nodes to go to, from one that is out. */
  readonly #hasOthers: boolean;
  readonly #sessions: SessionPool;
  #session: SessionToken;

  constructor(options: ConnectOptions) {
    this.#connection = connectionFor(options);
    this.#hasOthers = options.addresses.length > 1;
    this.#timeoutMs = options.timeoutMs ?? DEFAULT_TIMEOUT_MS;
    this.#sessions = new SessionPool(options.random ?? systemRandom);
    this.#session = options.session ?? NEW_SESSION;
  }

  /**
   * What this client has seen and written, where effects never show before their causes: whichever node it asks next has that first. Plain
   * data, so that another process can go on from it.
   */
  get session(): SessionToken {
    return this.#session;
  }

  /**
   * Writes a value under a key and waits until the cluster has agreed on it. Throws HS-2017 when there is no agreement in time
   * (it may still come), HS-2058 when it may have come and must not be repeated, HS-2018 and HS-2019 for what the mechanism refuses, HS-2210
   * to HS-2213 for what the service does.
   */
  async propose<T extends Writable>(key: string, value: T, options: WriteOptions = {}): Promise<Written<T>> {
    const { expected } = comparisonOf(options);
    const request = expected === undefined ? {} : ({ kind: 'compare', ...(expected && { expected }) } as const);
    const { result, position, certificate, node } = await this.#write(
      { key, value: bytesOf(value), ...request },
      options,
    );
    return { success: expected === undefined || result?.[0] === 1, value, position, certificate, node };
  }

  /**
   * Writes what `merge` makes of the values that are there, in place of exactly those: the way out of siblings, and of writes that pass each
   * other. `merge` is asked again when somebody was faster. Throws HS-2019 where the mechanism knows neither an order nor siblings.
   */
  async update<T extends Writable>(
    key: string,
    merge: (values: readonly Value[]) => T,
    options: Pick<WriteOptions, 'timeoutMs'> = {},
  ): Promise<Written<T>> {
    const deadline = performance.now() + (options.timeoutMs ?? this.#timeoutMs);
    for (;;) {
      const { values, position } = await this.read(key, options);
      const value = merge(values);
      if (position.class === 'causal') {
        const { result: _result, ...facts } = await this.#write(
          { key, value: bytesOf(value), seen: position },
          options,
        );
        return { success: true, value, ...facts };
      }
      const there = values.at(-1)?.bytes ?? null;
      const written = await this.propose(key, value, { ...options, expected: there });
      if (written.success) return written;
      if (performance.now() >= deadline) throw new HyperSyncError(codes.requestTimeout, `Others keep writing ${key}.`);
    }
  }

  /**
   * Changes a replicated object (crdt): a counter, set, map, text or list. The mutation is what `encodeMutation` of the mechanism's package makes; whatever others
   * do to the object at the same time counts, too.
   */
  async mutate(key: string, mutation: Uint8Array, options: Pick<WriteOptions, 'timeoutMs'> = {}): Promise<void> {
    await this.#write({ key, value: mutation, kind: 'mutate' }, options);
  }

  /** Takes a key away, where the mechanism can. False only where `expected` was not what it held. */
  async delete(key: string, options: WriteOptions = {}): Promise<boolean> {
    const { expected } = comparisonOf(options);
    const kind = expected === undefined ? 'delete' : 'compare-delete';
    const request = { key, value: new Uint8Array(), kind, ...(expected && { expected }) } as const;
    const { result } = await this.#write(request, options);
    return expected === undefined || result?.[0] === 1;
  }

  /** An operation for a state machine of your own, or a value that is only to be ordered; its answer. */
  async submit(command: Writable, options: Pick<WriteOptions, 'timeoutMs'> = {}): Promise<Value | null> {
    const { result } = await this.#write({ value: bytesOf(command) }, options);
    return result === null ? null : new Value(result);
  }

  /** At the given level; default: the strongest that the mechanism has. */
  async read(key: string, options: { readonly level?: ReadLevel; readonly timeoutMs?: number } = {}): Promise<Found> {
    const { level, timeoutMs } = options;
    demandKey(key, Number.MAX_SAFE_INTEGER);
    const request = level === undefined ? { key } : { key, level };
    // Who wants whatever there is waits for nothing.
    const after = (): object => (level === 'eventual' ? {} : this.#after);
    const answer = await this.#repeat(timeoutMs, () => this.#connection.read({ ...request, ...after() }));
    this.#follow(answer.position);
    const values = answer.values.map((bytes) => new Value(bytes));
    return { ...answer, values, value: values.at(-1) };
  }

  /**
   * Decisions from now on, or from one on, and what else happens on the node that this client talks to. When that is lost it goes on at
   * another one; decisions that are missing then are told as a gap. Throws HS-2213 when no node answers in the time of a call.
   */
  watch(from?: Place): AsyncIterableIterator<WatchNews> {
    return new SteadyWatch((next) => this.#connection.watch(next), this.#timeoutMs, from);
  }

  /** The node's report: mechanism, leader, members, how many may still fail. */
  status(): Promise<JsonValue> {
    return this.#repeat(undefined, () => this.#connection.status());
  }

  /** For administrators: `plan` and `migrate`, each with `{ mechanism }`. */
  admin(command: string, body: JsonValue): Promise<JsonValue> {
    return this.#connection.admin(command, body);
  }

  close(): void {
    this.#connection.close();
  }

  async #write(request: Omit<ProposeRequest, 'session'>, { timeoutMs }: WriteOptions): Promise<CommittedAnswer> {
    const { key, value, expected } = request;
    if (key !== undefined) demandKey(key);
    // Beyond the largest message a node would end the connection, and with it everything else that is under way.
    const bytes = value.length + (expected?.length ?? 0);
    if (bytes > LIMITS.proposalBytes)
      throw new HyperSyncError(codes.limitExceeded, `The write has ${bytes} bytes, more than ${LIMITS.proposalBytes}.`);
    let repeated = false;
    const propose = (id: number, sequence: number, repeats: number): Promise<CommittedAnswer> => {
      repeated = repeats > 0;
      const marked = { session: { id, sequence }, ...request };
      const isPlain = !repeated && this.#session.epoch === 0;
      return this.#connection.propose(isPlain ? marked : { ...marked, ...(repeated && { repeats }), ...this.#after });
    };
    try {
      const answer = await this.#sessions.use((id, sequence) =>
        this.#repeat(timeoutMs, (repeats) => propose(id, sequence, repeats)),
      );
      this.#follow(answer.position);
      return answer;
    } catch (error) {
      // What refuses the repetition says nothing of what came before it.
      throw repeated && isHyperSyncError(error) ? openEnded(error) : error;
    }
  }

  get #after(): { readonly after?: SessionToken } {
    return this.#session.epoch === 0 ? {} : { after: this.#session };
  }

  #follow(position: Position): void {
    if (position.class === 'causal') this.#session = extended(this.#session, position);
  }

  /** `call` is told how long ago, in milliseconds, it was first made in a way that may have had an effect; 0 for never. */
  async #repeat<T>(timeoutMs: number = this.#timeoutMs, call: (repeats: number) => Promise<T>): Promise<T> {
    const deadline = performance.now() + timeoutMs;
    let since: number | null = null;
    let reason: HyperSyncError | null = null;
    // Not made beforehand: an error's stack costs more than a request.
    const late = (): Promise<never> =>
      Promise.reject(reason ?? new HyperSyncError(codes.requestTimeout, 'The cluster did not answer in time.'));
    for (;;) {
      const now = performance.now();
      const left = deadline - now;
      try {
        return await within(call(since === null ? 0 : Math.ceil(now - since)), left, late);
      } catch (error) {
        const goesOn = isPassing(error) || (this.#hasOthers && sendsOn(error));
        if (!goesOn || deadline - performance.now() <= RETRY_MS) throw error;
        if (sendsOn(error)) this.#connection.leave();
        reason = openEnded(error);
        if (error.details['sent'] === true || UNCERTAIN.includes(error.code)) since ??= now;
      }
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
    }
  }
}

function connectionFor(options: ConnectOptions): ClientConnection {
  const { faulty = 0, followsLeader = true } = options;
  if (faulty !== 0) return new SeveralNodes(options, faulty);
  if (!followsLeader || options.addresses.length < 2) return connectClient(options);
  return new FollowLeader(options.addresses, (addresses) => connectClient({ ...options, addresses }));
}

/** An error that leaves open whether a write took effect, out of one that may not. */
function openEnded(error: HyperSyncError): HyperSyncError {
  if (OPEN_ENDED.includes(error.code)) return error;
  return new HyperSyncError(
    codes.requestTimeout,
    `The cluster did not answer in time, and said before: ${error.message}`,
    {
      cause: error,
    },
  );
}

function isPassing(error: unknown): error is HyperSyncError {
  return (
    isHyperSyncError(error) &&
    error.details['closed'] !== true &&
    (error.details['retryable'] === true || PASSING.includes(error.code))
  );
}
