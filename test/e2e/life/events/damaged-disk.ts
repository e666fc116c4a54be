import { join } from 'node:path';
import { damageFile, filesInUse } from '../../../chaos/state-files.ts';
import type { LifeEvent } from '../life.ts';
import { until } from '../wait.ts';

const DAMAGES = ['flipped bit', 'zeroed page', 'truncation', 'deletion'] as const;

/** A stopped member's data keys and one file of its state are damaged. It must repair both by itself. */
export const damagedDisk: LifeEvent = {
  name: 'damaged-disk',
  interrupts: true,
  async happen(life) {
    const { random } = life;
    const member = life.pickMember();
    const kind = random.pick(['segment', 'head', 'index.sqlite'] as const);
    const damages = [random.pick(DAMAGES), random.pick(DAMAGES)] as const;
    await life.without(member, async () => {
      await member.host.killNode();
      const files = await filesInUse(member.path('data/state'));
      // A cluster has no checkpoint before its first epoch has ended.
      const stateFile = join('state', files?.[kind].at(-1) ?? 'index.sqlite');
      for (const [i, file] of [stateFile, 'personal-data/keys'].entries())
        life.note(`  ${file}: ${damageFile(member.path('data', file), damages[i]!, null, life.workloadRandom)}`);
      await member.host.startNode();
      await member.untilReady();
      // The first check may be the one that finds the damage, and then reports the repair as unfinished.
      await until('every member has intact files and the same state', () => member.hypersync('check'));
      await until(`"${member.id}" has its data keys`, async () => (await member.get('/v1/personal-data')).complete);
    });
  },
};
