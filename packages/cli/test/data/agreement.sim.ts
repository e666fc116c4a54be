import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { SEED } from '../../../../test/seed.ts';
import { eventually, type Member, type Members } from '../../../../test/world/member.ts';
import { FOUR_NODES, inServedCluster } from '../../../../test/world/served-cluster.ts';

const resultAt = async (member: Member) => (await member.rest('POST', '/v1/operations/result.get', {})).output;

function expectResult(member: Member, expected: object): Promise<void> {
  return eventually(async () => expect(await resultAt(member)).toMatchObject(expected));
}

async function restore(members: Members, expected: object): Promise<void> {
  for (const member of members.slice(0, 2)) await member.cli('snapshot restore backup');
  for (const member of members) await expectResult(member, expected);
}

it.for(['geometric-consensus', 'riemannian-barycenter'])(
  '%s keeps a result and its contributors through a backup and new epochs, but not as a reading',
  async (mechanism) => {
    const options = { mechanisms: [mechanism, 'raft'], nodes: FOUR_NODES, config: { dimension: 2 } };
    const saved = await inServedCluster(options, async ({ folder, members }) => {
      const last = members[3]!;
      for (const { client } of members.slice(0, 2)) await client.agreement.submit([0.25, 0.5]);
      await expectResult(last, { status: 'waiting', value: null, missing: FOUR_NODES.slice(2) });
      await members[2].client.agreement.submit([0.26, 0.51]);
      await expectResult(last, { status: 'agreed', contributors: FOUR_NODES.slice(0, 3) });
      const { value, contributors } = await resultAt(last);
      const restored = { status: 'restored', value, contributors };
      await last.cli('snapshot save backup');
      await restore(members, restored);
      return { restored, backup: readFileSync(join(folder, 'backup')) };
    });

    await inServedCluster({ ...options, seed: SEED + 1 }, async (cluster) => {
      const { members } = cluster;
      const [first] = members;
      cluster.write('backup', saved.backup);
      await restore(members, saved.restored);
      await first.client.agreement.submit([0.1, 0.1]);
      await first.cli(`migrate start --to ${mechanism} --protocol-config {"pauseMs":6}`);
      await eventually(() => expect(members.map(({ node }) => node.epoch.number)).toEqual([2, 2, 2, 2]));
      for (const member of members) await expectResult(member, { ...saved.restored, missing: FOUR_NODES });
      await first.cli('migrate start --to raft --allow-weaker');
      expect(JSON.parse((await first.run('read value')).stdout)).toEqual(saved.restored.value);
    });
  },
);

it('a reading from the library, REST or the command line expires, and a new epoch does not prolong it', async () => {
  const mechanism = 'geometric-consensus';
  await inServedCluster({ mechanisms: [mechanism], nodes: FOUR_NODES }, async ({ members }) => {
    const [first, second, third] = members;
    await first.client.agreement.submit([1, 2], { ttlSeconds: 20 });
    await second.rest('POST', '/v1/operations/reading.submit', { value: [1, 2], ttlSeconds: 20 });
    await third.cli('call reading.submit value=[1,2] ttlSeconds=20');
    await expect(first.client.agreement.submit([1, 2], { ttlSeconds: 0.5 })).rejects.toThrow('ttlSeconds');
    await expectResult(first, { status: 'agreed' });
    await first.cli(`migrate start --to ${mechanism} --protocol-config {"readingTtlSeconds":86400}`);
    await expectResult(first, { status: 'restored', value: [1, 2] });
    for (const member of members) await expectResult(member, { status: 'waiting', value: null });
    expect((await first.run('read value')).stdout).toBe('');
  });
});
