import { createHash, type Hash } from 'node:crypto';
import { inspect, isDeepStrictEqual } from 'node:util';
import { isNativeError, isPromise, isUint8Array } from 'node:util/types';
import { codes, HyperSyncError, isHyperSyncError } from '@hypersync/base';
import { chunkEnd, MAX_CHUNK_FACTOR } from '@hypersync/base/content-chunks';
import { kindOf } from '@hypersync/base/options';
import { fallbackIf } from '@hypersync/base/system-error';
import type { KeyedValues } from '@hypersync/interface';
import type { LogPosition } from '@hypersync/kv-model';
import { decodeApplicationCommand, isCheckpointRequest } from '@hypersync/kv-model';
import { isStreaming, type Machine, type StateMachine } from './state-machine.ts';

export const CHUNK_BYTES: number = 4 * 1024 * 1024;
/** This much of a streamed snapshot is copied before the next command, so that later commands cannot change it. */
const COPIED_BYTES = 16 * 1024 * 1024;
/** Commands wait for that copy at most this long, because all members pause together, and a stream may never end. */
const COPY_MS = 1000;

/** How an epoch uses an application's state machine. */
export interface ApplicationRules {
  readonly version: number;
  /** Whether checkpoints come from `snapshotChunks`, instead of being cut from the result of `snapshot`. */
  readonly streams: boolean;
  /** Whether the log has the format of application-commands.ts. Otherwise each value is a plain command. */
  readonly hasKeys: boolean;
}

type Chunks = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

/** The state that an object had before any node used it. */
interface FirstState {
  readonly rules: ApplicationRules;
  readonly chunks: readonly Uint8Array[];
  /** The same state in the form of the object's newest rules; null if they fail. */
  readonly newest: readonly Uint8Array[] | null;
}

const firstStates = new WeakMap<StateMachine, FirstState>();

/**
 * Guards an application's state machine, which is the least tested code of a member. It checks and copies what the
 * methods return, and reports their exceptions as the application's (HS-2064). After a change has failed halfway, it
 * refuses every call until a snapshot has been restored.
 */
export class Application implements Machine {
  readonly own: StateMachine;
  readonly outgrows?: NonNullable<Machine['outgrows']>;
  readonly entries?: NonNullable<Machine['entries']>;
  readonly load?: NonNullable<Machine['load']>;
  /** Counts how often the state has been replaced. Chunks that are read across such a change may be mixed. */
  generation = 0;
  #rules: ApplicationRules;
  #condition: 'usable' | 'restoring' | 'broken' = 'usable';
  readonly #copying = new Set<Promise<void>>();

  constructor(own: StateMachine, rules: Partial<ApplicationRules> = {}) {
    this.own = own;
    this.#rules = { version: 1, streams: isStreaming(own), hasKeys: false, ...rules };
    if (own.outgrows !== undefined)
      this.outgrows = (value, bytes) => this.#query('outgrows', () => own.outgrows!(this.#decode(value).value, bytes));
    if (own.entries !== undefined) this.entries = () => this.#query('entries', () => own.entries!().map(copyEntry));
    if (own.load !== undefined) this.load = (entries) => this.#replace('load', () => own.load!(entries.map(copyEntry)));
  }

  get rules(): ApplicationRules {
    return this.#rules;
  }

  /** Whether a change has failed halfway. */
  get isBroken(): boolean {
    return this.#condition === 'broken';
  }

  /** False from the start of a restore, or from a failure, until a snapshot has been restored. */
  get isUsable(): boolean {
    return this.#condition === 'usable';
  }

  /** What the next command must wait for while the start of an asynchronous snapshot is copied; otherwise null. */
  get copying(): Promise<void> | null {
    return this.#copying.size === 0 ? null : this.#copying.values().next().value!;
  }

  /** Refuses every call until a snapshot has been restored. */
  invalidate(): void {
    this.#condition = 'broken';
  }

  /** Adopts the rules of an epoch. The first call for an object saves its state, to which `reset` returns. */
  async enter(rules: ApplicationRules): Promise<void> {
    this.#rules = rules;
    if (firstStates.has(this.own)) return;
    const chunks = await Array.fromAsync(this.chunks());
    const newest = { ...rules, version: Math.max(...(this.own.ruleVersions ?? [1])), streams: isStreaming(this.own) };
    const convert = async (): Promise<Uint8Array[]> => Array.fromAsync(this.chunks(newest));
    const converted = isDeepStrictEqual(newest, rules)
      ? chunks
      : await convert().catch(fallbackIf(isApplicationFault, null));
    firstStates.set(this.own, { rules, chunks, newest: converted });
  }

  /** Restores the state from before the first command. */
  reset(): Promise<void> {
    const { rules, chunks } = firstStates.get(this.own)!;
    return this.open(chunks, rules);
  }

  apply(value: Uint8Array, { epoch, index }: LogPosition): Uint8Array | null {
    if (this.asksForCheckpoint(value)) return null;
    this.#requireUsable();
    const { key, value: lent } = this.#decode(value);
    const command = this.own.borrows === true ? lent : copyOf(lent);
    try {
      const result = this.own.apply(command, { epoch, index, key, version: this.#rules.version }) ?? null;
      return result === null ? null : copyResult(result);
    } catch (cause) {
      this.#condition = 'broken';
      throw failure(`apply() failed on command ${index} of epoch ${epoch}`, cause, APPLY_HINT);
    }
  }

  /** Whether a decided value makes the members take a checkpoint. */
  asksForCheckpoint(value: Uint8Array): boolean {
    return this.#rules.hasKeys && isCheckpointRequest(value);
  }

  read(query: string): readonly Uint8Array[] {
    return this.#query('read', () => {
      const values = awaitless(this.own.read(query, { version: this.#rules.version }));
      if (!Array.isArray(values)) throw new TypeError(`it returned ${kindOf(values)} instead of an array`);
      return values.map(copyResult);
    });
  }

  snapshot({ version }: ApplicationRules = this.#rules): Uint8Array {
    return this.#query('snapshot', () => copyOf(bytesOf(this.own.snapshot({ version }))));
  }

  restore(snapshot: Uint8Array, { version }: ApplicationRules = this.#rules): void {
    this.#replace('restore', () => this.own.restore(copyOf(snapshot), { version }));
  }

  /** Returns the present state in chunks that belong to the caller, and that later commands do not change. */
  chunks(rules: ApplicationRules = this.#rules, copiedBytes: number = COPIED_BYTES): Chunks {
    if (!rules.streams) return cut(this.snapshot(rules));
    return this.#query('snapshotChunks', () => {
      const chunks = awaitless(this.own.snapshotChunks!({ version: rules.version }));
      if (!(Symbol.iterator in chunks)) return this.#copyAhead(copyChunks([], chunks), copiedBytes);
      const rest = Iterator.from(chunks);
      const copied: Uint8Array[] = [];
      for (let bytes = 0; bytes < copiedBytes; bytes += copied.at(-1)!.length) {
        const next = rest.next();
        if (next.done === true) return copied;
        copied.push(copyChunk(next.value));
      }
      return copyChunks(copied, rest);
    });
  }

  /** Whether the present state is the one that the object had before any node used it. */
  async isInitial(): Promise<boolean> {
    const { rules, chunks, newest } = firstStates.get(this.own)!;
    const isUnchanged = rules.version === this.#rules.version && rules.streams === this.#rules.streams;
    const first = Buffer.concat(isUnchanged ? chunks : (newest ?? chunks));
    let at = 0;
    for await (const chunk of this.chunks()) if (!first.subarray(at, (at += chunk.length)).equals(chunk)) return false;
    return at === first.length;
  }

  /**
   * Replaces the state with what `chunks` has returned under these rules, and checks that it gives that snapshot again.
   * A comparison would miss a part that all members lose alike. Errors of the source pass unchanged.
   */
  async open(chunks: Chunks, rules: ApplicationRules = this.#rules): Promise<void> {
    this.#condition = 'restoring';
    this.generation++;
    const given = createHash('sha256');
    if (rules.streams) await this.#restoreChunks(hashing(chunks, given), rules);
    else this.restore(Buffer.concat(await Array.fromAsync(hashing(chunks, given))), rules);
    // The applications of feature version 5 had no way to declare a new form of their snapshots.
    if (!rules.hasKeys) return;
    const taken = createHash('sha256');
    try {
      const again = hashing(this.chunks(rules), taken);
      this.#condition = 'restoring';
      for await (const _ of again);
      if (!taken.digest().equals(given.digest())) throw roundTripFailure(rules);
      this.#condition = 'usable';
    } catch (thrown) {
      this.invalidate();
      throw thrown;
    }
  }

  /**
   * Tries the snapshot with which the next epoch would start, and returns to the present state. A streamed snapshot
   * cannot be tried, because commands would arrive in between.
   */
  rehearse(next: ApplicationRules): void {
    if (this.#rules.streams || next.streams) return;
    const [present, converted] = [this.snapshot(), this.snapshot(next)];
    const roundTrip = (snapshot: Uint8Array, rules: ApplicationRules): void => {
      this.restore(snapshot, rules);
      this.#condition = Buffer.compare(this.snapshot(rules), snapshot) === 0 ? 'usable' : 'broken';
      if (this.isBroken) throw roundTripFailure(rules);
    };
    try {
      roundTrip(converted, next);
    } finally {
      roundTrip(present, this.#rules);
    }
  }

  #copyAhead(chunks: AsyncGenerator<Uint8Array>, copiedBytes: number): Chunks {
    const first = takeBytes(chunks, copiedBytes);
    const { promise: copying, resolve } = Promise.withResolvers<void>();
    const release = (): void => {
      clearTimeout(timer);
      this.#copying.delete(copying);
      resolve();
    };
    const timer = setTimeout(release, COPY_MS);
    this.#copying.add(copying);
    // The reader of the chunks gets the error.
    first.then(release, release);
    return (async function* (): AsyncGenerator<Uint8Array> {
      await using rest = chunks;
      yield* await first;
      yield* rest;
    })();
  }

  async #restoreChunks(chunks: Chunks, { version }: ApplicationRules): Promise<void> {
    let unread: unknown = null;
    const lend = async function* (): AsyncGenerator<Uint8Array> {
      try {
        for await (const chunk of chunks) yield new Uint8Array(chunk);
      } catch (thrown) {
        throw (unread = thrown);
      }
    };
    try {
      await this.own.restoreChunks!(lend(), { version });
    } catch (cause) {
      throw unread ?? failure('restoreChunks() failed', cause);
    }
    // The application may have caught the error, and gone on with part of the state.
    if (unread !== null) throw unread;
    this.#condition = 'usable';
  }

  #decode(value: Uint8Array): ReturnType<typeof decodeApplicationCommand> {
    return this.#rules.hasKeys ? decodeApplicationCommand(value) : { key: null, value };
  }

  /** Calls a method that does not change the state. */
  #query<T>(method: keyof StateMachine, call: () => T): T {
    this.#requireUsable();
    try {
      return awaitless(call());
    } catch (cause) {
      throw failure(`${method}() failed`, cause);
    }
  }

  /** Calls a method that replaces the whole state. */
  #replace(method: keyof StateMachine, call: () => unknown): void {
    this.#condition = 'broken';
    this.generation++;
    try {
      awaitless(call());
    } catch (cause) {
      throw failure(`${method}() failed`, cause);
    }
    this.#condition = 'usable';
  }

  #requireUsable(): void {
    if (this.#condition !== 'usable')
      throw new HyperSyncError(codes.nodeNotRunning, "The application's state machine is being restored.");
  }
}

/** Whether an error is the application's own. */
export function isApplicationFault(thrown: unknown): thrown is HyperSyncError {
  return isHyperSyncError(thrown) && thrown.code === codes.applicationFailed;
}

const MAX_REASON_LENGTH = 300;
const APPLY_HINT =
  'Change apply() so that it returns a result for this command, and start the member with that code. The command is in the log, and nothing is lost.';

function failure(what: string, cause: unknown, hint?: string): HyperSyncError {
  const reason = (isNativeError(cause) ? `${cause.name}: ${cause.message}` : inspect(cause))
    .slice(0, MAX_REASON_LENGTH)
    .replace(/\.$/, '');
  return new HyperSyncError(codes.applicationFailed, `The application's ${what}: ${reason}.`, {
    cause,
    ...(hint !== undefined && { hint }),
  });
}

function roundTripFailure({ version, streams }: ApplicationRules): HyperSyncError {
  const [restore, snapshot] = streams ? ['restoreChunks', 'snapshotChunks'] : ['restore', 'snapshot'];
  const message = `The application's ${restore}() has not restored a snapshot of version ${version}: ${snapshot}() then returns other bytes.`;
  return new HyperSyncError(codes.applicationFailed, message, {
    hint: `Make ${restore}() replace the whole state, in the same order. To change the form of the snapshot, add a version of the rules. No data is lost.`,
  });
}

async function* hashing(chunks: Chunks, hash: Hash): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    hash.update(chunk);
    yield chunk;
  }
}

function awaitless<T>(result: T): T {
  if (!isPromise(result)) return result;
  // The error below reports the mistake, so a later rejection must not end the process as well.
  result.catch(() => {});
  throw new TypeError('it returned a promise, but must be synchronous');
}

function bytesOf(result: unknown): Uint8Array {
  if (isUint8Array(result)) return result;
  throw new TypeError(`it returned ${kindOf(awaitless(result))} instead of a Uint8Array`);
}

/** Copies into memory of its own. A view or a pooled Buffer would keep a larger buffer alive. */
function copyOf(bytes: Uint8Array): Buffer {
  const copy = Buffer.alloc(bytes.length);
  copy.set(bytes);
  return copy;
}

/** Copies bytes that go back to the application's callers, who may rely on their class. */
function copyResult(result: unknown): Uint8Array {
  return Buffer.isBuffer(result) ? copyOf(result) : new Uint8Array(bytesOf(result));
}

function copyEntry({ key, values }: KeyedValues): KeyedValues {
  return { key, values: values.map(copyResult) };
}

/**
 * Cuts a snapshot by its content into a few dozen chunks, or more if they would be too large. The next checkpoint then
 * writes and sends only those that have changed.
 */
function* cut(snapshot: Uint8Array): Generator<Uint8Array> {
  const share = 2 ** Math.floor(Math.log2(snapshot.length / 64));
  const minBytes = Math.min(Math.max(share, 2048), CHUNK_BYTES / MAX_CHUNK_FACTOR);
  for (let start = 0; start < snapshot.length;)
    yield snapshot.subarray(start, (start = chunkEnd(snapshot, start, minBytes)));
}

function copyChunk(chunk: unknown): Uint8Array {
  const bytes = bytesOf(chunk);
  if (bytes.length > 0 && bytes.length <= CHUNK_BYTES) return copyOf(bytes);
  throw new RangeError(`a chunk has ${bytes.length} bytes instead of 1 to ${CHUNK_BYTES}`);
}

async function takeBytes(chunks: AsyncIterator<Uint8Array, unknown>, atLeast: number): Promise<readonly Uint8Array[]> {
  const taken: Uint8Array[] = [];
  for (let bytes = 0; bytes < atLeast; bytes += taken.at(-1)!.length) {
    const next = await chunks.next();
    if (next.done === true) break;
    taken.push(next.value);
  }
  return taken;
}

async function* copyChunks(copied: readonly Uint8Array[], rest: Chunks): AsyncGenerator<Uint8Array> {
  yield* copied;
  try {
    for await (const chunk of rest) yield copyChunk(chunk);
  } catch (cause) {
    throw failure('snapshotChunks() failed', cause);
  }
}
