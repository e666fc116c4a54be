/** @file Calls one object of an application's state machine as a node does, and records what it returns. */
import { isPromise, isUint8Array } from 'node:util/types';
import { codes, HyperSyncError, sha256Hex } from '@hypersync/base';
import { kindOf } from '@hypersync/base/options';
import type { StateMachine } from '@hypersync/host';

/** A sample command as `apply` gets it. */
export interface Command {
  readonly key: string | null;
  readonly value: Uint8Array;
  /** Its place among the samples, from 1. */
  readonly number: number;
}

/** The clock and the luck of one simulated member. */
export interface Surroundings {
  readonly globals: typeof globalThis;
  /** What is added to the time, in ms. */
  readonly clockShift: number;
  /** The first result of `Math.random` in each call. Later results are random, so that a loop over them ends. */
  readonly firstRandom: number;
}

/** A snapshot, as chunks if it is streamed, and the version that wrote it. */
export interface Snapshot {
  readonly chunks: readonly Uint8Array[];
  readonly version: number;
}

const MAX_CHUNK_BYTES = 4 * 1024 * 1024;
const SHOWN_BYTES = 80;

/** Shows bytes in a message. */
export function show(bytes: Uint8Array, from = 0): string {
  const text = JSON.stringify(Buffer.from(bytes.subarray(from, from + SHOWN_BYTES)).toString());
  return `${from > 0 ? '...' : ''}${text}${bytes.length > from + SHOWN_BYTES ? '...' : ''}`;
}

/** One object of a state machine under one version of its rules. Its methods return copies. */
export class Probe {
  readonly #machine: StateMachine;
  readonly #version: number;
  readonly #surroundings: Surroundings;
  /** The last command in the state, or null before the first. */
  #last: Command | null = null;
  /** The buffers that the state machine has returned, which the node may still be using. */
  readonly #returned: { bytes: Uint8Array; digest: string; method: string; after: Command | null }[] = [];

  constructor(create: () => StateMachine, version: number, surroundings: Surroundings) {
    this.#version = version;
    this.#surroundings = surroundings;
    this.#machine = this.#call('its factory', create);
  }

  apply(command: Command): Uint8Array | null {
    this.#last = command;
    const context = { epoch: 1, index: command.number, key: command.key, version: this.#version };
    const given = Buffer.from(command.value);
    const result = this.#call('apply', () => this.#machine.apply(given, context)) ?? null;
    if (this.#machine.borrows === true) {
      if (Buffer.compare(given, command.value) !== 0)
        throw this.failure('apply modified its command.', 'Copy the command, or remove borrows.');
      // A node uses the buffer again, each for something else.
      given.fill(255 * this.#surroundings.firstRandom);
    }
    return result === null ? null : this.#take('apply', result, 'a Uint8Array or null');
  }

  read(query: string): readonly Uint8Array[] {
    const values: unknown = this.#call('read', () => this.#machine.read(query, { version: this.#version }));
    if (!Array.isArray(values)) throw this.#wrongType('read', values, 'an array');
    return values.map((value) => this.#take('read', value, 'an array of Uint8Arrays'));
  }

  /** Starts a snapshot, and returns the function that reads it. A node applies further commands in between. */
  startSnapshot(): () => Promise<Snapshot> {
    const [machine, version] = [this.#machine, this.#version];
    if (machine.snapshotChunks === undefined) {
      const bytes = this.#take(
        'snapshot',
        this.#call('snapshot', () => machine.snapshot({ version })),
        'a Uint8Array',
      );
      return async () => ({ chunks: [bytes], version });
    }
    const stream = this.#call('snapshotChunks', () => machine.snapshotChunks!({ version }));
    return () =>
      this.#await('snapshotChunks', async () => {
        const chunks: Uint8Array[] = [];
        for await (const chunk of stream) {
          chunks.push(this.#take('snapshotChunks', chunk, 'Uint8Arrays'));
          if (chunk.length === 0 || chunk.length > MAX_CHUNK_BYTES)
            throw this.failure(
              `snapshotChunks gave a chunk of ${chunk.length} bytes.`,
              'Give chunks of 1 byte to 4 MiB.',
            );
        }
        return { chunks, version };
      });
  }

  /** Restores the snapshot that was taken after `last`. */
  async restore({ chunks, version }: Snapshot, last: Command | null): Promise<void> {
    this.#last = last;
    const machine = this.#machine;
    const copies = chunks.map((chunk) => Uint8Array.from(chunk));
    if (machine.restoreChunks === undefined)
      return this.#call('restore', () => machine.restore(Buffer.from(copies[0]!), { version }));
    await this.#await('restoreChunks', () =>
      within(this.#surroundings, () => machine.restoreChunks!(ReadableStream.from(copies), { version })),
    );
  }

  /** Checks that the state machine has not modified the buffers that it returned, or only the `latest` of them. */
  checkBuffers(latest = Number.POSITIVE_INFINITY): void {
    const changed = this.#returned.slice(-latest).find(({ bytes, digest }) => sha256Hex(bytes) !== digest);
    if (changed === undefined) return;
    throw this.failure(
      `a buffer that ${changed.method} returned ${placeOf(changed.after)} has been modified.`,
      'Return a new buffer each time, and never modify it afterwards.',
    );
  }

  /** Returns the error for a problem at the current command. */
  failure(problem: string, hint: string, cause?: unknown): HyperSyncError {
    const message = `The state machine failed ${placeOf(this.#last)}, under version ${this.#version}: ${problem}`;
    const details = { command: this.#last?.number ?? 0, version: this.#version };
    return new HyperSyncError(codes.stateMachineCheckFailed, message, { hint, details, cause });
  }

  #call<T>(method: string, body: () => T): T {
    let result: T;
    try {
      result = within(this.#surroundings, body);
    } catch (thrown) {
      throw this.#threw(method, thrown);
    }
    if (!isPromise(result)) return result;
    // The failure below is what the test should report, and not an unhandled rejection.
    result.catch(() => {});
    throw this.failure(`${method} returned a promise.`, 'Return the result itself, because a node does not wait.');
  }

  async #await<T>(method: string, body: () => Promise<T>): Promise<T> {
    try {
      return await body();
    } catch (thrown) {
      const isOurs = thrown instanceof HyperSyncError && thrown.code === codes.stateMachineCheckFailed;
      throw isOurs ? thrown : this.#threw(method, thrown);
    }
  }

  #threw(method: string, thrown: unknown): HyperSyncError {
    const hint = 'See the stack of the cause. To reject a command, return a result that says so.';
    return this.failure(`${method} threw ${String(thrown)}`, hint, thrown);
  }

  #take(method: string, bytes: unknown, expected: string): Uint8Array {
    if (!isUint8Array(bytes)) throw this.#wrongType(method, bytes, expected);
    this.#returned.push({ bytes, digest: sha256Hex(bytes), method, after: this.#last });
    return Uint8Array.from(bytes);
  }

  #wrongType(method: string, value: unknown, expected: string): HyperSyncError {
    return this.failure(`${method} returned ${kindOf(value)}.`, `Return ${expected}.`);
  }
}

function placeOf(command: Command | null): string {
  if (command === null) return 'before the first command';
  const key = command.key === null ? '' : `key ${JSON.stringify(command.key)}, `;
  return `at command ${command.number} (${key}${show(command.value)})`;
}

/** Runs synchronous code with a member's own clock and luck, so that even a rare or coarse use of them shows. */
function within<T>({ globals, clockShift, firstRandom }: Surroundings, body: () => T): T {
  const { Date: RealDate, Math: math } = globals;
  const { random } = math;
  const now = (): number => RealDate.now() + clockShift;
  let draws = 0;
  math.random = () => (draws++ === 0 ? firstRandom : random());
  globals.Date = new Proxy(RealDate, {
    apply: () => new RealDate(now()).toString(),
    construct: (real, given, target) => Reflect.construct(real, given.length === 0 ? [now()] : given, target) as Date,
    get: (real, name) => (name === 'now' ? now : (Reflect.get(real, name) as unknown)),
  });
  try {
    return body();
  } finally {
    globals.Date = RealDate;
    math.random = random;
  }
}
