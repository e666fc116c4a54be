// Takes a cluster through the steps of the manual's page on members that are away.
import { expect, it } from 'vitest';
import { eventually } from '../../world/member.ts';
import { inServedCluster } from '../../world/served-cluster.ts';

const POLICY = `version: 1
unlisted: credential-role
rules: [{ name: frozen, effect: deny, actions: ["keys:write"], prefixes: [frozen/] }]
`;

it.for([
  ['crdt', { maxStateBytes: 2_000_000 }],
  ['merkle-tree', { maxStateBytes: 2_000_000 }],
  ['vector-clock', { maxSiblings: 8 }],
] as const)(
  'under %s, a member returns to other members, limits and rules, and its writes are merged',
  ([id, limits]) =>
    inServedCluster({ mechanisms: [id], joiners: ['n4', 'n5'] }, async (cluster) => {
      const [a, b, away, ...added] = cluster.members;
      await a.client.kv.put('deleted', 'x');
      await eventually(async () => expect(await away.keys()).toEqual(['deleted']));
      // A member knows the lag of another from its last report, which it stores when it shuts down.
      await eventually(async () => {
        expect((await a.rest('GET', '/v1/cluster')).health.members[2]).toMatchObject({ id: away.id, lag: 0 });
      });
      await Promise.all([a.stop(), b.kill()]);
      await away.client.kv.put('offline', 'x');
      await away.kill();
      await Promise.all([a.start(), b.start()]);

      await a.client.kv.delete('deleted');
      await b.client.kv.put('meanwhile', 'x');
      await a.cli('access', 'apply', cluster.write('policy.yaml', POLICY));
      await a.cli('migrate', 'start', '--to', id, '--protocol-config', JSON.stringify(limits));
      await Promise.all(added.map((member) => member.start()));
      await a.cli(...cluster.addCommand('n4', 'n5'));
      await a.cli('members', 'remove', b.id);
      await b.kill();
      await eventually(async () => expect((await a.run('status')).stdout).toMatch(/"n3" is \d+ updates behind/));

      await away.start();
      for (const member of [away, a, ...added]) {
        await eventually(async () => expect(await member.keys()).toEqual(['meanwhile', 'offline']));
        await member.untilConnected();
      }
      await expect(away.client.kv.put('frozen/key', 'x')).rejects.toThrow(/frozen/);
      expect(await a.run('check')).toMatchObject({ code: 0 });
      expect(await away.rest('GET', '/v1/cluster/mechanism')).toMatchObject({ config: limits });
    }),
);

it('a member is not ready while its state is full', () =>
  inServedCluster({ mechanisms: ['crdt'], nodes: ['n1'] }, async ({ members: [member] }) => {
    await member.cli('migrate', 'start', '--to', 'crdt', '--protocol-config', '{"maxStateBytes":2000000}');
    const fill = async () => {
      for (let i = 0; i < 100; i++) await member.client.kv.put(`large/${i}`, 'x'.repeat(50_000));
    };
    await expect(fill()).rejects.toMatchObject({ code: 'HS-2060' });
    const { stdout, stderr } = await member.run('status');
    expect(stdout).toContain('is not ready');
    expect(stderr).toContain('refuses writes');
    await member.client.kv.delete({ prefix: 'large/' });
    expect(await member.run('status')).toMatchObject({ code: 0 });
  }));
