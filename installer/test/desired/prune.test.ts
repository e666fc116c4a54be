import { createFakeVendor, memoryLockFiles } from '@hypersync/testkit';
import { expect, it } from 'vitest';
import { openJournal } from '../../src/updater/journal.ts';
import { Upkeep } from '../../src/updater/upkeep.ts';
import { contextOf, Host, ROOT } from '../fixture.ts';

class UpgradedHost extends Host {
  #minor = 0;

  static async create(): Promise<UpgradedHost> {
    const host = new UpgradedHost(await createFakeVendor({ mechanisms: ['gossip'], tiers: ['core'] }));
    host.overrides = { locks: memoryLockFiles() };
    await host.run('--tier', 'core');
    return host;
  }

  async upgradeTimes(count: number): Promise<void> {
    for (let i = 0; i < count; i++) {
      await this.vendor.addPlugin('gossip', `1.${++this.#minor}.0`);
      this.vendor.publish();
      await this.run('upgrade');
    }
  }

  async generations(): Promise<readonly number[]> {
    return (await this.json('generations')).json.generations.map(({ id }: { id: number }) => id);
  }
}

it('an upgrade keeps three generations for rollbacks, or as many as the settings say', async () => {
  const host = await UpgradedHost.create();
  await host.upgradeTimes(5);
  expect(await host.generations()).toEqual([3, 4, 5, 6]);
  host.overrides = { ...host.overrides, env: { HYPERSYNC_KEEP_GENERATIONS: '1' } };
  await host.upgradeTimes(1);
  expect(await host.generations()).toEqual([6, 7]);
  expect((await host.json('rollback')).json.generation).toBe(6);
});

it("keeps what a node, an unfinished upgrade or a container's revision needs, until the updater finds it unused", async () => {
  const host = await UpgradedHost.create();
  const context = await contextOf(host);
  const stopNode = context.store.use(1);
  host.file(`${ROOT}/container-revisions`, '3:core, revision 1:3:core\n');
  const node = { nodeFile: '/etc/node.yaml', dataDir: '/srv/a' };
  const status = { upgrade: 'a'.repeat(16), state: 'active', generation: 8, previous: 2, problem: null } as const;
  const saveJob = async (isEnded: boolean): Promise<void> => {
    using journal = await openJournal(context, node);
    const choices = { choice: null, previousChoice: null };
    await journal.save({ ...status, ...choices, release: 8, timeoutSeconds: 1, isOwnGeneration: true, isEnded });
  };
  await saveJob(false);
  await host.upgradeTimes(8);
  expect(await host.generations()).toEqual([1, 2, 3, 5, 6, 7, 8, 9]);

  stopNode();
  await saveJob(true);
  const upkeep = new Upkeep(context, 0, () => 0);
  upkeep.startDue();
  await upkeep.stop();
  expect(await host.generations()).toEqual([3, 6, 7, 8, 9]);
});
