import { HyperSyncError } from '@hypersync/base';
import { createFakeVendor, type FakeVendor } from '@hypersync/testkit';
import { beforeEach, describe, expect, it } from 'vitest';
import { Host, ROOT } from '../fixture.ts';

let vendor: FakeVendor;
let host: Host;

beforeEach(async () => {
  vendor = await createFakeVendor();
  host = new Host(vendor);
});

const yank = (level: 'hidden' | 'warn' | 'block' | 'quarantine', version = '1.0.0'): void => {
  vendor.revocations.push({
    package: '@hypersync/mechanism-gossip',
    version,
    level,
    reason: 'it loses messages',
    replacement: '1.0.1',
    at: '2030-01-01T00:00:00Z',
  });
  vendor.publish();
};

it.each(['hidden', 'warn'] as const)('%s: installed with a warning', async (level) => {
  yank(level);
  const run = await host.run('--tier', 'core');
  expect(run).toMatchObject({ code: 0, stderr: expect.stringContaining('1.0.1 instead') });
});

it('block: cannot be newly installed, but an installed copy stays', async () => {
  await host.run('--tier', 'core');
  yank('block');
  expect((await host.run('--tier', 'core')).code).toBe(0);
  const other = new Host(vendor);
  const run = await other.json('--tier', 'core');
  expect(run).toMatchObject({ code: 0, json: { withdrawn: [{ id: 'gossip', level: 'block', leftOut: true }] } });
  expect(other.disk.stat(`${ROOT}/generations/1/plugins/gossip`)).toBeNull();
  expect(host.disk.stat(`${ROOT}/generations/2/plugins/gossip`)).not.toBeNull();
});

it('quarantine: cannot be installed, kept, verified or rolled back to', async () => {
  await host.run('--tier', 'core');
  yank('quarantine');
  expect((await host.json('plan')).json.withdrawn).toMatchObject([{ installed: true, leftOut: true }]);
  expect((await host.json('verify')).json.error.code).toBe('HS-1212');
  await vendor.addPlugin('gossip', '1.0.1');
  vendor.publish();
  expect((await host.json('--tier', 'core')).code).toBe(0);
  expect(await host.json('rollback')).toMatchObject({ code: 81, json: { error: { code: 'HS-1212' } } });
  expect(host.current).toBe('generations/2');
  expect((await host.json('verify', '--generation', '1')).code).toBe(81);
});

describe('rollback with an older generation', () => {
  const upgrade = async (version: string): Promise<void> => {
    await vendor.addPlugin('gossip', version);
    vendor.publish();
    expect((await host.run('upgrade')).code).toBe(0);
  };
  beforeEach(async () => {
    await host.run('--tier', 'core');
    await upgrade('1.1.0');
  });

  it('skips and reports one with a quarantined version, which generations also shows', async () => {
    yank('quarantine', '1.1.0');
    await upgrade('1.2.0');
    const quarantined = ['@hypersync/mechanism-gossip 1.1.0'];
    expect((await host.json('generations')).json.generations).toMatchObject([
      { id: 1, quarantined: [] },
      { id: 2, quarantined },
      { id: 3, quarantined: [] },
    ]);
    expect((await host.run('generations')).stdout).toContain(`quarantined: ${quarantined[0]}`);
    const run = await host.json('rollback');
    expect(run).toMatchObject({ code: 0, json: { generation: 1, previous: 3 } });
    expect(run.stderr).toMatch(/skipping generation 2: .*1\.1\.0 is quarantined: it loses messages/);
  });

  it('skips a damaged one unless it was requested with --to', async () => {
    await upgrade('1.2.0');
    host.disk.remove(`${ROOT}/generations/2/seal.json`);
    expect((await host.run('rollback', '--to', '2')).code).toBe(80);
    expect(await host.json('rollback')).toMatchObject({ code: 0, json: { generation: 1 } });
  });
});

it.each(['snapshot', 'revocations'])(
  'a quarantine survives a refresh that is interrupted at the %s',
  async (missing) => {
    await host.run('--tier', 'core');
    yank('quarantine');
    expect((await host.run('plan')).code).toBe(0);
    const honest = host.registry;
    host.registry = (options) => {
      const registry = honest(options);
      const metadata: typeof registry.metadata = (path, maxBytes) => {
        if (path.includes(missing)) throw new HyperSyncError('HS-1401', 'the network is gone');
        return registry.metadata(path, maxBytes);
      };
      return { ...registry, metadata };
    };
    yank('hidden', '0.9.0');
    expect((await host.run('upgrade')).code).toBe(69);
    expect(await host.json('verify')).toMatchObject({ code: 81, json: { error: { code: 'HS-1212' } } });
    expect((await host.run('rollback', '--to', '1')).code).toBe(81);
  },
);

it('without the trust folder, later generations still know of a quarantine', async () => {
  await host.run('--tier', 'core');
  yank('quarantine');
  await vendor.addPlugin('gossip', '1.0.1');
  vendor.publish();
  expect((await host.run('upgrade')).code).toBe(0);
  for (const name of host.disk.readDirectory(`${ROOT}/trust`)) host.disk.remove(`${ROOT}/trust/${name}`);
  expect((await host.json('generations')).json.generations[0].quarantined).toHaveLength(1);
  expect((await host.run('rollback')).code).toBe(81);
});

it('a command with an older catalog does not undo a newer installation', async () => {
  const honest = host.registry;
  let isFirst = true;
  host.registry = (options) => {
    const registry = honest(options);
    const metadata: typeof registry.metadata = async (path, maxBytes) => {
      const bytes = await registry.metadata(path, maxBytes);
      if (!isFirst || !path.includes('manifest.json')) return bytes;
      isFirst = false;
      yank('quarantine');
      await vendor.addPlugin('gossip', '1.0.1');
      vendor.publish();
      expect((await host.run('--tier', 'core')).code).toBe(0);
      return bytes;
    };
    return { ...registry, metadata };
  };
  expect(await host.json('--tier', 'core', '--yes')).toMatchObject({ code: 75, json: { error: { code: 'HS-1502' } } });
  expect((await host.json('generations')).json.generations).toHaveLength(1);
});
