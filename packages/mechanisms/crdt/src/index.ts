/** @file The crdt plugin: delta-state CRDTs. Also exports the mutation and value encodings for clients. */
import type { MechanismPlugin } from '@hypersync/interface';
import { validateConfig } from './config.ts';
import { Crdt } from './crdt.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { heritage } from './state-transfer.ts';
import { describeMessage } from './replication/wire.ts';

export * from './types.ts';

const plugin: MechanismPlugin<'convergent'> = {
  descriptor: DESCRIPTOR,
  validateConfig,
  create: (init, image) => Crdt.create(init, image),
  describeMessage,
  heritage,
};

export default plugin;
