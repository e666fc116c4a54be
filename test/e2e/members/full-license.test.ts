import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { describe, expect, it } from 'vitest';
import { Workspace } from '../../../packages/cli/test/served-nodes.ts';
import { hostWith } from '../../../packages/runtime/api/test/running.ts';

const addCommandIn = (printed: string): string => /hypersync members add.*/.exec(printed)![0];
const addressIn = (path: string): string => /bind_address: "?([^\s"]+)/.exec(readFileSync(path, 'utf8'))![1]!;

/** Starts a cluster that has as many members as its license allows, writes a key, and stops the member "c". */
async function fullClusterWithoutC(mechanism: string, ids: readonly string[]): Promise<Workspace> {
  const host = await hostWith(mechanism);
  const space = new Workspace(Promise.resolve({ ...host, limits: { ...host.limits, byLicense: ids.length } }));
  await space.certify(ids, mechanism);
  const nodes = ids.map((id) => space.serve(space.on(id)));
  await Promise.all(nodes.map(({ started }) => started));
  for (const id of ids) await space.succeed(space.on(id), 'status --wait 60');
  await space.succeed(space.on('a'), 'propose color blue');
  await nodes[2]!.stop();
  return space;
}

describe.for([
  { mechanism: 'raft', ids: ['a', 'b', 'c'] },
  { mechanism: 'crdt', ids: ['a', 'b', 'c'] },
  { mechanism: 'pbft', ids: ['a', 'b', 'c', 'd'] },
])('under $mechanism and a full license', ({ mechanism, ids }) => {
  async function expectMembers(space: Workspace, at: string, members: readonly string[]) {
    await space.succeed(space.on(at), 'status --wait 60');
    expect((await space.succeed(space.on(at), 'read color')).out).toMatch(/^blue/);
    expect((await space.succeed(space.on(at), 'members')).out.match(/^\w(?= )/gm)).toEqual(members);
  }

  it('a member is replaced by a node that still lists it, although none can be added', async () => {
    const space = await fullClusterWithoutC(mechanism, ids);
    const add = addCommandIn(await space.certify(['e'], mechanism));
    expect(await space.serve(space.on('e')).started).not.toContain('The node ended');
    expect((await space.run(space.on('a'), add)).err).toContain(`exceeds the license's limit of ${ids.length}`);
    await space.succeed(space.on('a'), `${add.replace(' add ', ' replace c ')} --allow-weaker`);
    await expectMembers(space, 'e', [...ids.filter((id) => id !== 'c'), 'e']);
  });

  it('a member is replaced under its own name and address', async () => {
    const space = await fullClusterWithoutC(mechanism, ids);
    const path = space.on('c')['CONSENSUS_CONFIG']!;
    const address = addressIn(path);
    rmSync(dirname(path), { recursive: true });
    const [key] = /--public-key \w+/.exec(await space.certify(['c'], mechanism))!;
    writeFileSync(path, readFileSync(path, 'utf8').replaceAll(addressIn(path), address));
    expect(await space.serve(space.on('c')).started).not.toContain('The node ended');
    await space.succeed(space.on('a'), `members replace c ${key} --allow-weaker`);
    await expectMembers(space, 'c', ids);
  });
});
