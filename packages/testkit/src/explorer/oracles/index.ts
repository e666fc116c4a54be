import { codes, HyperSyncError } from '@hypersync/base';
import type { ConvergentOp } from '@hypersync/interface';
import type { ExploreOptions } from '../explore.ts';
import { ApproximatePromises } from './approximate.ts';
import { CausalPromises } from './causal.ts';
import { ConvergentPromises, convergentOp } from './convergent.ts';
import { LogPromises } from './total-order.ts';
import type { Promises } from './path-oracle.ts';
import { RegisterPromises } from './register.ts';

export type { Promises } from './path-oracle.ts';

/** Creates the oracle for the mechanism's guarantee, in its initial state. */
export function promisesOf({ plugin, operations, space, config = {}, nodes }: ExploreOptions): Promises {
  const { guarantee, operations: offered } = plugin.descriptor;
  switch (guarantee) {
    case 'total-order':
      return new LogPromises();
    case 'register':
      return new RegisterPromises();
    case 'causal':
      return new CausalPromises();
    case 'convergent':
      return new ConvergentPromises((n) =>
        operations === undefined ? convergentOp(offered as readonly ConvergentOp['kind'][], n) : operations[n - 1]!,
      );
    case 'approximate':
      if (space === undefined)
        throw new HyperSyncError(
          codes.invalidSimulationOptions,
          'Exploring approximate agreement requires the "space" option.',
        );
      return new ApproximatePromises(space(config, nodes), nodes);
  }
}
