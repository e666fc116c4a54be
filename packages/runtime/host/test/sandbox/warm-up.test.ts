import { expect, it } from 'vitest';
import type { MechanismPlugin } from '@hypersync/interface';
import { effectiveConfig, loadCatalog } from '@hypersync/manifest';
import { Dispatcher } from '../../src/sandbox/prelude/dispatcher.ts';
import { warmUp } from '../../src/sandbox/prelude/warm-up.ts';
import { realMechanism } from '../real-mechanism.ts';

const catalog = loadCatalog();

/** Uses the members and configuration that a preload before a migration would. */
it.each(['raft', 'paxos', 'simple-bft', 'pbft', 'tendermint', 'hotstuff', 'proof-of-stake'])(
  'the warm-up of %s answers all proposals',
  async (id) => {
    const { source } = await realMechanism(id);
    const module: unknown = await import(`data:text/javascript;base64,${Buffer.from(source).toString('base64')}`);
    const plugin = (module as { default: MechanismPlugin }).default;
    const members = ['a', 'b', 'c', 'd', 'e'].map((member) => ({ id: member, weight: 1 }));
    const config = effectiveConfig(catalog, 'qm-venture', id);
    const init = { self: 'a', members, epoch: 2, seed: 1, now: 0, config, applied: 0 };
    expect(warmUp(plugin.descriptor, init, () => new Dispatcher(plugin))).toBe(32);
  },
);
