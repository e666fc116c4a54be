import type { Prng, StateWriter } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';

const MAX_RELAYS = 128;
/** Fraction of the probe timeout, in tenths, after which a helper sends a nack (as in memberlist). */
const NACK_TENTHS = 8;

export interface ProbeTimes {
  readonly interval: Micros;
  readonly timeout: Micros;
  readonly indirect: number;
  /**
   * Cap of Lifeguard's local health multiplier. A member that misses many replies assumes that it is slow itself, and
   * lengthens its probe interval and timeout.
   */
  readonly maxDoubt: number;
}

/**
 * An action requested by the prober.
 * - `ping`: probe the target. A `fallback` ping uses the other lane, because one connection may be stuck.
 * - `ping-request`: ask a helper to probe the target.
 * - `nack`: report to the requester that the target has not replied.
 * - `suspect`: the direct and indirect probes all failed.
 */
export type ProbeAction =
  | { readonly kind: 'ping'; readonly target: number; readonly sequence: number; readonly fallback: boolean }
  | { readonly kind: 'nack'; readonly to: number; readonly about: number; readonly sequence: number }
  | { readonly kind: 'ping-request'; readonly through: number; readonly target: number; readonly sequence: number }
  | { readonly kind: 'suspect'; readonly target: number };

interface Probe {
  readonly target: number;
  readonly sequence: number;
  readonly answered: boolean;
  readonly indirectAt: Micros;
  /** The helpers asked for an indirect probe; null until then. `nacks` lists those that sent a nack. */
  readonly asked: readonly number[] | null;
  readonly nacks: readonly number[];
}

interface Relay {
  readonly to: number;
  readonly theirs: number;
  readonly about: number;
  readonly nackAt: Micros;
  readonly nacked: boolean;
}

/** The parts of the membership view that the prober needs. */
export interface Known {
  readonly isAlive: (member: number) => boolean;
  /** Whether the member left gracefully. Such a member is not probed. */
  readonly hasLeft: (member: number) => boolean;
}

/**
 * SWIM's failure detector. Probes one member per interval in randomized round-robin order, which bounds the detection
 * time: first directly, then through `indirect` helpers. Dead members are probed too, to detect a healed partition.
 */
export class Prober {
  readonly #self: number;
  readonly #peers: readonly number[];
  readonly #times: ProbeTimes;
  #order: readonly number[] = [];
  #next = 0;
  #urgent: readonly number[] = [];
  #current: Probe | null = null;
  #nextProbe: Micros;
  #nextSequence = 1;
  #doubt = 0;
  #probes = 0;
  #relays = new Map<number, Relay>();

  constructor(now: Micros, self: number, members: number, times: ProbeTimes) {
    this.#self = self;
    this.#peers = Array.from({ length: members }, (_, i) => i).filter((i) => i !== self);
    this.#times = times;
    this.#nextProbe = now + times.interval;
  }

  /** Moves the first probe to a random time in the first interval, to desynchronize members that start together. */
  stagger(prng: Prng): void {
    this.#nextProbe -= prng.nextInt(this.#times.interval);
  }

  /** The local health multiplier: 0 when healthy, up to `maxDoubt` when this member is probably the slow one. */
  get doubt(): number {
    return this.#doubt;
  }

  /** Number of probes since startup. */
  get probes(): number {
    return this.#probes;
  }

  /** Records that this member refuted a claim against it, which suggests that it is slow. */
  accused(): void {
    this.#raiseDoubt(1);
  }

  #raiseDoubt(steps: number): void {
    this.#doubt = Math.min(this.#times.maxDoubt, this.#doubt + steps);
  }

  /** Schedules `member` to be probed ahead of the round-robin order. */
  prioritize(member: number): void {
    if (this.#peers.includes(member) && !this.#urgent.includes(member)) this.#urgent = [...this.#urgent, member];
  }

  tick(now: Micros, known: Known, prng: Prng): readonly ProbeAction[] {
    const actions: ProbeAction[] = [];
    this.#nack(now, actions);
    const current = this.#current;
    if (current !== null && isOpen(current) && now >= current.indirectAt) {
      // A member that has left in the meantime is not expected to reply.
      if (known.hasLeft(current.target)) this.#current = null;
      else this.#probeIndirectly(current, known, prng, actions);
    }
    if (now < this.#nextProbe) return actions;
    this.#concludeProbe(known, actions);
    const target = this.#takeNextTarget(known, prng);
    const scale = 1 + this.#doubt;
    this.#nextProbe = now + this.#times.interval * scale;
    this.#current = null;
    if (target === null) return actions;
    const sequence = this.#nextSequence++;
    this.#probes++;
    const indirectAt = now + this.#times.timeout * scale;
    this.#current = { target, sequence, answered: false, indirectAt, asked: null, nacks: [] };
    return [...actions, { kind: 'ping', target, sequence, fallback: false }];
  }

  /** Sends the indirect probes and a fallback ping after the direct probe has timed out. */
  #probeIndirectly(probe: Probe, known: Known, prng: Prng, actions: ProbeAction[]): void {
    const { target, sequence } = probe;
    const helpers = prng.sample(
      this.#peers.filter((peer) => peer !== target && known.isAlive(peer)),
      this.#times.indirect,
    );
    this.#current = { ...probe, asked: helpers };
    for (const through of helpers) actions.push({ kind: 'ping-request', through, target, sequence });
    actions.push({ kind: 'ping', target, sequence, fallback: true });
  }

  /** Suspects the target of an unanswered probe. Missing nacks indicate a local problem (Lifeguard, section IV.A). */
  #concludeProbe(known: Known, actions: ProbeAction[]): void {
    const current = this.#current;
    if (current === null || current.answered || known.hasLeft(current.target)) return;
    const asked = current.asked?.length ?? 0;
    this.#raiseDoubt(asked === 0 ? 1 : asked - current.nacks.length);
    actions.push({ kind: 'suspect', target: current.target });
  }

  /** Sends a nack for each relayed probe that has timed out, and discards expired relays. */
  #nack(now: Micros, actions: ProbeAction[]): void {
    for (const [sequence, relay] of this.#relays) {
      if (now < relay.nackAt) continue;
      if (now >= relay.nackAt + this.#times.interval) this.#relays.delete(sequence);
      if (relay.nacked) continue;
      actions.push({ kind: 'nack', to: relay.to, about: relay.about, sequence: relay.theirs });
      if (this.#relays.has(sequence)) this.#relays.set(sequence, { ...relay, nacked: true });
    }
  }

  #takeNextTarget(known: Known, prng: Prng): number | null {
    for (let i = 0; i <= this.#peers.length; i++) {
      const [urgent, ...others] = this.#urgent;
      if (urgent !== undefined) {
        this.#urgent = others;
        return urgent;
      }
      if (this.#next >= this.#order.length) {
        this.#order = prng.shuffle(this.#peers);
        this.#next = 0;
      }
      const target = this.#order[this.#next++];
      if (target !== undefined && !known.hasLeft(target)) return target;
    }
    return null;
  }

  /** Registers an indirect probe on behalf of member `to`. Returns the sequence number for the ping. */
  relay(now: Micros, to: number, theirs: number, about: number): number {
    const sequence = this.#nextSequence++;
    const nackAt = now + Math.floor((this.#times.timeout * NACK_TENTHS) / 10);
    this.#relays.set(sequence, { to, theirs, about, nackAt, nacked: false });
    if (this.#relays.size > MAX_RELAYS) this.#relays.delete(this.#relays.keys().next().value!);
    return sequence;
  }

  /** Handles an ack that shows `about` to be alive. Returns the relay entry if the ack must be forwarded. */
  answered(about: number, sequence: number): Relay | null {
    const relay = this.#relays.get(sequence) ?? null;
    if (relay !== null) {
      if (relay.about !== about) return null;
      this.#relays.delete(sequence);
      return relay;
    }
    const current = this.#current;
    if (current !== null && current.sequence === sequence && current.target === about && !current.answered) {
      this.#current = { ...current, answered: true };
      this.#doubt = Math.max(0, this.#doubt - 1);
    }
    return null;
  }

  /** Handles a nack: the helper is reachable, but the target has not replied to it. */
  refused(from: number, sequence: number): void {
    const current = this.#current;
    if (current === null || current.sequence !== sequence || current.nacks.includes(from)) return;
    if (current.asked?.includes(from) === true) this.#current = { ...current, nacks: [...current.nacks, from] };
  }

  get deadline(): Micros {
    if (this.#peers.length === 0) return Number.POSITIVE_INFINITY;
    const current = this.#current;
    let next = current !== null && isOpen(current) ? Math.min(this.#nextProbe, current.indirectAt) : this.#nextProbe;
    for (const { nacked, nackAt } of this.#relays.values()) if (!nacked) next = Math.min(next, nackAt);
    return next;
  }

  clone(): Prober {
    const copy = new Prober(0, this.#self, this.#peers.length + 1, this.#times);
    copy.#order = this.#order;
    copy.#next = this.#next;
    copy.#urgent = this.#urgent;
    copy.#current = this.#current;
    copy.#nextProbe = this.#nextProbe;
    copy.#nextSequence = this.#nextSequence;
    copy.#doubt = this.#doubt;
    copy.#probes = this.#probes;
    copy.#relays = new Map(this.#relays);
    return copy;
  }

  writeTo(state: StateWriter): void {
    const relays = [...this.#relays].map(([sequence, relay]) => [sequence, { ...relay }]);
    state.data([
      this.#order,
      this.#next,
      this.#urgent,
      this.#nextProbe,
      this.#nextSequence,
      this.#doubt,
      this.#probes,
      relays,
    ]);
    state.data(this.#current === null ? null : { ...this.#current });
  }
}

/** Whether the probe is still waiting for the direct ack. */
function isOpen(probe: Probe): boolean {
  return !probe.answered && probe.asked === null;
}
