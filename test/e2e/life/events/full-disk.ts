import type { LifeEvent } from '../life.ts';

/** One member can write to no file while the others carry on, and then gets its space back. */
export const fullDisk: LifeEvent = {
  name: 'full-disk',
  interrupts: true,
  async happen(life) {
    const member = life.pickMember();
    await life.without(member, async () => {
      await member.host.setDiskFull('node', true);
      await life.work();
      await member.host.setDiskFull('node', false);
    });
  },
};
