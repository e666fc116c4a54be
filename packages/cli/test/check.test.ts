// @module-tag slow
import { readdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { expect, it } from 'vitest';
import { hostWith } from '../../runtime/api/test/running.ts';
import { Workspace } from './served-nodes.ts';

it('check has a member repair its files, status counts the repair, and a member that is down is named', async () => {
  const space = new Workspace(hostWith('raft'));
  const ids = ['a', 'b', 'c'];
  await space.certify(ids, 'raft');
  const nodes = ids.map((id) => space.serve(space.on(id)));
  await Promise.all(nodes.map(({ started }) => started));
  // A new epoch makes every member take a checkpoint.
  for (const line of ['status --wait 60', 'propose color blue', 'quota 1GiB']) await space.succeed(space.on('a'), line);
  await space.succeed(space.on('b'), 'read color');
  const isSound = async (): Promise<boolean> => (await space.run(space.on('a'), 'check')).code === 0;
  await expect.poll(isSound, { timeout: 60_000 }).toBe(true);

  const state = join(dirname(String(space.on('b')['CONSENSUS_CONFIG'])), 'data', 'state');
  const blobs = readdirSync(state).filter((name) => name.length === 64);
  for (const name of blobs) writeFileSync(join(state, name), 'damaged');
  await expect.poll(isSound, { timeout: 60_000 }).toBe(true);
  const result: unknown = JSON.parse((await space.succeed(space.on('a'), 'check --output json')).out);
  checkOutput(result);
  expect(result).toMatchObject({ isSound: true, members: ids.map((id) => ({ id, state: 'agrees', damage: [] })) });
  expect((await space.run(space.on('b'), 'status')).out).toMatch(/repaired its data \d+ times/);

  await nodes[2]!.stop();
  const incomplete = await space.run(space.on('a'), 'check');
  expect(incomplete.code).not.toBe(0);
  expect(incomplete.err).toContain('Not every member could be checked: "c"');
}, 180_000);
