import { readFileSync, writeFileSync } from 'node:fs';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { expect, it } from 'vitest';
import { hostWith } from '../../../runtime/api/test/running.ts';
import { Workspace } from '../served-nodes.ts';

const IDS = ['a', 'b', 'c', 'd'];

it('validate warns of a member that is a quorum alone, and refuses governance where it cannot apply', async () => {
  const space = new Workspace(hostWith('pbft', 'quorum', 'raft'));
  await space.certify(IDS, 'pbft');
  const path = space.on('a')['CONSENSUS_CONFIG']!;
  const original = readFileSync(path, 'utf8');
  const validate = (weight: number, env: Record<string, string> = {}, mechanism = 'pbft') => {
    writeFileSync(
      path,
      original.replace('id: b,', `$& weight: ${weight},`).replace('type: pbft', `type: ${mechanism}`),
    );
    return space.run({ ...space.on('a'), ...env }, 'validate --output json');
  };
  const warned = await validate(7);
  checkOutput(JSON.parse(warned.out));
  expect(warned).toMatchObject({
    code: 0,
    err: expect.stringContaining('Node "b" alone is a quorum, with weight 7 of 10.'),
  });
  expect((await validate(4, {}, 'quorum')).err).toContain('alone is a quorum');
  const enabled = { CONSENSUS_GOVERNANCE: 'true' };
  expect(await validate(6)).toMatchObject({ code: 0, err: '' });
  expect(await validate(7, enabled)).toMatchObject({ code: 0, err: '' });
  expect((await validate(1, enabled, 'raft')).err).toMatch(/HS-2601[^]*"raft" is not/);
  expect((await validate(1, { ...enabled, CONSENSUS_GOVERNANCE_SLASH_PERCENT: '100' })).code).toBe(78);
});
