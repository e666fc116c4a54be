/** @file The gossip plugin: epidemic broadcast with SWIM membership. */
import type { MechanismPlugin } from '@hypersync/interface';
import { validateConfig } from './config.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { Gossip } from './gossip.ts';
import { heritage } from './state-transfer.ts';
import { describeMessage } from './wire.ts';

const plugin: MechanismPlugin<'convergent'> = {
  descriptor: DESCRIPTOR,
  validateConfig,
  create: (init, image) => Gossip.create(init, image),
  describeMessage,
  heritage,
};

export default plugin;
