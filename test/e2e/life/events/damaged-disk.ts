import assert from 'node:assert/strict';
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
    // A cluster has no checkpoint before its first epoch has ended.
    if ((await filesInUse(member.path('data/state'))) === null)
      await life.pickMember().hypersync('quota', '--history', '70000');
    await until(`"${member.id}" has a checkpoint`, async () => (await filesInUse(member.path('data/state'))) !== null);
    await life.without(member, async () => {
      await member.host.killNode();
      const files = await filesInUse(member.path('data/state'));
      assert(files !== null, `"${member.id}" has no checkpoint`);
      // A member writes its index only after some time, and an empty store has no segment.
      const stateFile = join('state', files[kind].at(-1) ?? files.head[0]!);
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
