import { ATTACKERS } from '@hypersync/testkit/consensus';
import type { MechanismPlugin } from '@hypersync/interface';
import { expect, it } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import {
  FOUR_NODES,
  inServedCluster,
  type ServedCluster,
  type ServedOptions,
} from '../../../../test/world/served-cluster.ts';

/** Runs a scenario in four members, of which n1 has equivocated in the first epoch, and is honest once it restarts. */
function afterEquivocation(
  options: Partial<ServedOptions>,
  scenario: (cluster: ServedCluster) => Promise<void>,
): Promise<void> {
  const faulty: Record<string, (honest: MechanismPlugin) => MechanismPlugin> = { n1: ATTACKERS['double-voting'].wrap };
  const all = { mechanisms: ['pbft'], nodes: FOUR_NODES, faulty, checksLimits: true, ...options } as const;
  return inServedCluster(all, async (cluster) => {
    const witness = cluster.member('n2');
    await eventually(async () => {
      await witness.cli('propose', 'color', 'blue');
      expect((await witness.cli('governance status')).forks).not.toEqual([]);
    });
    await witness.cli('propose', 'color', 'red');
    delete faulty['n1'];
    await scenario(cluster);
  });
}

/** Runs the commands that the status of n1 prints, and returns them once n1 takes writes again. */
async function followSteps(cluster: ServedCluster): Promise<readonly string[]> {
  const expelled = cluster.member('n1');
  const { stderr } = await eventually(async () => {
    const status = await expelled.run('status');
    expect(status.stdout).toMatch(/was expelled, because its key signed conflicting messages in epoch 1 \(double-/);
    return status;
  });
  const commands = [...stderr.matchAll(/hypersync (.+?)(?:, and then|\.$)/gm)].map(([, command]) => command!);
  for (const command of commands) await cluster.member('n2').cli(command);
  await expelled.untilConnected();
  await expelled.cli('propose', 'color', 'green');
  expect((await expelled.cli('members')).mayStillFail).toBe(1);
  return commands;
}

it('the steps that an expelled member prints restore its stake and its seat among four, also after its restart', () =>
  afterEquivocation({ governance: {} }, async (cluster) => {
    const expelled = cluster.member('n1');
    await eventually(async () => expect((await expelled.run('status')).stdout).toContain('was expelled'));
    await expelled.kill();
    await expelled.start();
    expect(await followSteps(cluster)).toEqual([
      'governance stake n1 1000',
      `${cluster.addCommand('n1').join(' ')} --allow-weaker`,
    ]);
  }));

it('a member that was expelled while it was away learns why, and returns without governance', () =>
  afterEquivocation({}, async (cluster) => {
    const [expelled, witness] = cluster.members;
    await expelled.kill();
    for (const quota of ['100MiB', '200MiB']) await witness.cli('quota', 'set', quota);
    await expect(witness.cli('members remove n4 --allow-weaker')).rejects.toMatchObject({ code: 'HS-2014' });
    await expelled.start();
    expect(await followSteps(cluster)).toEqual([`${cluster.addCommand('n1').join(' ')} --allow-weaker`]);
  }));
