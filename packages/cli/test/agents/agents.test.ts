import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes } from '@hypersync/base';
import { freePort } from '@hypersync/network';
import { afterAll, expect, it } from 'vitest';
import { programWith } from '../program.ts';
import { SECRET, agents, failure, parsed } from './agents-command.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync-agents-'));
afterAll(() => rmSync(folder, { recursive: true }));

function file(name: string, content: string): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

it('runs the demo without a server', async () => {
  const { out } = await programWith({}, null, 'agents', 'demo', '--output', 'json');
  expect(out.trim().split('\n').map(parsed)).toHaveLength(6);
  for (const text of [codes.agentIdTaken, '100 agents can', 'reached 2500', 'accepted 1024'])
    expect(out).toContain(text);
});

it('has no default server, and checks its input before it connects', async () => {
  const address = `127.0.0.1:${await freePort()}`;
  const env = { NATS_URL: `nats://${address}` };
  expect(await agents({}, 'list')).toMatchObject(failure(codes.invalidUsage));
  expect(await agents(env, 'list')).toMatchObject(failure(codes.natsUnavailable));
  for (const argv of [
    ['show', '>'],
    ['send', 'a.*', 'x'],
    ['listen', 'a', '--group', 'a b'],
  ])
    expect(await agents(env, ...argv)).toMatchObject(failure(codes.agentNameInvalid));
  const secret = file('secret', SECRET);
  for (const flags of [
    ['--server', `nats://user:${SECRET}@${address}`],
    ['--server', ''],
    ['--namespace', 'a.>'],
    ['--creds', secret],
    ['--ca', secret],
    ['--cert', secret, '--key', secret],
    ['--user', 'app'],
    ['--token-file', secret, '--creds', secret],
  ])
    expect(await agents(env, 'list', ...flags)).toMatchObject(failure(codes.gatewayOptionsInvalid));
});
