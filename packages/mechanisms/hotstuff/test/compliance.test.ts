import { mechanismCompliance } from '@hypersync/testkit/consensus';
import { IS_LONG } from '../../../../test/strict.ts';
import { simulation, threeChain } from './simulation.ts';

mechanismCompliance({ ...simulation, short: !IS_LONG });
mechanismCompliance({ ...threeChain, short: !IS_LONG });
