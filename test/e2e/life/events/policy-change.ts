import { ACME } from '../identities.ts';
import type { LifeEvent } from '../life.ts';
import { editionPrefix } from '../policy.ts';
import { forAll, until } from '../wait.ts';

/** The operator changes the policy: in the cluster if that has adopted it, and otherwise in each member's file. */
export const policyChange: LifeEvent = {
  name: 'policy-change',
  async happen(life) {
    const edition = ++life.policyEdition;
    if (life.cluster.ownsSettings) {
      await life.pickMember().hypersync('access', 'apply', life.writeFile('policy.yaml', life.policy), '--yes');
      return;
    }
    await forAll(life.cluster.members, async (member) => {
      member.writeFile('policy.yaml', life.policy);
      const store = member.store('rest', ACME.client);
      await until(`"${member.id}" has reloaded its policy`, () => store.list(editionPrefix(edition)));
    });
  },
};
