import type { NodeReport } from '@hypersync/host';
import { expect, expectTypeOf, it } from 'vitest';
import type { NodeStatus } from '../src/index.ts';
import { simulateEachTest } from './simulated-cluster.ts';

const simulateCluster = simulateEachTest('raft');

it('plans a migration without starting it, and reports the new epoch after one', async () => {
  await using cluster = await simulateCluster('raft', 3);
  const client = cluster.client({ addresses: cluster.addresses.slice(0, 1) });
  await client.propose('key', 'value');
  const request = { mechanism: 'raft', config: { maxInflightAppends: 7 } };
  const summary = { from: { epoch: 1, mechanism: 'raft' }, to: { number: 2, ...request }, askers: 1, problem: null };

  expect(await client.planMigration(request)).toMatchObject(summary);
  expect(await client.status()).toMatchObject({ epoch: 1, mechanism: { id: 'raft' }, fault: null });
  expect(await client.migrate(request)).toMatchObject(summary);
  expect((await client.status()).epoch).toBe(2);
});

it('a malformed migration request is refused with the name of the field', async () => {
  await using cluster = await simulateCluster('raft', 1);
  const client = cluster.client();

  await expect(client.migrate({} as never)).rejects.toThrow('the field "mechanism"');
  await expect(client.planMigration('raft' as never)).rejects.toThrow('must be an object');
  await expect(client.migrate({ mechanism: 'raft', config: 5 as never })).rejects.toThrow('the field "config"');
  await expect(client.migrate({ mechanism: 'raft', confg: {} } as never)).rejects.toThrow('Did you mean "config"?');
  await expect(client.admin('migrate', { mechanism: 'raft', dryRun: true })).rejects.toThrow('no field "dryRun"');
  await expect(client.admin('move', { mechanism: 'raft' })).rejects.toThrow('"move" is unknown');
  expect((await client.status()).epoch).toBe(1);
});

it('the type of a status names every field that a node reports', () => {
  type Named = keyof { [Field in keyof NodeStatus as string extends Field ? never : Field]: unknown };
  expectTypeOf<Named>().toEqualTypeOf<keyof NodeReport | 'forwardsTo'>();
});
