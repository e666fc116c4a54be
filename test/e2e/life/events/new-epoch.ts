import { EPOCH_SECONDS } from '../features/governance.ts';
import type { LifeEvent } from '../life.ts';
import { OTHER_MECHANISM } from '../releases.ts';
import { until } from '../wait.ts';

/** The operator changes a stake while the schedule ends an epoch every five seconds. */
export const newEpoch: LifeEvent = {
  name: 'new-epoch',
  async happen(life) {
    const member = life.pickMember();
    const staker = life.pickMember();
    const stake = 1000 * life.random.between(2, 9);
    if (life.cluster.mechanism === OTHER_MECHANISM) {
      // Governance is suspended, so another command ends the epoch.
      await member.hypersync('quota', '--history', '50000');
      return;
    }
    const { epoch } = await member.hypersync('governance', 'enable', '--epoch-length', '5s');
    await until('the schedule has ended the epoch', async () => (await member.get('/v1/cluster')).epoch > epoch);
    await member.hypersync('governance', 'stake', staker.id, String(stake));
    life.cluster.stakes.set(staker.id, stake);
    await member.hypersync('governance', 'enable', '--epoch-length', `${EPOCH_SECONDS}s`);
  },
};
