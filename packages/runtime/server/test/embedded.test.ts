import { loadCatalog } from '@hypersync/manifest';
import { expect, it, vi } from 'vitest';
import { startRunning } from '../../api/test/running.ts';
import { serveEmbeddedNode } from '../src/index.ts';
import { recordingLog } from './recording-log.ts';

it('an embedded node logs the callers that it refuses, and outlives its server', async () => {
  await using running = await startRunning({ nodes: 1 });
  const node = running.nodes[0]!;
  const log = recordingLog();
  const options = { host: running.host, credentials: null, tokens: [], apiAddress: '127.0.0.1:0', log };

  const services = await serveEmbeddedNode(node, options, loadCatalog());
  const { status } = await fetch(`${services.apiUrl}/v1/cluster`, { headers: { authorization: 'Bearer unknown' } });
  await services.close();

  expect(status).toBe(401);
  expect(log.events).toEqual(['api.refused']);
  expect(node.ended).toBeNull();
});

it('an embedded node refuses an incomplete logger, and serves despite one that fails', async () => {
  await using running = await startRunning({ nodes: 1 });
  using warning = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  const options = { host: running.host, credentials: null, tokens: [], apiAddress: '127.0.0.1:0' };
  const serve = (log: object) => serveEmbeddedNode(running.nodes[0]!, { ...options, log: log as never }, loadCatalog());
  const fail = () => {
    throw new Error('the disk is full');
  };

  await expect(serve({ info() {}, error() {} })).rejects.toThrow('lacks these methods: debug, warn.');
  for (const warn of [fail, async () => fail()]) {
    const services = await serve({ ...recordingLog(), warn });
    const { status } = await fetch(`${services.apiUrl}/v1/cluster`, { headers: { authorization: 'Bearer unknown' } });
    await services.close();
    expect(status).toBe(401);
  }
  await expect.poll(() => warning.mock.calls.filter(([text]) => /disk is full/.test(String(text)))).toHaveLength(2);
});
