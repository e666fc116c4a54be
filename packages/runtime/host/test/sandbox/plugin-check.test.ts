// @module-tag slow
import { expect, it, onTestFinished } from 'vitest';
import { runtimeParts } from '../../../sandbox/test/bundle.ts';
import { selfTest } from '../../src/embedded/self-test.ts';
import { startCluster } from '../../src/embedded/start-cluster.ts';
import type { Host } from '../../src/plugins/host.ts';
import { fixtureHost } from '../fixture-host.ts';
import { bundledMechanism } from '../sandboxed-host.ts';

/** A host with Raft, and with a CRDT mechanism that runs on one member but throws on the first message from another. */
async function hostWithBrokenPlugin(): Promise<Host> {
  const crdt = await bundledMechanism('crdt', { minNodes: 1 });
  const descriptor = {
    ...crdt.descriptor,
    faults: { ...(crdt.descriptor as { faults?: object }).faults, minNodes: 1 },
  };
  const source = `${crdt.source.replace(/export \{[^}]*?(\w+) as default[^}]*\};/, 'const intact = $1;')}
    export default { ...intact, descriptor: ${JSON.stringify(descriptor)}, create(init, image) {
      const replica = intact.create(init, image), step = replica.step.bind(replica);
      replica.step = (now, inputs) => step(now, inputs.map((input) => input.t === 'message' ? Buffer.from(input) : input));
      return replica;
    } };`;
  const host = await fixtureHost([await bundledMechanism('raft'), { ...crdt, descriptor, source }]);
  return { ...host, parts: await runtimeParts() };
}

it('the self-test has a plugin exchange messages, even if it can run alone', async () => {
  const { mechanisms } = await selfTest({
    host: await hostWithBrokenPlugin(),
    mechanisms: ['crdt'],
    timeoutMs: 20_000,
  });
  expect(mechanisms[0]?.error?.message).toMatch(/"Buffer is not defined" at plugin\.mjs:\d+:\d+/);
});

it('a plugin that fails its check stops the migration, and the cluster keeps serving', async () => {
  const cluster = await startCluster({ host: await hostWithBrokenPlugin(), mechanism: 'raft', nodes: 3 });
  onTestFinished(() => cluster.stop({ drainMs: 0 }));
  await expect(cluster.migrate({ mechanism: 'crdt' }, { allowWeaker: true })).rejects.toThrow(
    /failed its check.*Buffer is not defined/,
  );
  await cluster.propose('after');
  expect(cluster.descriptor.id).toBe('raft');
});
