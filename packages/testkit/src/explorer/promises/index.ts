import { codes, HyperSyncError } from '@hypersync/base';
import type { ConvergentOp } from '@hypersync/interface';
import type { ExploreOptions } from '../explore.ts';
import { ApproximatePromises } from './approximate.ts';
import { CausalPromises } from './causal.ts';
import { ConvergentPromises, convergentOp } from './convergent.ts';
import { LogPromises } from './log.ts';
import type { Promises } from './promises.ts';
import { RegisterPromises } from './register.ts';

export type { Promises } from './promises.ts';

/** What the mechanism's class promises, with nothing asked yet. */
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
          'approximate agreement is judged in a space: give one to the explorer',
        );
      return new ApproximatePromises(space(config, nodes), nodes);
  }
}
