import { codes, HyperSyncError } from '@hypersync/base';
import type { ConvergentOp } from '@hypersync/interface';
import type { ExploreOptions } from '../options.ts';
import { ApproximatePathOracle } from './approximate.ts';
import { CausalPathOracle } from './causal.ts';
import { ConvergentPathOracle, convergentOp } from './convergent.ts';
import { TotalOrderPathOracle } from './total-order.ts';
import type { PathOracle } from './path-oracle.ts';
import { RegisterPathOracle } from './register.ts';

export type { PathOracle } from './path-oracle.ts';

/** Creates the oracle for the mechanism's guarantee, in its initial state. */
export function pathOracleFor({ plugin, operations, space, config = {}, nodes }: ExploreOptions): PathOracle {
  const { guarantee, operations: offered } = plugin.descriptor;
  switch (guarantee) {
    case 'total-order':
      return new TotalOrderPathOracle();
    case 'register':
      return new RegisterPathOracle();
    case 'causal':
      return new CausalPathOracle();
    case 'convergent':
      return new ConvergentPathOracle((n) =>
        operations === undefined ? convergentOp(offered as readonly ConvergentOp['kind'][], n) : operations[n - 1]!,
      );
    case 'approximate':
      if (space === undefined)
        throw new HyperSyncError(
          codes.invalidSimulationOptions,
          'Exploring approximate agreement requires the "space" option.',
        );
      return new ApproximatePathOracle(space(config, nodes), nodes);
  }
}
