import { memoryLockFiles } from '@hypersync/testkit';
import { beforeEach, expect, it } from 'vitest';
import { Upkeep } from '../../src/updater/upkeep.ts';
import { contextOf, passed, ROOT } from '../fixture.ts';
import { NODE, nodeUnit, ServiceHost, UNITS } from './service-host.ts';

const LOCK = `${ROOT}/lock/write`;

let host: ServiceHost;
let locks: ReturnType<typeof memoryLockFiles>;

beforeEach(async () => {
  host = await ServiceHost.withServices();
  // Only a real lock creates its file.
  host.file(LOCK, '');
  locks = memoryLockFiles();
  host.overrides = { ...host.overrides, locks };
  await host.publishUnits('2.1.0');
  await host.run('upgrade');
  await host.publishUnits('2.2.0');
});

it.each([
  ['upgrade', '2.2.0'],
  ['rollback', '2.0.0'],
])(
  '%s returns with its units in place if another process takes the lock after the switch',
  async (command, version) => {
    let refusals = 0;
    const acquire: typeof locks.acquire = (path, mode) => {
      const isTaken = path === LOCK && mode === 'exclusive' && host.current !== 'generations/2' && refusals < 2;
      if (!isTaken) return locks.acquire(path, mode);
      refusals++;
      return null;
    };
    host.overrides = { ...host.overrides, locks: { ...locks, acquire } };

    expect(await host.run(command)).toMatchObject({ code: 0 });
    expect(host.read(`${UNITS}/${NODE}`)).toBe(nodeUnit(version));
    expect(refusals).toBe(2);
  },
);

it('refuses a second command at once while the first has yet to install its units', async () => {
  let second;
  host.selfTest = async () => {
    second = await host.run('rollback');
    return passed;
  };
  await host.run('upgrade');
  expect(second).toMatchObject({ code: 75, stderr: expect.not.stringContaining('units') });
});

it('has the updater correct the units only once no command holds the lock', async () => {
  const context = await contextOf(host);
  const corrections = async () => {
    const upkeep = new Upkeep(context, 0, () => 0);
    upkeep.startDue();
    await upkeep.stop();
    return host.commands.filter((command) => command.startsWith('systemd-run'));
  };
  await context.store.write('rollback', async (session) => {
    await session.switchTo(1);
    expect(await corrections()).toEqual([]);
  });
  expect(await corrections()).toHaveLength(1);
});
