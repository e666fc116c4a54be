import type { Host } from '@hypersync/host';
import { expect, it } from 'vitest';
import { eventually } from '../../../test/world/member.ts';
import { FOUR_NODES, type ServedCluster } from '../../../test/world/served-cluster.ts';
import { shareCluster } from '../../runtime/api/test/simulated.ts';
import { program, type Finished } from './program.ts';

let members: ServedCluster['members'];
let installed: Host;

/** Starts a cluster with raft, then migrates it to paxos and removes node "n4". */
shareCluster({ mechanisms: ['raft', 'paxos'], nodes: FOUR_NODES }, async (cluster) => {
  members = cluster.members;
  installed = cluster.world.installed.host;
  const { migration, epoch } = members[0].node;
  await migration.start({ mechanism: 'paxos', members: epoch.members.slice(0, 3) });
});

/** Runs the command on a node's host, whose configuration file still names raft. */
function statusOf(i: number, host = installed): Promise<Finished> {
  return program(Promise.resolve(host), 'status', '--config', members[i]!.configuration);
}

it('does not advise migrating back to the mechanism in the configuration', async () => {
  await eventually(async () => expect(await statusOf(0)).toMatchObject({ code: 0, err: '' }));
  const { out } = await statusOf(0);
  expect(out).toContain('The cluster now runs paxos');
  expect(out).not.toContain('migrate start');
});

it.each([
  ['raft', /Restart it to run generation 99\./],
  ['paxos', /Do not restart it: generation 99 has no paxos.*hyper-install rollback --to 1,/],
])('advises on a restart if the installed generation is newer and lacks %s', async (removed, advice) => {
  const changes = { generation: 99, mechanisms: installed.mechanisms.filter(({ id }) => id !== removed) };
  const upgraded = new Proxy(installed, {
    get: (host, name) => Reflect.get(name in changes ? changes : host, name),
  });
  await eventually(async () => expect((await statusOf(0, upgraded)).out).toMatch(advice));
});

it('reports the removal of a member first, and nothing about its former cluster', async () => {
  await eventually(() => expect(members[3]!.node.ended?.code).toBe('HS-2052'));
  const { code, out, err } = await statusOf(3);
  expect(out.trim()).toBe('Node "n4" is no longer a member of the cluster: it was removed in epoch 2.');
  expect(err).toContain('stop it, and run hypersync wipe');
  expect(code).not.toBe(0);
});
