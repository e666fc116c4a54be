import type { Descriptor, Guarantee } from '@hypersync/interface';
import { ApproximateOracle } from './approximate.ts';
import { CausalOracle } from './causal.ts';
import { ConvergentOracle } from './convergent.ts';
import type { Oracle, ObservedWorld } from './oracle.ts';
import { RegisterOracle } from './register.ts';
import { TotalOrderOracle } from './total-order.ts';

export type { Oracle, ObservedWorld } from './oracle.ts';

/**
 * Creates the oracle for a descriptor's guarantee.
 * @throws HS-2104 for approximate agreement without a `space`.
 */
export function oracleFor<G extends Guarantee>(descriptor: Descriptor<G>, world: ObservedWorld<G>): Oracle<G> {
  // The casts are safe because `descriptor.guarantee` determines both `G` and the oracle's class.
  const observed: unknown = world;
  const oracle: unknown = makeOracle(descriptor, observed);
  return oracle as Oracle<G>;
}

function makeOracle(descriptor: Descriptor, world: unknown): unknown {
  switch (descriptor.guarantee) {
    case 'total-order':
      return new TotalOrderOracle(world as ObservedWorld<'total-order'>, descriptor.capabilities.snapshot === 'log');
    case 'register':
      return new RegisterOracle(world as ObservedWorld<'register'>);
    case 'causal':
      return new CausalOracle(world as ObservedWorld<'causal'>);
    case 'convergent': {
      const kinds = (descriptor as Descriptor<'convergent'>).operations;
      const reads = descriptor.reads.length > 0 && !isPublishOnly(kinds);
      return new ConvergentOracle(world as ObservedWorld<'convergent'>, kinds, reads);
    }
    case 'approximate':
      return new ApproximateOracle(world as ObservedWorld<'approximate'>);
  }
}

function isPublishOnly(kinds: readonly string[]): boolean {
  return kinds.every((kind) => kind === 'publish');
}
