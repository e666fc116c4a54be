import { expect, it, vi } from 'vitest';
import { agentMetrics } from '../src/agent/metrics.ts';
import { createServer } from '../src/agent/server.ts';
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
