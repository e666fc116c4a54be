import {
  noEffects,
  type ConsensusMechanism,
  type Descriptor,
  type DurableImage,
  type Effects,
  type Guarantee,
  type Input,
  type MechanismInit,
  type MechanismPlugin,
  type Micros,
  type Status,
} from '@hypersync/interface';
import { Prng } from '@hypersync/consensus-kit';
import type { Attacker } from '../simulator/options.ts';

/** Hooks that make an honest mechanism misbehave. Where a hook is omitted, the behaviour stays honest. */
export interface Attack<G extends Guarantee> {
  /** Rewrites the inputs before the honest mechanism receives them. */
  inputs?(inputs: readonly Input<G>[], now: Micros): readonly Input<G>[];
  /** Rewrites the effects after the honest mechanism, `inner`, has stepped. */
  effects?(effects: Effects<G>, now: Micros, inner: ConsensusMechanism<G>): Effects<G>;
  /** The next time at which the attack needs a `time` input, or null. */
  nextDeadline?(): Micros | null;
  /** Returns a replacement for the honest mechanism, such as a fresh or an earlier instance, or null to keep it. */
  replace?(now: Micros, inner: ConsensusMechanism<G>): ConsensusMechanism<G> | null;
  /**
   * Converts between the node's time (`outer`) and the time that the honest mechanism sees (`inner`). Both must be
   * monotonic.
   */
  readonly clock?: { inner(now: Micros): Micros; outer(inner: Micros): Micros };
}

/** What an attack knows: the node's initialization, the honest plugin, a random stream and its peers. */
export interface AttackContext<G extends Guarantee> {
  readonly init: MechanismInit;
  readonly honest: MechanismPlugin<G>;
  readonly random: Prng;
  readonly peers: readonly string[];
}

/** Creates an attacker that runs the honest mechanism and applies the hooks returned by `attack`. */
export function attacker(
  name: string,
  attack: <G extends Guarantee>(context: AttackContext<G>) => Attack<G>,
): Attacker {
  return {
    name,
    wrap: (honest, operation) => ({
      ...honest,
      create: (init, image) => {
        const context = contextOf(honest, init);
        const op = honest.descriptor.guarantee === 'approximate' ? operation?.(context.random) : null;
        const first = op == null ? [] : [{ t: 'propose', ticket: 1, op, session: 0, sequence: 0 } as const];
        return new AttackWrapper(honest, init, image, attack(context), first);
      },
    }),
  };
}

/** Returns the context of an attack on the node that `init` describes. */
export function contextOf<G extends Guarantee>(honest: MechanismPlugin<G>, init: MechanismInit): AttackContext<G> {
  const peers = init.members.map((member) => member.id).filter((id) => id !== init.self);
  return { init, honest, peers, random: new Prng(init.seed, 77) };
}

class AttackWrapper<G extends Guarantee> implements ConsensusMechanism<G> {
  readonly descriptor: Descriptor<G>;
  #inner: ConsensusMechanism<G>;
  readonly #attack: Attack<G>;
  /** Extra inputs of the first step. Approximate agreement needs a reading, which no client gives to an attacker. */
  #first: readonly Input<G>[];

  constructor(
    honest: MechanismPlugin<G>,
    init: MechanismInit,
    image: DurableImage,
    attack: Attack<G>,
    first: readonly Input<G>[],
  ) {
    this.#first = first;
    this.descriptor = honest.descriptor;
    this.#inner = honest.create(init, image);
    this.#attack = attack;
  }

  step(now: Micros, inputs: readonly Input<G>[]): Effects<G> {
    this.#inner = this.#attack.replace?.(now, this.#inner) ?? this.#inner;
    const seen = [...(this.#attack.inputs?.(inputs, now) ?? inputs), ...this.#first];
    this.#first = [];
    const time = this.#attack.clock?.inner(now) ?? now;
    const effects = seen.length === 0 ? noEffects<G>() : this.#inner.step(time, seen);
    return this.#attack.effects?.(effects, now, this.#inner) ?? effects;
  }

  nextDeadline(): Micros | null {
    const inner = this.#inner.nextDeadline();
    const own = inner === null ? null : (this.#attack.clock?.outer(inner) ?? inner);
    const wanted = [own, this.#attack.nextDeadline?.() ?? null].filter((time) => time !== null);
    return wanted.length === 0 ? null : Math.min(...wanted);
  }

  status(): Status<G> {
    return this.#inner.status();
  }

  fingerprint(): Uint8Array {
    return this.#inner.fingerprint();
  }

  clone(): ConsensusMechanism<G> {
    throw new Error('An attacker cannot be cloned. The explorer models a faulty leader itself.');
  }
}
