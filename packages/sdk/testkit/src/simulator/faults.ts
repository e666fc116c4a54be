import type { Micros } from '@hypersync/interface';
import { Prng } from '@hypersync/consensus-kit';
import { FAULT_KINDS, type FaultKind, type FaultPlan } from './options.ts';

const MESSAGE_KINDS = ['loss', 'duplicate', 'reorder', 'delay'] as const;
/** The faults that are drawn for each message. All other faults are scheduled at a time. */
export type MessageFaultKind = (typeof MESSAGE_KINDS)[number];

/** The number of injections of each fault kind, and the number of crashes that lost unflushed writes. */
export type FaultCounts = Record<FaultKind | 'lost-writes', number>;

/** Returns fault counts that are all zero. */
export function noFaults(): FaultCounts {
  return Object.fromEntries([...FAULT_KINDS, 'lost-writes'].map((kind) => [kind, 0])) as FaultCounts;
}

/**
 * Returns the random stream of one fault kind. Separate streams let shrinking remove a kind without changing the
 * others.
 */
export function streamOf(seed: number, kind: FaultKind): Prng {
  return new Prng(seed, 100 + FAULT_KINDS.indexOf(kind));
}

/**
 * Draws a fault plan by swarm testing (Groce et al. 2012). Each seed omits about half of the kinds, because one fault
 * can mask the bugs that another would expose.
 */
export function swarmPlan(seed: number): FaultPlan {
  const random = new Prng(seed, 99);
  const plan: Partial<Record<FaultKind, number>> = {};
  for (const kind of FAULT_KINDS) {
    const on = random.chance(1, 2);
    const strength = random.between(1, 4);
    if (!on) continue;
    // A delayed message blocks its whole link, so a low probability is enough.
    if (isMessageKind(kind)) plan[kind] = (strength * strength) / (kind === 'delay' ? 800 : 100);
    else plan[kind] = kind === 'absence' || kind === 'bit-rot' ? 1 : strength;
  }
  if (Object.keys(plan).length === 0) plan.crash = 2;
  return plan;
}

export function isMessageKind(kind: FaultKind): kind is MessageFaultKind {
  return (MESSAGE_KINDS as readonly FaultKind[]).includes(kind);
}

interface Stream {
  readonly random: Prng;
  /** The fault is injected if a random 32-bit value is below this threshold. */
  readonly threshold: number;
  /** The first message after this time always gets the fault, so that it occurs in every run that sends messages. */
  due: Micros;
}

/** Decides which faults to inject into each message. */
export class MessageFaults {
  readonly #streams: Partial<Record<MessageFaultKind, Stream>> = {};
  readonly #counts: FaultCounts;
  active = false;

  constructor(seed: number, plan: FaultPlan, duration: Micros, counts: FaultCounts) {
    this.#counts = counts;
    for (const kind of MESSAGE_KINDS) {
      const probability = plan[kind];
      if (probability === undefined) continue;
      const random = streamOf(seed, kind);
      this.#streams[kind] = { random, threshold: probability * 2 ** 32, due: random.nextInt(Math.ceil(duration / 2)) };
      this.active = true;
    }
  }

  tryInject(kind: MessageFaultKind, now: Micros): boolean {
    const stream = this.#streams[kind];
    if (stream === undefined) return false;
    const drawn = stream.random.nextU32() < stream.threshold;
    if (!drawn && now < stream.due) return false;
    if (now >= stream.due) stream.due = Number.POSITIVE_INFINITY;
    this.#counts[kind]++;
    return true;
  }

  extra(kind: MessageFaultKind, most: Micros): Micros {
    return 1 + this.#streams[kind]!.random.nextInt(most);
  }
}
