import { expect, it, vi } from 'vitest';
import { agentMetrics } from '../src/agent/metrics.ts';
import { createServer } from '../src/agent/server.ts';
import type { AgentStatus } from '../src/agent/status.ts';
import { Role } from '../src/role/role.ts';

function failingStatus(): never {
  throw new TypeError('/etc/private is unreadable');
}

it("logs an unexpected error's text, and keeps it from the caller", async () => {
  const log = vi.fn();
  await using app = createServer({ log }, failingStatus, agentMetrics(new Role({ nodeId: 'n1', log }), 'test'));
  const response = await app.inject('/status');
  expect(response.statusCode).toBe(500);
  expect(response.body).not.toContain('/etc/private');
  expect(JSON.stringify(log.mock.calls)).toContain('/etc/private');

  const headers = { 'content-type': 'application/json' };
  expect((await app.inject({ method: 'POST', url: '/status', headers, body: '{' })).statusCode).toBe(400);
});

it('shows its status only to its own host', async () => {
  const metrics = agentMetrics(new Role({ nodeId: 'n1' }), 'test');
  await using app = createServer({}, () => ({ role: 'leader' }) as AgentStatus, metrics);
  const codeOf = async (url: string, remoteAddress: string) => (await app.inject({ url, remoteAddress })).statusCode;
  expect([await codeOf('/status', '127.0.0.1'), await codeOf('/status', '192.0.2.1')]).toEqual([200, 401]);
  expect(await codeOf('/health/leader', '192.0.2.1')).toBe(200);
});
