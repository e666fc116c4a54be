import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { SEAL, testForge } from './fixture.ts';

const MANUAL = readFileSync(new URL('../../../../docs/reference/federation/forge.md', import.meta.url), 'utf8');

it("the manual's curl and openssl example elects a leader", async () => {
  const { url, client, clock } = await testForge();
  clock.set(Date.now());
  const script = /```sh\n(body=[^`]+)```/.exec(MANUAL)![1]!;
  const env = { PATH: process.env['PATH'], FORGE: url, DOMINION_SEAL: SEAL };
  const { stdout } = await promisify(execFile)('sh', ['-ec', script], { env });
  expect(JSON.parse(stdout)).toMatchObject({ accepted: true });
  expect((await client.leader()).leader).toBe('shell-1');
});
