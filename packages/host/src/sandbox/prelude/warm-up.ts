import {
  BorderWriter,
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
  ask(operation: number, bytes: Uint8Array): (writer: BorderWriter) => void;
}

/** As many members as any mechanism needs. */
const MEMBERS = 4;
const PROPOSALS = 32;
/** In flight. The next follows each answer, at the next member, so that every role runs often enough to be compiled. */
const AT_ONCE = 8;
/** Of all members together, however far they are: a rehearsal must be short where nothing is decided soon. */
const MOST_STEPS = 1_000;
/** Microseconds since 1970: any that lies after the beginning of a chain. */
const TODAY = 1.75e15;
const VALUE = new Uint8Array(256);
/** As wide as those of clients: code that was compiled for small numbers is thrown away at the first large one. */
const SESSION = 2 ** 47;
const SIGNATURE = new Uint8Array(64).fill(1);

/**
 * A few members decide something among themselves, on the way that real requests take. Nothing stays of it, but what runs for the first time
 * is slow, and clients would wait for it: it was most of the pause of a migration. Signatures are taken for good. Returns how many proposals were
 * answered; none without an order of all operations.
 */
export function rehearse(descriptor: Descriptor, init: MechanismInit, open: () => CallTarget): number {
  if (descriptor.guarantee !== 'total-order') return 0;
  const troupe = new Troupe(wantsClock(descriptor), { ...init, members: init.members.slice(0, MEMBERS) }, open);
  while (troupe.answered < PROPOSALS && troupe.steps < MOST_STEPS) if (!troupe.step()) break;
  return troupe.answered;
}

class Troupe {
  readonly #desks = new Map<NodeId, CallTarget>();
  readonly #deadlines = new Map<NodeId, number | null>();
  #waiting: (readonly [NodeId, Input])[] = [];
  readonly #writer = new BorderWriter(1024 * 1024, 64 * 1024);
  readonly #tellsTime: boolean;
  #now: number;
  #proposed = 0;
  steps = 0;
  answered = 0;

  constructor(tellsTime: boolean, init: MechanismInit, open: () => CallTarget) {
    this.#tellsTime = tellsTime;
    this.#now = init.now;
    for (const { id } of init.members) this.#desks.set(id, open());
    for (const [i, { id }] of init.members.entries()) {
      this.#writer.reset();
      encodeInit(this.#writer, { ...init, self: id, seed: i + 1 }, new Map());
      this.#ask(id, OPERATIONS.create);
    }
    for (let i = 0; i < AT_ONCE; i++) this.#propose();
  }

  #propose(): void {
    if (this.#proposed === PROPOSALS) return;
    const ticket = ++this.#proposed;
    const op = { kind: 'append', value: VALUE } as const;
    const member = [...this.#desks.keys()][ticket % this.#desks.size]!;
    this.#waiting.push([member, { t: 'propose', ticket, op, session: SESSION + ticket, sequence: 1 }]);
  }

  /** All that waits for the next member, or the next deadline; false when nobody waits for anything. */
  step(): boolean {
    const next = this.#waiting.shift() ?? this.#nextDeadline();
    if (next === null) return false;
    const [id, input] = next;
    this.steps++;
    this.#writer.reset();
    encodeNow(this.#writer, this.#now);
    const today = TODAY + this.#now;
    if (this.#tellsTime) encodeInput(this.#writer, { t: 'clock', earliest: today, latest: today });
    encodeInput(this.#writer, input);
    for (const [to, more] of this.#waiting) if (to === id) encodeInput(this.#writer, more);
    this.#waiting = this.#waiting.filter(([to]) => to !== id);
    this.#ask(id, OPERATIONS.step);
    return true;
  }

  #nextDeadline(): readonly [NodeId, Input] | null {
    let first: { readonly id: NodeId; readonly at: number } | null = null;
    for (const [id, at] of this.#deadlines) if (at !== null && (first === null || at < first.at)) first = { id, at };
    if (first === null) return null;
    this.#now = Math.max(this.#now, first.at);
    return [first.id, { t: 'time' }];
  }

  #ask(id: NodeId, operation: number): void {
    const answer = this.#desks.get(id)!.ask(operation, this.#writer.written().slice());
    this.#writer.reset();
    answer(this.#writer);
    const { effects, deadline } = decodeEffects(this.#writer.written().slice());
    this.#deadlines.set(id, deadline);
    this.answered += effects.resolve.length;
    effects.resolve.forEach(() => this.#propose());
    this.#waiting.push(...consequences(id, [...this.#desks.keys()], effects));
  }
}

/** What a driver, a disk and a network without faults make of effects. */
function consequences(id: NodeId, ids: readonly NodeId[], effects: Effects): (readonly [NodeId, Input])[] {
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
