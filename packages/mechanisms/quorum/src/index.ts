/** @file The quorum plugin: leaderless atomic registers that need no timing assumptions for safety or liveness. */
import type { MechanismPlugin } from '@hypersync/interface';
import { validateConfig } from './config.ts';
import { descriptor } from './descriptor.ts';
import { describeMessage } from './messages.ts';
import { Quorum } from './quorum.ts';
import { heritage } from './state-transfer.ts';

const plugin: MechanismPlugin<'register'> = {
  descriptor,
  validateConfig,
  create: (init, image) => Quorum.create(init, image),
  describeMessage,
  heritage,
};

export default plugin;
