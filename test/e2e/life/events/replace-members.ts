import type { Life, LifeEvent } from '../life.ts';
import type { Member } from '../member.ts';
import { until } from '../wait.ts';

async function add(life: Life): Promise<void> {
  const added = await life.cluster.add(life.pickMember());
  life.note(`  "${added.id}" was added`);
  await until(`"${added.id}" has compared its data keys with the others`, async () => {
    const { complete, unsynchronized } = (await added.hypersync('personal-data', 'status')).keys;
    const isDown = (id: string): boolean => life.cluster.serving.every((member) => member.id !== id);
    return complete === true && unsynchronized !== null && unsynchronized.every(isDown);
  });
}

async function remove(life: Life, member: Member): Promise<void> {
  const through = life.random.pick(life.cluster.serving.filter((other) => other !== member));
  await life.cluster.remove(member, through);
  life.note(`  "${member.id}" was removed`);
}

/** Replaces the members one by one until none is left. The features are also checked while there are five. */
const replaceAll: LifeEvent = {
  name: 'replace-all-members',
  interrupts: true,
  async happen(life) {
    const members = life.random.shuffle(life.cluster.members);
    const checkedAt = life.random.pick(members);
    for (const member of members) {
      await add(life);
      if (member === checkedAt) {
        await life.check();
        life.workload.resume();
      }
      await remove(life, member);
    }
  },
};

/** A host is lost for good, and its member is replaced. */
const replaceLost: LifeEvent = {
  name: 'replace-lost-member',
  interrupts: true,
  async happen(life) {
    const lost = life.pickMember();
    life.cluster.impaired.add(lost);
    await lost.host.kill();
    life.note(`  "${lost.id}" is lost`);
    // A Byzantine cluster cannot shrink to three members, so the new one comes first.
    await add(life);
    await remove(life, lost);
  },
};

export const MEMBER_CHANGES = [replaceAll, replaceLost];
