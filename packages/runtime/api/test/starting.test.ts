import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { DEFAULT_POLICY, type DecisionPoint } from '@hypersync/access';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { openApi } from '../src/index.ts';
import { ask, catalog, startRunning, type Running } from './running.ts';

let running: Running;
beforeAll(async () => void (running = await startRunning({ nodes: 1 })));
afterAll(() => running[Symbol.asyncDispose]());

/** Opens an API without a node. Its policy gives every client the role that `granted` has at the time. */
async function openEarly(granted: { role: 'read' | 'admin' }) {
  const policy: DecisionPoint = {
    decide: (requester, permissions) => DEFAULT_POLICY.decide({ ...requester, ...granted }, permissions),
    allows: (requester, permission) => DEFAULT_POLICY.allows({ ...requester, ...granted }, permission),
    onChange: () => () => {},
  };
  const api = await openApi({ host: running.host, catalog, node: null, listen: '127.0.0.1:0', tokens: null, policy });
  onTestFinished(() => api.close());
  return api;
}

it("denies nothing that needs the node before the cluster's policy is known", async () => {
  const api = await openEarly({ role: 'read' });
  const erasure = await ask(api, '/v1/personal-data/erase', { method: 'POST', body: { subject: 'alice' } });
  expect(erasure.body).toMatchObject({ code: 'HS-2311' });
  const selection = await ask(api, '/v1/cluster/mechanism', { method: 'PUT', body: { mechanism: 'raft' } });
  expect(selection.body).toMatchObject({ code: 'HS-2302' });
  expect((await ask(api, '/v1/decisions', { headers: { accept: 'text/event-stream' } })).text).toContain('retry:');
});

it.each(['starts', 'runs'])(
  'applies a new policy to a request whose body arrives late while the node %s',
  async (state) => {
    const granted: { role: 'read' | 'admin' } = { role: 'admin' };
    const api = await openEarly(granted);
    if (state === 'runs') api.attach(running.nodes[0]!);
    const headers = { 'content-type': 'application/json', expect: '100-continue' };
    const sent = request(`${api.address}/v1/cluster/migration/plan`, { method: 'POST', headers, agent: false });
    await once(sent, 'continue');
    granted.role = 'read';
    api.attach(running.nodes[0]!);
    sent.end('{"mechanism":"raft"}');
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    expect(await json(response)).toMatchObject({ code: 'HS-2302' });
  },
);
