import { expect, it } from 'vitest';
import { eventually } from '../../../../test/world/member.ts';
import { FOUR_NODES, inServedCluster } from '../../../../test/world/served-cluster.ts';

it('leader move reaches enough Byzantine members, and is audited', () =>
  inServedCluster({ mechanisms: ['pbft'], nodes: FOUR_NODES, audited: true }, async ({ members }) => {
    for (const member of members)
      await eventually(async () => expect((await member.run('status')).stdout).toContain('tolerates 1'));
    const [, host] = members;
    expect(await host.cli('leader move n3')).toMatchObject({ leader: 'n3' });
    expect(await host.cli('leader move')).toMatchObject({ previous: 'n3', leader: 'n4', changed: true });
    expect(await host.cli('leader')).toMatchObject({ mode: 'movable', leader: 'n4', changed: false });
    expect((await host.run('leader move z')).stderr).toMatch(/HS-2090[^]*"z" is not a member/);
    await eventually(async () => {
      const { stdout } = await host.run('audit query');
      expect(stdout).toMatch(/leader\.move-asked[^]*leader\.moved[^]*leader\.move-failed/);
    });
  }));
