import assert from 'node:assert/strict';
import type { GovernanceReport } from '../../../../packages/runtime/host/src/index.ts';
import type { Feature, Life } from '../life.ts';
import { OTHER_MECHANISM } from '../releases.ts';
import { forAll } from '../wait.ts';

/** Short enough that many events and commands meet the end of an epoch. */
export const EPOCH_SECONDS = 20;
const MINIMUM_STAKE = 1000;

/** Governance stays on, all members are in good standing, and no honest member is convicted. */
export function governance(life: Life): Feature {
  return {
    name: 'governance',
    configure: () => `  governance: { enabled: true, epoch_seconds: ${EPOCH_SECONDS} }\n`,
    async check() {
      const { members, mechanism, stakes } = life.cluster;
      await forAll(members, async (member) => {
        const report: GovernanceReport = await member.get('/v1/cluster/governance');
        const { state, forks, diverged } = report;
        const voters = report.members.filter(({ isMember }) => isMember);
        assert.deepEqual(
          { at: member.id, state, forks, diverged, stakes: new Map(voters.map(({ id, stake }) => [id, stake])) },
          {
            at: member.id,
            state: mechanism === OTHER_MECHANISM ? 'suspended' : 'active',
            forks: [],
            diverged: [],
            stakes: new Map(members.map(({ id }) => [id, stakes.get(id) ?? MINIMUM_STAKE])),
          },
        );
      });
    },
  };
}
