import { writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { startInProcess } from './cluster.ts';

const POLICY = `version: 1
unlisted: credential-role
rules: [{ name: hidden, effect: deny, actions: ["keys:read"], prefixes: [secret] }]
`;

it('the file that a migration saves restores its siblings under their policy, and never deletes other keys', async () => {
  const [old] = await startInProcess(1, 'vector-clock', 'raft');
  for (const key of ['cart', 'secret']) for (const value of ['milk', 'eggs']) await old.client.siblings.put(key, value);
  const policy = old.pathOf('policy.yaml');
  writeFileSync(policy, POLICY);
  await old.cli('access', 'apply', policy);
  const { savedTo } = await old.cli('migrate', 'start', '--to', 'raft', '--allow-weaker');
  await expect(old.cli('snapshot', 'restore', savedTo, '--exact')).rejects.toThrow('without --exact');

  const [rebuilt] = await startInProcess(1, 'vector-clock');
  await rebuilt.cli('snapshot', 'restore', savedTo);
  expect(await rebuilt.rest('GET', '/v1/values/cart')).toMatchObject({ values: ['milk', 'eggs'] });
  await expect(rebuilt.client.kv.get('secret')).rejects.toThrow('hidden');
});
