import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { expect, it, onTestFinished } from 'vitest';
import { DEFAULT_LIMITS, PluginWorker } from '@hypersync/sandbox';
import { runtimeParts } from '../../../sandbox/test/bundle.ts';

const MIB = 1024 * 1024;

it('a plugin may hold a few copies of a state that exceeds its memory limit, but not many', async () => {
  const worker = new PluginWorker(await runtimeParts(), { ...DEFAULT_LIMITS, buffersMb: 16 });
  onTestFinished(() => worker.terminate(new HyperSyncError(codes.clusterStopped, 'The test has ended.')));
  const source = `const copies = []; export default { descriptor: {}, describeMessage(bytes) { copies.push(bytes, bytes.slice()); return ''; } };`;
  const realm = await worker.open('keeper', toUtf8(source));
  const pass = () => realm.call('describeMessage', new Uint8Array(12 * MIB));
  await expect(pass()).resolves.toBeDefined();
  await expect(Promise.all([pass(), pass(), pass(), pass()])).rejects.toMatchObject({ details: { reason: 'memory' } });
});

it('the timeout of a small call accounts for a large state that an earlier call passed in', async () => {
  const worker = new PluginWorker(await runtimeParts(), { ...DEFAULT_LIMITS, stepTimeoutMs: 100 });
  const source = `export default { descriptor: {}, describeMessage(bytes) { while (bytes.length === 0); return ''; } };`;
  const realm = await worker.open('slow', toUtf8(source));
  await realm.call('describeMessage', new Uint8Array(8 * MIB));
  await expect(realm.call('describeMessage', new Uint8Array())).rejects.toMatchObject({ details: { limitMs: 1124 } });
});
