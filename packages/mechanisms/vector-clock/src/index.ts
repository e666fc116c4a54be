/** @file The vector-clock plugin: causal broadcast and a key-value store with dotted version vectors. */
import type { MechanismPlugin } from '@hypersync/interface';
import { validateConfig } from './config.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { heritage } from './state-transfer.ts';
import { VectorClock } from './vector-clock.ts';
import { describeMessage } from './wire.ts';

const plugin: MechanismPlugin<'causal'> = {
  descriptor: DESCRIPTOR,
  validateConfig,
  create: (init, image) => VectorClock.create(init, image),
  describeMessage,
  heritage,
};

export default plugin;
