import { createFakeVendor } from '@hypersync/testkit';
import { expect, it } from 'vitest';
import { Host } from './fixture.ts';

it('the suggested rollback undoes an upgrade, also after an earlier rollback', async () => {
  const host = new Host(await createFakeVendor());
  await host.run('--tier', 'core');
  for (const version of ['1.1.0', '1.2.0']) {
    await host.vendor.addPlugin('gossip', version);
    host.vendor.publish();
    const { stdout } = await host.run('upgrade');
    const [, command = ''] = /To roll back to generation 1: hyper-install (.*)/.exec(stdout) ?? [];
    expect(await host.run(...command.split(' '))).toMatchObject({ code: 0 });
    expect(host.current).toBe('generations/1');
  }
});
