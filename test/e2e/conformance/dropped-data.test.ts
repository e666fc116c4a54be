import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { NodeHost } from '../harness/nodes.ts';
import { startCluster } from './cluster.ts';

const POLICY = `version: 1
rules: [{ name: hidden, effect: deny, actions: ["keys:read"], prefixes: [secret] }]
`;

let host: NodeHost;
beforeAll(async () => void (host = await NodeHost.create()));
afterAll(() => host?.remove());

it('the file that a migration saves restores its siblings under their policy, and never deletes other keys', async () => {
  const [old] = await startCluster(host, 'old', 'vector-clock', 1);
  for (const key of ['cart', 'secret']) for (const value of ['milk', 'eggs']) await old.client.siblings.put(key, value);
  const policy = join(host.folder, 'policy.yaml');
  writeFileSync(policy, POLICY);
  await old.cli('access', 'apply', policy);
  const { savedTo } = await old.cli('migrate', 'start', '--to', 'raft', '--allow-weaker');
  await expect(old.cli('snapshot', 'restore', savedTo, '--exact')).rejects.toThrow('without --exact');

  const [rebuilt] = await startCluster(host, 'rebuilt', 'vector-clock', 1);
  await rebuilt.cli('snapshot', 'restore', savedTo);
  expect(await rebuilt.rest('GET', '/v1/values/cart')).toMatchObject({ values: ['milk', 'eggs'] });
  await expect(rebuilt.client.kv.get('secret')).rejects.toThrow('hidden');
});
