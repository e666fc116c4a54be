import { integerProblems, stateTransferHooks, withDefaults } from '@hypersync/consensus-kit';
import type { MechanismPlugin } from '@hypersync/interface';
import { descriptor } from './descriptor.ts';
import { describeMessage, STATE_FORMAT } from './formats.ts';
import { Replica } from './replica.ts';

const SETTINGS = {
  gossipMs: { min: 1, max: 60_000, default: 100, reason: 'it is the time between two broadcasts of the state' },
};

const plugin: MechanismPlugin<'convergent'> = {
  descriptor,
  validateConfig: (config) => integerProblems(SETTINGS, config),
  create: (init, image) => new Replica(init, withDefaults(SETTINGS, init.config).gossipMs * 1000, image),
  describeMessage,
  heritage: stateTransferHooks(STATE_FORMAT),
};

export default plugin;
