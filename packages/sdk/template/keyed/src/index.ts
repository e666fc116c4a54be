import { integerProblems, stateTransferHooks, withDefaults } from '@hypersync/consensus-kit';
import type { MechanismPlugin } from '@hypersync/interface';
import { descriptor } from './descriptor.ts';
import { describeMessage, STATE_FORMAT } from './formats.ts';
import { Replica } from './replica.ts';

const MICROS_PER_MS = 1_000;

/** The settings that an operator can give a cluster. `reason` is shown when a value is out of range. */
const SETTINGS = {
  gossipMs: { min: 1, max: 60_000, default: 100, reason: 'it is the time between two broadcasts of the state' },
};

/** The plugin's only entry point. The host calls `create` each time a node starts the mechanism. */
const plugin: MechanismPlugin<'convergent'> = {
  descriptor,
  validateConfig: (config) => integerProblems(SETTINGS, config),
  create: (init, image) => new Replica(init, withDefaults(SETTINGS, init.config).gossipMs * MICROS_PER_MS, image),
  describeMessage,
  // These hooks export the state at the end of an epoch, and import it into the next epoch.
  heritage: stateTransferHooks(STATE_FORMAT),
};

export default plugin;
