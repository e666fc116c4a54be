import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import type { Life, LifeEvent } from '../life.ts';
import { forAll, until } from '../wait.ts';

type Signal = 'TERM' | 'KILL';

async function stopOne(life: Life, signal: Signal): Promise<void> {
  const member = life.pickMember();
  await life.without(member, async () => {
    await member.host.killNode(signal);
    await life.work();
    await member.host.startNode();
  });
}

/** A member gets SIGTERM while the members prepare or enter the next epoch. That change may be refused. */
async function stopDuringChange(life: Life): Promise<void> {
  const member = life.pickMember();
  await life.without(member, async () => {
    const change = life.pickMember().tryHypersync('quota', '--history', '60000');
    await pause(life.random.between(0, 600));
    await member.host.killNode('TERM');
    const { code, stderr } = await change;
    if (code !== 0) assert.match(stderr, /HS-2021|HS-2053/);
    await member.host.startNode();
  });
  // The members that had accepted the request keep it until it times out, and refuse another meanwhile.
  await forAll(life.cluster.members, (one) =>
    until(`"${one.id}" is idle`, async () => (await one.hypersync('migrate', 'status')).phase === 'idle'),
  );
}

async function stopAll({ cluster }: Life, signal: Signal): Promise<void> {
  await forAll(cluster.members, ({ host }) => host.killNode(signal));
  await forAll(cluster.members, ({ host }) => host.startNode());
  await forAll(cluster.members, (member) => member.untilReady());
}

export const RESTARTS: readonly LifeEvent[] = [
  { name: 'restart-one', interrupts: true, happen: (life) => stopOne(life, 'TERM') },
  { name: 'restart-during-change', interrupts: true, happen: stopDuringChange },
  { name: 'restart-all', interrupts: true, happen: (life) => stopAll(life, 'TERM') },
  { name: 'power-cut-one', interrupts: true, happen: (life) => stopOne(life, 'KILL') },
  { name: 'power-cut-all', interrupts: true, happen: (life) => stopAll(life, 'KILL') },
];
