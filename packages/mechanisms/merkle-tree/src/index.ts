/** @file The merkle-tree plugin: a replicated key-value set that is repaired by comparing Merkle search trees. */
import type { MechanismPlugin } from '@hypersync/interface';
import { validateConfig } from './config.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { MerkleTree } from './merkle-tree.ts';
import { heritage } from './state-transfer.ts';
import { describeMessage } from './wire.ts';

export * from './proofs.ts';

const plugin: MechanismPlugin<'convergent'> = {
  descriptor: DESCRIPTOR,
  validateConfig,
  create: (init, image) => MerkleTree.create(init, image),
  describeMessage,
  heritage,
};

export default plugin;
