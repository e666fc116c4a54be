// @module-tag slow
import { expect, it, onTestFinished } from 'vitest';
import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { AbiWriter, encodeInit, type MechanismInit, type MechanismPlugin } from '@hypersync/interface';
import { effectiveConfig, loadCatalog } from '@hypersync/manifest';
import { DEFAULT_LIMITS, PluginWorker } from '@hypersync/sandbox';
import { Dispatcher } from '../src/prelude/dispatcher.ts';
import { warmUp } from '../src/prelude/warm-up.ts';
import { bundle, runtimeParts } from './bundle.ts';

const sourceOf = (id: string): Promise<string> => bundle(`packages/mechanisms/${id}/src/index.ts`);

const catalog = loadCatalog();

/** Returns the members and configuration that a preload before a migration would use. */
function initFor(id: string): MechanismInit {
  const members = ['a', 'b', 'c', 'd', 'e'].map((member) => ({ id: member, weight: 1 }));
  const config = effectiveConfig(catalog, 'qm-venture', id);
  return { self: 'a', members, epoch: 2, seed: 1, now: 0, config, applied: 0 };
}

it.each(['raft', 'paxos', 'simple-bft', 'pbft', 'tendermint', 'hotstuff', 'proof-of-stake'])(
  'the warm-up of %s answers all proposals',
  async (id) => {
    const source = await sourceOf(id);
    const module: unknown = await import(`data:text/javascript;base64,${Buffer.from(source).toString('base64')}`);
    const plugin = (module as { default: MechanismPlugin }).default;
    expect(warmUp(plugin.descriptor, initFor(id), () => new Dispatcher(plugin))).toBe(32);
  },
);

it('a sandbox can create its mechanism after the warm-up', async () => {
  const worker = new PluginWorker(await runtimeParts(), DEFAULT_LIMITS);
  onTestFinished(() => worker.terminate(new HyperSyncError(codes.clusterStopped, 'The test has ended.')));
  const realm = await worker.open('raft', toUtf8(await sourceOf('raft')));
  const request = new AbiWriter(64 * 1024);
  encodeInit(request, initFor('raft'), new Map());
  expect(await realm.call('rehearse', request.written())).toHaveLength(0);
  expect(await realm.call('create', request.written())).not.toHaveLength(0);
});

it('a warm-up, which takes hundreds of steps, is not held to the time limit of one', async () => {
  const worker = new PluginWorker(await runtimeParts(), { ...DEFAULT_LIMITS, stepTimeoutMs: 1 });
  onTestFinished(() => worker.terminate(new HyperSyncError(codes.clusterStopped, 'The test has ended.')));
  const realm = await worker.open('pbft', toUtf8(await sourceOf('pbft')));
  const request = new AbiWriter(64 * 1024);
  encodeInit(request, initFor('pbft'), new Map());
  expect(await realm.call('rehearse', request.written())).toHaveLength(0);
});
