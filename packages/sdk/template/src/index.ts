import { integerProblems, withDefaults } from '@hypersync/consensus-kit';
import type { MechanismPlugin } from '@hypersync/interface';
import { descriptor } from './descriptor.ts';
import { describeMessage } from './messages.ts';
import { Replica } from './replica.ts';

const MICROS_PER_MS = 1_000;

/** The settings that an operator can give a cluster. `reason` is shown when a value is out of range. */
const SETTINGS = {
  resendMs: { min: 1, max: 60_000, default: 100, reason: 'it is the time after which a request is sent again' },
};

/** The plugin's only entry point. The host calls `create` each time a node starts the mechanism. */
const plugin: MechanismPlugin<'register'> = {
  descriptor,
  validateConfig: (config) => integerProblems(SETTINGS, config),
  create: (init, image) => new Replica(init, withDefaults(SETTINGS, init.config).resendMs * MICROS_PER_MS, image),
  describeMessage,
};

export default plugin;
