import { expect, it } from 'vitest';
import { EtcdSurvey } from '../../src/snapshot/etcd/survey.ts';

it('an import takes leases whose IDs map to the same store ID from feature version 5 on', () => {
  const leases = [2n ** 62n, 2n ** 62n + 2n ** 52n - 47n].map((id) => ({ id, ttlSeconds: 60, remainingSeconds: 0 }));
  expect([...new EtcdSurvey(leases, 4).unfitLeases]).toEqual([leases[1]!.id]);
  const imported = [...new EtcdSurvey(leases, 5).leases.values()];
  expect(imported.map(({ wideId }) => wideId)).toEqual(leases.map(({ id }) => String(id)));
  expect(imported[0]!.id).not.toBe(imported[1]!.id);
});
