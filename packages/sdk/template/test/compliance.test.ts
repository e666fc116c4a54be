import { mechanismCompliance } from '@hypersync/testkit/consensus';
import plugin from '../src/index.ts';

mechanismCompliance({ plugin, config: { resendMs: 20 }, badConfigs: [{ resendMs: 0 }] });
