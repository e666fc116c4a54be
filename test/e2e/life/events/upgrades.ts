import assert from 'node:assert/strict';
import type { Life, LifeEvent } from '../life.ts';
import { forAll, until } from '../wait.ts';

const UPDATER_NICENESS = 5;

/** The updaters run only while they are needed, which saves their memory and their start on every new host. */
async function rollOut(life: Life, release: number): Promise<void> {
  const { members } = life.cluster;
  for (const { host } of members) host.startUpdater(UPDATER_NICENESS);
  const through = life.pickMember();
  await until('every updater is connected', async () => {
    const status = await through.hypersync('upgrade', 'status');
    return (status.members as { hasUpdater: boolean }[]).every(({ hasUpdater }) => hasUpdater);
  });
  await through.hypersync('upgrade', '--release', String(release), '--yes', '--soak', '1');
  await forAll(members, async (member) => {
    assert.equal((await member.get('/v1/node')).release, release);
    await until(`the updater of "${member.id}" has finished`, () => {
      const log = member.host.updaterLog;
      return log.lastIndexOf('has ended.') >= log.lastIndexOf(': preparing.');
    });
    await member.host.killUpdater();
  });
}

const upgrade: LifeEvent = {
  name: 'upgrade',
  interrupts: true,
  happen: async (life) => rollOut(life, await life.releases.second()),
};

const rollback: LifeEvent = {
  name: 'rollback',
  after: upgrade,
  interrupts: true,
  happen: (life) => rollOut(life, life.releases.first),
};

export const UPGRADES = [upgrade, rollback];
