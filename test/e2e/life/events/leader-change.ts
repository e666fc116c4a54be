import type { LifeEvent } from '../life.ts';
import { until } from '../wait.ts';

/** The leader hangs until the others have replaced it, and then continues. */
export const leaderChange: LifeEvent = {
  name: 'leader-change',
  interrupts: true,
  async happen(life) {
    const asked = life.pickMember();
    let id: string | null = null;
    await until('there is a leader', async () => (id = (await asked.get('/v1/cluster/leader')).leader) !== null);
    const leader = life.cluster.members.find((member) => member.id === id)!;
    await life.without(leader, async () => {
      leader.signal('SIGSTOP');
      try {
        await life.work();
      } finally {
        leader.signal('SIGCONT');
      }
    });
  },
};
