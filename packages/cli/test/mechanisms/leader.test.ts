// @module-tag slow
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { expect, it } from 'vitest';
import { hostWith } from '../../../runtime/api/test/running.ts';
import { Workspace } from '../served-nodes.ts';

it('leader move reaches enough Byzantine members, and is audited', async () => {
  const ids = ['a', 'b', 'c', 'd'];
  const space = new Workspace(hostWith('pbft'));
  await space.certify(ids, 'pbft');
  await Promise.all(ids.map((id) => space.serve(space.on(id)).started));
  const host = space.on('b');
  for (const id of ids)
    await expect
      .poll(async () => (await space.run(space.on(id), 'status')).out, { timeout: 30_000 })
      .toContain('tolerates 1');
  const json = async (line: string): Promise<unknown> => {
    const result: unknown = JSON.parse((await space.succeed(host, `${line} --output json`)).out);
    checkOutput(result);
    return result;
  };

  expect(await json('leader move c')).toMatchObject({ leader: 'c' });
  expect(await json('leader move')).toMatchObject({ previous: 'c', leader: 'd', changed: true });
  expect(await json('leader')).toMatchObject({ mode: 'movable', leader: 'd', changed: false });
  expect((await space.run(host, 'leader move z')).err).toMatch(/HS-2090[^]*"z" is not a member/);
  const audited = async (): Promise<string> => (await space.succeed(host, 'audit query')).out;
  await expect.poll(audited).toMatch(/leader\.move-asked[^]*leader\.moved[^]*leader\.move-failed/);
}, 60_000);
