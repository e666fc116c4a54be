import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { serve } from '../../registry-client/test/servers.ts';
import { runCli } from './run-cli.ts';
import { vendorThat } from './test-vendor.ts';

it('publishes to an npm registry with a user and a password that contains spaces', async () => {
  const vendor = await vendorThat('published');
  onTestFinished(() => vendor.remove());
  await using registry = await serve((request, response) => {
    request.resume().on('end', () => response.writeHead(request.method === 'PUT' ? 201 : 404).end('{}'));
  });
  const tokenFile = join(vendor.box, 'account');
  writeFileSync(tokenFile, 'ci:two words\n');
  const { code } = await runCli(vendor, [
    'publish',
    '--to-npm',
    registry.address,
    '--tier=all',
    '--token-file',
    tokenFile,
  ]);
  expect(code).toBe(0);
  expect(registry.seen.map(({ method }) => method)).toContain('PUT');
  const sent = new Set(registry.seen.map(({ authorization }) => authorization));
  expect(sent).toEqual(new Set([`Basic ${btoa('ci:two words')}`]));
});
