import { mechanismCompliance } from '@hypersync/testkit/consensus';
import { IS_LONG } from '../../../../test/strict.ts';
import { simulation } from './simulation.ts';

mechanismCompliance(IS_LONG ? simulation : { ...simulation, duration: 1_500_000 });
