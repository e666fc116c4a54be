import {
  AbiWriter,
  decodeEffects,
  encodeInit,
  encodeInput,
  encodeNow,
  wantsClock,
  type Descriptor,
  type Effects,
  type Input,
  type MechanismInit,
  type NodeId,
} from '@hypersync/interface';
import { OPERATIONS } from '../abi.ts';

/** The part of the dispatcher that a warm-up calls. */
interface CallTarget {
  dispatch(operation: number, bytes: Uint8Array): (writer: AbiWriter) => void;
}

/** Enough members for the minimum cluster size of every mechanism. */
const MEMBERS = 4;
const PROPOSALS = 32;
/**
 * Proposals in flight. Each answer triggers a new proposal at the next member, so that the code of every role gets
 * compiled.
 */
const IN_FLIGHT = 8;
/** Limit on the steps of all members together. It keeps the warm-up short for a mechanism that decides slowly. */
const MAX_STEPS = 1_000;
/** The simulated wall time, in microseconds since the Unix epoch. Any time after a chain's genesis works. */
const WALL_TIME = 1.75e15;
const VALUE = new Uint8Array(256);
/**
 * Session IDs must be as large as real ones, because V8 deoptimizes code compiled for small integers at the first large
 * one.
 */
const SESSION = 2 ** 47;
const SIGNATURE = new Uint8Array(64).fill(1);

/**
 * Warms up a plugin by having a simulated cluster decide a few proposals through the same code path as real requests.
 * The cluster is then discarded. Without this, running cold code would be most of the pause that clients see in a
 * migration. All signatures are treated as valid.
 *
 * @returns The number of proposals answered; 0 unless the mechanism provides total order.
 */
export function warmUp(descriptor: Descriptor, init: MechanismInit, open: () => CallTarget): number {
  if (descriptor.guarantee !== 'total-order') return 0;
  const cluster = new WarmUpCluster(wantsClock(descriptor), { ...init, members: init.members.slice(0, MEMBERS) }, open);
  while (cluster.answered < PROPOSALS && cluster.steps < MAX_STEPS) if (!cluster.step()) break;
  return cluster.answered;
}

class WarmUpCluster {
  readonly #dispatchers = new Map<NodeId, CallTarget>();
  readonly #deadlines = new Map<NodeId, number | null>();
  #waiting: (readonly [NodeId, Input])[] = [];
  readonly #writer = new AbiWriter(1024 * 1024, 64 * 1024);
  readonly #wantsWallTime: boolean;
  #now: number;
  #proposed = 0;
  steps = 0;
  answered = 0;

  constructor(wantsWallTime: boolean, init: MechanismInit, open: () => CallTarget) {
    this.#wantsWallTime = wantsWallTime;
    this.#now = init.now;
    for (const { id } of init.members) this.#dispatchers.set(id, open());
    for (const [i, { id }] of init.members.entries()) {
      this.#writer.reset();
      encodeInit(this.#writer, { ...init, self: id, seed: i + 1 }, new Map());
      this.#call(id, OPERATIONS.create);
    }
    for (let i = 0; i < IN_FLIGHT; i++) this.#propose();
  }

  #propose(): void {
    if (this.#proposed === PROPOSALS) return;
    const ticket = ++this.#proposed;
    const op = { kind: 'append', value: VALUE } as const;
    const member = [...this.#dispatchers.keys()][ticket % this.#dispatchers.size]!;
    this.#waiting.push([member, { t: 'propose', ticket, op, session: SESSION + ticket, sequence: 1 }]);
  }

  /**
   * Steps the next member with all its queued inputs, or else fires the next deadline. Returns false if there is
   * nothing to do.
   */
  step(): boolean {
    const next = this.#waiting.shift() ?? this.#advanceToDeadline();
    if (next === null) return false;
    const [id, input] = next;
    this.steps++;
    this.#writer.reset();
    encodeNow(this.#writer, this.#now);
    const wallTime = WALL_TIME + this.#now;
    if (this.#wantsWallTime) encodeInput(this.#writer, { t: 'clock', earliest: wallTime, latest: wallTime });
    encodeInput(this.#writer, input);
    for (const [to, more] of this.#waiting) if (to === id) encodeInput(this.#writer, more);
    this.#waiting = this.#waiting.filter(([to]) => to !== id);
    this.#call(id, OPERATIONS.step);
    return true;
  }

  #advanceToDeadline(): readonly [NodeId, Input] | null {
    let first: { readonly id: NodeId; readonly at: number } | null = null;
    for (const [id, at] of this.#deadlines) if (at !== null && (first === null || at < first.at)) first = { id, at };
    if (first === null) return null;
    this.#now = Math.max(this.#now, first.at);
    return [first.id, { t: 'time' }];
  }

  #call(id: NodeId, operation: number): void {
    const answer = this.#dispatchers.get(id)!.dispatch(operation, this.#writer.written().slice());
    this.#writer.reset();
    answer(this.#writer);
    const { effects, deadline } = decodeEffects(this.#writer.written().slice());
    this.#deadlines.set(id, deadline);
    this.answered += effects.resolve.length;
    effects.resolve.forEach(() => this.#propose());
    this.#waiting.push(...resultingInputs(id, [...this.#dispatchers.keys()], effects));
  }
}

/** Returns the inputs that a fault-free driver, disk and network would produce from these effects. */
function resultingInputs(id: NodeId, ids: readonly NodeId[], effects: Effects): (readonly [NodeId, Input])[] {
  const own = (input: Input): readonly [NodeId, Input] => [id, input];
  const others = ids.filter((other) => other !== id);
  return [
    ...effects.persist.filter(({ sync }) => sync).map(({ token }) => own({ t: 'durable', token })),
    ...effects.crypto.map(({ op, token }) =>
      own(op === 'sign' ? { t: 'signed', token, signature: SIGNATURE } : { t: 'verified', token, valid: true }),
    ),
    ...effects.send.flatMap(({ to, bytes }) =>
      (to === 'all' ? others : [to]).map((peer) => [peer, { t: 'message', from: id, bytes }] as const),
    ),
  ];
}
