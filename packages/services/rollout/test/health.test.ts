import { mayStop } from '@hypersync/base/may-stop';
import { expect, it } from 'vitest';
import { combineJudgements, type Evidence } from '../src/health.ts';
import { ids, report } from './fixtures.ts';

function judge(size: number, evidence: Partial<Evidence>) {
  const health = combineJudgements(ids(size), { judgements: [], hidden: [], isStopping: () => false, ...evidence });
  const stoppable = health.up.filter((id) => mayStop(id, health, { allowDowntime: false }));
  return { up: health.up, hasQuorum: health.hasQuorum, stoppable };
}

it('lets a member stop only if every ready member can do without it', () => {
  expect(judge(3, { judgements: [report('hs-0'), report('hs-1')] }).stoppable).toEqual(ids(3));
  const judgements = [report('hs-0'), report('hs-1', { up: ids(2), mayStillFail: 0 })];
  expect(judge(3, { judgements })).toEqual({ up: ids(2), hasQuorum: true, stoppable: [] });
});

it('excludes a stopping member before its peers have noticed', () => {
  const judgements = [report('hs-0')];
  expect(judge(3, { judgements, isStopping: (id) => id === 'hs-2' })).toMatchObject({ hasQuorum: true, stoppable: [] });
  expect(judge(3, { judgements, isStopping: (id) => id !== 'hs-0' }).hasQuorum).toBe(false);
});

it('goes by readiness only if no member can be asked', () => {
  expect(judge(3, { hidden: ids(3) }).stoppable).toEqual(ids(3));
  expect(judge(2, { hidden: ids(2) }).stoppable).toEqual([]);
  expect(judge(5, { hidden: ids(4) })).toMatchObject({ hasQuorum: true, stoppable: [] });
  expect(judge(3, { judgements: [report('hs-0', { isReady: false })] }).hasQuorum).toBe(false);
});
