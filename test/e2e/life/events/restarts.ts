import type { Life, LifeEvent } from '../life.ts';
import { forAll } from '../wait.ts';

type Signal = 'TERM' | 'KILL';

async function stopOne(life: Life, signal: Signal): Promise<void> {
  const member = life.pickMember();
  await life.without(member, async () => {
    await member.host.killNode(signal);
    await life.work();
    await member.host.startNode();
  });
}

async function stopAll({ cluster }: Life, signal: Signal): Promise<void> {
  await forAll(cluster.members, ({ host }) => host.killNode(signal));
  await forAll(cluster.members, ({ host }) => host.startNode());
  await forAll(cluster.members, (member) => member.untilReady());
}

export const RESTARTS: readonly LifeEvent[] = [
  { name: 'restart-one', interrupts: true, happen: (life) => stopOne(life, 'TERM') },
  { name: 'restart-all', interrupts: true, happen: (life) => stopAll(life, 'TERM') },
  { name: 'power-cut-one', interrupts: true, happen: (life) => stopOne(life, 'KILL') },
  { name: 'power-cut-all', interrupts: true, happen: (life) => stopAll(life, 'KILL') },
];
