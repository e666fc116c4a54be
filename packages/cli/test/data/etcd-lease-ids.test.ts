import { expect, it } from 'vitest';
import { EtcdSurvey } from '../../src/snapshot/etcd/survey.ts';

it('an import takes leases whose IDs map to the same store ID', () => {
  const leases = [2n ** 62n, 2n ** 62n + 2n ** 52n - 47n].map((id) => ({ id, ttlSeconds: 60, remainingSeconds: 0 }));
  const imported = [...new EtcdSurvey(leases).leases.values()];
  expect(imported.map(({ wideId }) => wideId)).toEqual(leases.map(({ id }) => String(id)));
  expect(imported[0]!.id).not.toBe(imported[1]!.id);
});
