import { integerProblems, withDefaults } from '@hypersync/consensus-kit';
import type { MechanismPlugin } from '@hypersync/interface';
import { descriptor } from './descriptor.ts';
import { describeMessage } from './messages.ts';
import { Replica } from './replica.ts';

const SETTINGS = {
  resendMs: { min: 1, max: 60_000, default: 100, reason: 'it is the time after which a request is sent again' },
};

const plugin: MechanismPlugin<'register'> = {
  descriptor,
  validateConfig: (config) => integerProblems(SETTINGS, config),
  create: (init, image) => new Replica(init, withDefaults(SETTINGS, init.config).resendMs * 1000, image),
  describeMessage,
};

export default plugin;
