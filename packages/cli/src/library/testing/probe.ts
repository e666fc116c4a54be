/** @file Calls one object of an application's state machine as a node does, but with another clock and luck. */
import { codes, HyperSyncError } from '@hypersync/base';
import { Application, isApplicationFault, type StateMachine } from '@hypersync/host';
import { encodePlainCommand, encodeWrite } from '@hypersync/kv-model';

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

/** A snapshot, and the version that wrote it. */
export interface Snapshot {
  readonly chunks: readonly Uint8Array[];
  readonly version: number;
}

const SHOWN_BYTES = 80;

/** Shows bytes in a message. */
export function show(bytes: Uint8Array, from = 0): string {
  const text = JSON.stringify(Buffer.from(bytes.subarray(from, from + SHOWN_BYTES)).toString());
  return `${from > 0 ? '...' : ''}${text}${bytes.length > from + SHOWN_BYTES ? '...' : ''}`;
}

/** One object of a state machine under one version of its rules. Its methods return copies. */
export class Probe {
  readonly #application: Application;
  readonly #surroundings: Surroundings;
  /** The last command in the state, or null before the first. */
  #last: Command | null = null;

  constructor(machine: StateMachine, version: number, surroundings: Surroundings) {
    this.#application = new Application(machine, { version, hasKeys: true });
    this.#surroundings = surroundings;
  }

  apply(command: Command): Uint8Array | null {
    this.#last = command;
    const { key, value, number: index } = command;
    const decided = key === null ? encodePlainCommand(value) : encodeWrite({ key, value });
    const lent = Buffer.from(decided);
    const result = this.#call(() => this.#application.apply(lent, { epoch: 1, index }));
    if (!lent.equals(decided)) throw this.failure('apply modified its command.', 'Copy it, or remove borrows.');
    // A node uses the buffer again, each for something else.
    lent.fill(255 * this.#surroundings.firstRandom);
    return result;
  }

  read(query: string): readonly Uint8Array[] {
    return this.#call(() => this.#application.read(query));
  }

  /** Starts a snapshot, and returns the function that reads it. A node applies further commands in between. */
  startSnapshot(): () => Promise<Snapshot> {
    const { rules } = this.#application;
    // No chunk is copied at once, so that a small state shows the faults of a large one.
    const chunks = this.#call(() => this.#application.chunks(rules, 0));
    return async () => ({ chunks: await this.#await(Array.fromAsync(chunks)), version: rules.version });
  }

  /** Restores the snapshot that was taken after `last`. */
  async restore({ chunks, version }: Snapshot, last: Command | null): Promise<void> {
    this.#last = last;
    const rules = { ...this.#application.rules, version };
    if (rules.streams) await this.#await(this.#call(() => this.#application.open(chunks, rules)));
    else this.#call(() => this.#application.restore(Buffer.concat(chunks), rules));
  }

  /** Returns the error for a problem at the current command. */
  failure(problem: string, hint: string, cause?: unknown): HyperSyncError {
    const { version } = this.#application.rules;
    const message = `The state machine failed ${placeOf(this.#last)}, under version ${version}: ${problem}`;
    const details = { command: this.#last?.number ?? 0, version };
    return new HyperSyncError(codes.stateMachineCheckFailed, message, { hint, details, cause });
  }

  #call<T>(body: () => T): T {
    try {
      return within(this.#surroundings, body);
    } catch (thrown) {
      return this.#report(thrown);
    }
  }

  #await<T>(pending: Promise<T>): Promise<T> {
    return pending.catch((thrown: unknown) => this.#report(thrown));
  }

  #report(thrown: unknown): never {
    if (!isApplicationFault(thrown)) throw thrown;
    const hint = 'See the stack of the cause. To reject a command, return a result that says so.';
    throw this.failure(thrown.message.replace(/^The application's /, ''), hint, thrown.cause);
  }
}

function placeOf(command: Command | null): string {
  if (command === null) return 'before the first command';
  const key = command.key === null ? '' : `key ${JSON.stringify(command.key)}, `;
  return `at command ${command.number} (${key}${show(command.value)})`;
}

/** Runs synchronous code with a member's own clock and luck, so that even a rare or coarse use of them shows. */
export function within<T>({ globals, clockShift, firstRandom }: Surroundings, body: () => T): T {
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
