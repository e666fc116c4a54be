import { mechanismCompliance } from '@hypersync/testkit/consensus';
import plugin from '../src/index.ts';

mechanismCompliance({ plugin, config: { gossipMs: 100 }, badConfigs: [{ gossipMs: 0 }] });
