import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { freePort } from '../../../runtime/network/src/index.ts';
import { expect, it, onTestFinished } from 'vitest';
import { fetchAgentStatus, Seals, startAgent, type AgentOptions } from '../src/index.ts';
import { Role } from '../src/role/role.ts';

const OPTIONS = { nodeId: 'a', environment: 'dev', listen: { host: '127.0.0.1', port: 0 } };

async function start(changes: Partial<AgentOptions>) {
  const agent = await startAgent({ ...OPTIONS, ...changes });
  onTestFinished(() => agent.stop());
  return agent;
}

it.each<[Partial<AgentOptions>, string]>([
  [{ nodeId: 'a/b' }, 'HS-1007'],
  [{ environment: '' }, 'HS-1007'],
  [{ method: 'consensus-lease' }, 'HS-1007'],
  [{ forge: { address: 'http://127.0.0.1:1' } }, 'HS-2500'],
  [{ tls: { cert: 'no', key: 'no' } }, 'HS-2560'],
])('refuses %j with %s', async (changes, code) => {
  await expect(start(changes)).rejects.toMatchObject({ code });
});

it('refuses an empty node ID of a role, and a hook that is no function', () => {
  expect(() => new Role({ nodeId: '' })).toThrow('is empty');
  expect(() => new Role({ nodeId: 'a' }).onPromote(undefined as never)).toThrow('must be a function');
});

it('runs the hooks of prepare for the first promotion, and those of the demotion before stop resolves', async () => {
  const events: string[] = [];
  const agent = await start({
    advertise: 'https://a.example/',
    prepare: (role) => {
      role.onPromote(() => void events.push('promoted'));
      role.onDemote(({ reason }) => void events.push(reason));
    },
  });
  expect(await fetchAgentStatus(agent.url)).toMatchObject({ role: 'leader', leaderAddress: 'https://a.example' });
  await Promise.all([agent.stop(), agent.stop()]);
  expect(events).toEqual(['promoted', 'stopped']);
});

it('never leads with consensus turned off, even alone', async () => {
  const agent = await start({ consensusEnabled: false });
  expect(agent.status()).toMatchObject({ mode: 'observer', role: 'witness', leader: null });
  expect(await (await fetch(`${agent.url}/metrics`)).text()).not.toMatch(/^\w+forge_reachable/m);
});

it('answers 503 while it waits for the forge, and frees its port if the start is cancelled', async () => {
  const silent = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void silent.close());
  await once(silent, 'listening');
  const forge = { address: `http://127.0.0.1:${(silent.address() as AddressInfo).port}`, timeoutMs: 600_000 };
  const listen = { host: '127.0.0.1', port: await freePort() };
  const cancel = new AbortController();
  const starting = start({ forge, seals: new Seals(['seal']), listen, signal: cancel.signal });
  await once(silent, 'request');
  expect((await fetch(`http://127.0.0.1:${listen.port}/health`)).status).toBe(503);
  cancel.abort();
  await expect(starting).rejects.toMatchObject({ name: 'AbortError' });
  expect((await start({ listen })).role.amLeader()).toBe(true);
});
