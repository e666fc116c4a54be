// A Verdaccio with its default settings, filled for one tier, must be all that a host of that tier needs.
import { readdirSync, writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { Vendor } from '../e2e/harness/vendor.ts';
import { stockTools } from './tools.ts';
import { startVerdaccio } from './verdaccio.ts';

it('a host installs and upgrades Basic from a default Verdaccio that has nothing of PRO', async () => {
  const vendor = await Vendor.create();
  onTestFinished(() => vendor.close());
  const { address, token } = await startVerdaccio(stockTools(), vendor.path('verdaccio'), {
    user: { name: 'vendor', password: 'a password' },
    onStart: (pid) => onTestFinished(() => void process.kill(pid, 'SIGTERM')),
  });
  writeFileSync(vendor.path('token'), token, { mode: 0o600 });
  const access = ['--token-file', vendor.path('token')];
  const mirror = (): Promise<unknown> => vendor.publish('publish', '--to-npm', address, '--tier', 'Basic', ...access);
  const source = ['--registry', address, ...access, '--license', await vendor.license('pro')];

  await mirror();
  expect(await vendor.install('host', '--tier', 'Basic', ...source)).toMatchObject({ code: 0 });
  const { json: beyond } = await vendor.install('other', 'plan', '--tier', 'PRO', ...source);
  expect(beyond.error).toMatchObject({ code: 'HS-1413', message: expect.stringContaining('the tier pro') });

  await vendor.publish('build', 'raft', 'paxos', '--version', '1.0.99');
  await vendor.publish('publish');
  await mirror();
  expect(await vendor.install('host', 'upgrade', ...source)).toMatchObject({ code: 0 });
  const plugins: readonly { name: string }[] = (await vendor.install('host', 'verify')).json.plugins;
  expect(plugins).toContainEqual(expect.objectContaining({ name: '@hypersync/mechanism-raft', version: '1.0.99' }));
  const stored = readdirSync(vendor.path('verdaccio/storage/@hypersync')).map((name) => `@hypersync/${name}`);
  const needed = ['@hypersync/metadata', '@hypersync/runtime', ...plugins.map(({ name }) => name)];
  expect(stored.sort()).toEqual(needed.sort());
});
