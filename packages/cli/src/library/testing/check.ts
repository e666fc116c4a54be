/** @file Runs sample commands on several objects of a state machine, as members would, and compares the objects. */
import { isUint8Array } from 'node:util/types';
import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { checkStateMachine, type StateMachine } from '@hypersync/host';
import { Probe, show, within, type Command, type Snapshot } from './probe.ts';

/** A command without a key, or the key and the value of a keyed write. A string stands for its UTF-8 bytes. */
export type SampleCommand = string | Uint8Array | { readonly key?: string; readonly value: string | Uint8Array };

/** What can be seen of a state machine after a command. */
interface Step {
  readonly result: Uint8Array | null;
  readonly snapshot: Snapshot;
  /** The answer to each query. */
  readonly answers: readonly (readonly Uint8Array[])[];
}

/** How a second object differs from the first, and the likely fault if it then behaves differently. */
interface Trial {
  readonly subject: string;
  readonly hint: string;
}

const TRIALS = {
  repeated: {
    subject: 'a second member',
    hint: 'Use no clock, randomness or variable outside the object. Put times and IDs into the command.',
  },
  unobserved: {
    subject: 'a member that took no snapshots and answered no queries',
    hint: 'Change the state only in apply and restore.',
  },
  streamed: {
    subject: 'a member that applied the next command before it read the chunks',
    hint: 'Capture the state in the call of snapshotChunks(), and not when the chunks are read.',
  },
  restored: {
    subject: 'a new object that restored the snapshot',
    hint: 'Put everything that apply and read use into the snapshot, and restore all of it in the same order.',
  },
  replaced: {
    subject: 'a used object that restored the snapshot',
    hint: 'Make restore replace the whole state, instead of adding to it.',
  },
} as const satisfies Record<string, Trial>;

/** The clocks of the members are this far ahead or behind: about 40 years, and no whole number of any unit. */
const CLOCK_SHIFT_MS = 1_234_567_890_123;
/** How many restores are followed by all later commands. The others are followed by one, so the cost stays linear. */
const LONG_REPLAYS = 32;

/** See `checkStateMachine`. The state machine's `Date` and `Math` are those of `globals`. */
export async function checkIn(
  globals: typeof globalThis,
  create: () => StateMachine,
  samples: readonly SampleCommand[],
  queries: readonly string[] = [],
): Promise<void> {
  if (typeof create !== 'function' || create() === create())
    throw refusal('a function that returns a new state machine on every call', 'Pass one such as () => new Ledger().');
  if (!Array.isArray(samples) || samples.length === 0)
    throw refusal('at least one command', 'Pass an array with commands of every kind, also invalid ones.');
  if (queries.some((query) => typeof query !== 'string'))
    throw refusal('queries that are strings', 'Pass the keys that clients read.');
  const commands = samples.map(commandOf);
  const machine = create();
  checkStateMachine(machine);
  const { ruleVersions: versions = [1] } = machine;
  if (versions.length === 0) throw refusal('a state machine with a version', 'List a version, or remove ruleVersions.');
  let previous: Snapshot | null = null;
  for (const version of versions.toSorted((a, b) => a - b)) {
    const run = { globals, create, commands, queries, version };
    const last = await new Comparison({ ...run, origin: null }).run();
    // A cluster that raises the version goes on from a snapshot of the version before.
    if (previous !== null) await new Comparison({ ...run, origin: previous }).run();
    previous = last;
  }
}

function commandOf(sample: SampleCommand, index: number): Command {
  const isBytes = (value: unknown): value is string | Uint8Array => typeof value === 'string' || isUint8Array(value);
  const { key, value, ...others } = isBytes(sample) ? { value: sample } : { ...sample };
  if (!isBytes(value) || (key !== undefined && typeof key !== 'string') || Object.keys(others).length > 0)
    throw refusal(
      `a string, a Uint8Array or { key, value } as command ${index + 1}`,
      'Encode the command as your clients do, for example with JSON.stringify.',
    );
  return { key: key ?? null, value: typeof value === 'string' ? toUtf8(value) : value, number: index + 1 };
}

function refusal(need: string, hint: string): HyperSyncError {
  return new HyperSyncError(codes.invalidArgument, `checkStateMachine needs ${need}.`, { hint });
}

interface Run {
  readonly globals: typeof globalThis;
  readonly create: () => StateMachine;
  readonly commands: readonly Command[];
  readonly queries: readonly string[];
  readonly version: number;
  /** The state before the first command, or null for that of a new object. */
  readonly origin: Snapshot | null;
}

/** Records one object's way through the commands, and requires other objects to take the same way. */
class Comparison {
  readonly #run: Run;
  /** The first object after each number of commands, from none to all. */
  readonly #expected: Step[] = [];

  constructor(run: Run) {
    this.#run = run;
  }

  /** Returns the last snapshot. */
  async run(): Promise<Snapshot> {
    const { commands } = this.#run;
    const first = await this.#open(-CLOCK_SHIFT_MS, 0);
    this.#expected.push(await this.#observe(first, null));
    for (const command of commands) this.#expected.push(await this.#observe(first, first.apply(command)));

    await this.#follow(await this.#open(), TRIALS.repeated, 0, commands.length);
    await this.#checkUnobserved();
    await this.#checkStreams();
    const stride = Math.ceil(commands.length / LONG_REPLAYS);
    for (const [count, { snapshot }] of this.#expected.entries()) {
      const fresh = this.#probe();
      await fresh.restore(snapshot, commands[count - 1] ?? null);
      await this.#follow(fresh, TRIALS.restored, count, count % stride === 0 ? commands.length : count + 1);
    }
    for (let count = 0; count <= commands.length; count += stride) {
      await first.restore(this.#expected[count]!.snapshot, commands[count - 1] ?? null);
      await this.#follow(first, TRIALS.replaced, count, commands.length);
    }
    return this.#expected.at(-1)!.snapshot;
  }

  /** Compares an object that has `from` commands in its state, and again after each command up to `to`. */
  async #follow(probe: Probe, trial: Trial, from: number, to: number): Promise<void> {
    const origin = from === 0 ? 'the initial state' : `command ${from}`;
    const isRestored = trial === TRIALS.restored || trial === TRIALS.replaced;
    const named = isRestored ? { ...trial, subject: `${trial.subject} of ${origin}` } : trial;
    this.#compare(probe, named, from, await this.#observe(probe, this.#expected[from]!.result));
    for (const command of this.#run.commands.slice(from, to))
      this.#compare(probe, named, command.number, await this.#observe(probe, probe.apply(command)));
  }

  /** Members take snapshots and answer queries at different times, so neither may change the state. */
  async #checkUnobserved(): Promise<void> {
    const { commands } = this.#run;
    const check = async (count: number): Promise<void> => {
      const probe = await this.#open();
      for (const command of commands.slice(0, count))
        this.#compare(probe, TRIALS.unobserved, command.number, { result: probe.apply(command) });
      this.#compare(probe, TRIALS.unobserved, count, { snapshot: await probe.startSnapshot()() });
    };
    try {
      await check(commands.length);
    } catch (thrown) {
      // The state may have differed earlier, when nothing could look at it.
      for (let count = 1; count < commands.length; count++) await check(count);
      throw thrown;
    }
  }

  async #checkStreams(): Promise<void> {
    const probe = await this.#open();
    for (const command of this.#run.commands) {
      const readSnapshot = probe.startSnapshot();
      probe.apply(command);
      this.#compare(probe, TRIALS.streamed, command.number - 1, { snapshot: await readSnapshot() });
    }
  }

  async #observe(probe: Probe, result: Uint8Array | null): Promise<Step> {
    const snapshot = await probe.startSnapshot()();
    const answers = this.#run.queries.map((query) => probe.read(query));
    return { result, snapshot, answers };
  }

  #compare(probe: Probe, { subject, hint }: Trial, count: number, seen: Partial<Step>): void {
    const expected = this.#expected[count]!;
    const { result = expected.result, snapshot = expected.snapshot, answers = expected.answers } = seen;
    const listOf = (bytes: Uint8Array | null): readonly Uint8Array[] => (bytes === null ? [] : [bytes]);
    const parts = [
      ['result', listOf(result), listOf(expected.result)] as const,
      ['snapshot', snapshot.chunks, expected.snapshot.chunks] as const,
      ...this.#run.queries.map(
        (query, index) => [`answer to ${JSON.stringify(query)}`, answers[index]!, expected.answers[index]!] as const,
      ),
    ];
    for (const [what, actual, wanted] of parts) {
      const difference = differenceOf(actual, wanted);
      if (difference !== null) throw probe.failure(`${subject} has another ${what}, ${difference}.`, hint);
    }
  }

  async #open(clockShift?: number, firstRandom?: number): Promise<Probe> {
    const probe = this.#probe(clockShift, firstRandom);
    if (this.#run.origin !== null) await probe.restore(this.#run.origin, null);
    return probe;
  }

  #probe(clockShift = CLOCK_SHIFT_MS, firstRandom = 1 - Number.EPSILON): Probe {
    const { create, version, globals } = this.#run;
    const surroundings = { globals, clockShift, firstRandom };
    return new Probe(within(surroundings, create), version, surroundings);
  }
}

/** Shows where two lists of buffers first differ, or returns null if they are equal. */
function differenceOf(actual: readonly Uint8Array[], wanted: readonly Uint8Array[]): string | null {
  for (let index = 0; index < Math.max(actual.length, wanted.length); index++) {
    const [one, other] = [actual[index], wanted[index]];
    if (one === undefined || other === undefined)
      return `${one ? show(one) : 'nothing'} instead of ${other ? show(other) : 'nothing'}`;
    if (Buffer.compare(one, other) === 0) continue;
    const at = one.findIndex((byte, place) => byte !== other[place]);
    const from = Math.max(0, (at < 0 ? one.length : at) - 40);
    return `${show(one, from)} instead of ${show(other, from)}`;
  }
  return null;
}
