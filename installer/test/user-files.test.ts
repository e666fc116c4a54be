import { createFakeVendor } from '@hypersync/testkit';
import { beforeEach, expect, it } from 'vitest';
import { Host } from './fixture.ts';

let host: Host;
let license: string;

beforeEach(async () => {
  host = new Host(await createFakeVendor());
  license = await host.vendor.license('pro');
});

it('takes the license by value from the environment, and never prints it', async () => {
  host.overrides = { env: { HYPERSYNC_LICENSE: license } };
  const run = await host.run('--tier', 'pro', '--verbose');
  expect(run.code).toBe(0);
  expect(run.stdout + run.stderr).not.toContain(license.slice(-40));
});

it.each(['--license', '--ca', '--offline', '--token-file'])(
  'never prints a damaged license given to %s',
  async (flag) => {
    const run = await host.json('plan', '--tier', 'pro', flag, license.slice(0, -10), '--verbose');
    expect(run.code).not.toBe(0);
    expect(run.stdout + run.stderr).not.toContain(license.slice(60, 120));
  },
);

it('applies the output of plan --output json, as PowerShell saves it', async () => {
  const { stdout } = await host.json('plan', '--tier', 'core');
  host.disk.writeFile('/tmp/plan.json', Buffer.from(`\uFEFF${stdout.replaceAll('\n', '\r\n')}`, 'utf16le'), 0o644);
  expect(await host.json('apply', '/tmp/plan.json')).toMatchObject({ code: 0, json: { generation: 1 } });
  expect(await host.json('apply', '/tmp/plan.json')).toMatchObject({ json: { error: { code: 'HS-1606' } } });
});
