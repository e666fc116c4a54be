// @module-tag slow
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { describe, expect, it } from 'vitest';
import { hostWith } from '../../../runtime/api/test/running.ts';
import { Workspace } from '../served-nodes.ts';

const addCommandsIn = (text: string): readonly string[] => text.match(/hypersync members add.*/g) ?? [];

async function startedCluster(ids: readonly string[], mechanism: string, ...others: string[]) {
  const space = new Workspace(hostWith(mechanism, ...others));
  await space.certify(ids, mechanism);
  const nodes = ids.map((id) => space.serve(space.on(id)));
  await Promise.all(nodes.map(({ started }) => started));
  for (const id of ids) await space.succeed(space.on(id), 'status --wait 60');
  return { space, nodes };
}

it('one node grows to three with the commands that certs prints, and shrinks again with its data', async () => {
  const { space, nodes } = await startedCluster(['a'], 'raft');
  expect(nodes[0]!.log()).toContain('too small to tolerate a failure');
  await space.succeed(space.on('a'), 'propose color blue');
  const commands = addCommandsIn(await space.certify(['b', 'c'], 'raft'));
  expect(commands).toHaveLength(2);
  await Promise.all(['b', 'c'].map((id) => space.serve(space.on(id)).started));
  for (const command of commands) await space.succeed(space.on('a'), command);
  await space.succeed(space.on('c'), 'status --wait 30');
  await space.succeed(space.on('c'), 'members remove a');
  await space.succeed(space.on('c'), 'members remove b');
  await space.succeed(space.on('c'), 'propose size one');
  expect((await space.succeed(space.on('c'), 'read color')).out).toMatch(/^blue/);
});

it('replaces members of the smallest Byzantine cluster, under the same name and address or another', async () => {
  const { space, nodes } = await startedCluster(['a', 'b', 'c', 'd'], 'pbft');
  const keyIn = (printed: string): string => /--public-key \w+/.exec(printed)![0];
  await space.succeed(space.on('a'), 'propose color blue');

  const path = space.on('d')['CONSENSUS_CONFIG']!;
  const address = /bind_address: "?([^\s"]+)/.exec(readFileSync(path, 'utf8'))![1]!;
  await nodes[3]!.stop();
  rmSync(dirname(path), { recursive: true });
  const printed = await space.certify(['d'], 'pbft');
  const drawn = /bind_address: "?([^\s"]+)/.exec(readFileSync(path, 'utf8'))![1]!;
  writeFileSync(path, readFileSync(path, 'utf8').replaceAll(drawn, address));
  const successor = space.serve(space.on('d'));
  await expect.poll(successor.log, { timeout: 30_000 }).toContain('node.waiting');
  expect((await space.run(space.on('a'), addCommandsIn(printed)[0]!)).err).toContain('members replace d');
  expect((await space.run(space.on('a'), 'members replace d')).err).toContain('needs --public-key');
  expect((await space.succeed(space.on('a'), `members replace d ${keyIn(printed)}`)).out).toContain('epoch 2');

  // The other members are a quorum only if they accept the signatures of the new node.
  await nodes[2]!.stop();
  rmSync(dirname(space.on('c')['CONSENSUS_CONFIG']!), { recursive: true });
  await space.succeed(space.on('d'), 'propose shape round');
  const [add] = addCommandsIn(await space.certify(['e'], 'pbft'));
  await space.serve(space.on('e')).started;
  expect((await space.succeed(space.on('d'), add!.replace(' add ', ' replace c '))).out).toContain('epoch 3');
  expect((await space.succeed(space.on('e'), 'read color')).out).toMatch(/^blue/);
  expect((await space.succeed(space.on('e'), 'members')).out.match(/^\w(?= )/gm)).toEqual(['a', 'b', 'd', 'e']);
});

it('rejects a malformed weight or key, and logs a migration that fails', async () => {
  const { space, nodes } = await startedCluster(['a'], 'raft');
  const add = `members add b=127.0.0.1:1 --public-key ${'ab'.repeat(32)}`;
  for (const weight of ['abc', '0', '1.5', '1e3'])
    expect((await space.run(space.on('a'), `${add} --weight ${weight}`)).err).toContain('--weight must be an integer');
  expect((await space.run(space.on('a'), `${add}x`)).err).toContain('--public-key must be');
  const failed = await space.run(space.on('a'), 'migrate start --to raft --protocol-config {"electionTimeoutMs":-1}');
  expect(failed.err).toContain('HS-2053');
  expect(nodes[0]!.log()).toMatch(/migration\.failed.*HS-2053/);
});

// The node with the smaller ID dials, so the refusal reaches the member in two ways.
it.each(['a', 'z'])(
  'says that the new node %s does not list the member that was asked',
  { tags: ['slow'] },
  async (id) => {
    const { space } = await startedCluster(['m', 'n'], 'raft');
    const [add] = addCommandsIn(await space.certify([id], 'raft'));
    const path = space.on(id)['CONSENSUS_CONFIG']!;
    const complete = readFileSync(path, 'utf8');
    writeFileSync(path, complete.replace(/.*id: n,.*\n/, ''));
    const joiner = space.serve(space.on(id));
    await joiner.started;
    const { err } = await space.run(space.on('n'), add!);
    expect(err).toContain(`HS-2205: node "${id}" does not list node "n" as a member`);
    expect(err).toContain('List every current member (m, n) under "peers"');
    expect(err).not.toContain('do not answer');
    await joiner.stop();
    writeFileSync(path, complete);
    await space.serve(space.on(id)).started;
    await space.succeed(space.on('n'), add!);
  },
);

describe('in a Byzantine cluster', { tags: ['slow'] }, () => {
  const IDS = ['a', 'b', 'c', 'd'];

  it('the printed commands reach the members on this host', async () => {
    const { space } = await startedCluster(IDS, 'simple-bft', 'raft');
    const [add] = addCommandsIn(await space.certify(['e'], 'simple-bft'));
    await space.serve(space.on('e')).started;
    await space.succeed(space.on('a'), add!);
    const { out } = await space.succeed(space.on('a'), 'migrate plan --to raft --protocol-config {"max_pending":99}');
    const start = /hypersync migrate start.*/.exec(out)![0];
    expect(start).toContain(`'{"max_pending":99}' --allow-weaker`);
    expect((await space.succeed(space.on('a'), start.replaceAll("'", ''))).out).toContain('raft, epoch 3');
  });
});
