import { afterAll, expect, it } from 'vitest';
import { NodeHost, type Served } from './harness/nodes.ts';

/** Far longer than any step needs, so that the result does not depend on the machine's speed. */
const PATIENCE_MS = 120_000;

let host: NodeHost;
afterAll(() => host?.remove());

async function call(node: Served, path: string, body?: object): Promise<unknown> {
  const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  const response = await fetch(`${node.first.api}${path}`, body === undefined ? {} : post);
  return response.json();
}

const poll = (node: Served, path: string) =>
  expect.poll(() => call(node, path), { timeout: PATIENCE_MS, interval: 200 });

it(
  'a release is published and installed, and its cluster keeps its data through a migration',
  { timeout: 600_000 },
  async () => {
    // This runs hyper-publish, hyper-registry and hyper-install.
    host = await NodeHost.create();
    const configurations = await host.configure('cluster', { mechanism: 'raft' });
    const nodes = await Promise.all(configurations.map((path) => host.serve(path)));
    const [first] = nodes as [Served];
    const write = (key: string) => call(first, '/v1/proposals', { key, value: key, timeoutMs: PATIENCE_MS / 2 });

    for (const node of nodes) await poll(node, '/v1/cluster').toMatchObject({ leader: expect.any(String) });
    expect(await write('before')).toMatchObject({ success: true });

    const address = new URL(first.first.api).host;
    const migration = await host.typed(['migrate', 'start', '--to', 'paxos'], {
      CONSENSUS_CONFIG: configurations[0]!,
      CONSENSUS_API_ADDRESS: address,
    });
    expect(migration.code, migration.stderr).toBe(0);
    expect(await write('after')).toMatchObject({ success: true });

    for (const node of nodes) {
      await poll(node, '/v1/cluster').toMatchObject({ epoch: 2, mechanism: { id: 'paxos' } });
      for (const key of ['before', 'after']) await poll(node, `/v1/values/${key}`).toMatchObject({ values: [key] });
    }
  },
);
