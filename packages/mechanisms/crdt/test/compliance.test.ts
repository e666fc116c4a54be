import { mechanismCompliance } from '@hypersync/testkit/consensus';
import { complianceSample } from '../../../../test/sim/compliance-sample.ts';
import { simulation } from './simulation.ts';

mechanismCompliance(complianceSample(simulation));
