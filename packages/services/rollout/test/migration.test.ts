import { expect, it } from 'vitest';
import { HttpError } from '../src/https.ts';
import type { MemberApi } from '../src/members.ts';
import { digestOf, migrate, targetOf } from '../src/migration.ts';
import { report } from './fixtures.ts';

const VALUES = { mechanism: '', allowWeaker: '', config: { timeoutMs: 5 }, state: { quota: '1GiB' } };
const targetAfter = (changes: object, running = 'raft') =>
  targetOf({ ...VALUES, ...changes }, running, digestOf(VALUES));

it('migrates a cluster that is known to run another mechanism than the values name', () => {
  expect(targetAfter({ mechanism: 'paxos' })).toEqual({
    mechanism: 'paxos',
    allowWeaker: false,
    config: VALUES.config,
  });
  expect([targetAfter({}), targetAfter({ mechanism: 'raft' }), targetAfter({ mechanism: 'raft' }, '')]).toEqual([
    null,
    null,
    null,
  ]);
});

it('takes a consent only for the mechanism that it names', () => {
  expect(targetAfter({ mechanism: 'crdt', allowWeaker: 'crdt' })?.allowWeaker).toBe(true);
  expect(targetAfter({ mechanism: 'gossip', allowWeaker: 'crdt' })?.allowWeaker).toBe(false);
});

it('sends changed settings, and leaves removed ones as they are', () => {
  expect(targetAfter({ state: { quota: '4GiB', history: 1e6 } })).toMatchObject({
    mechanism: 'raft',
    store: { quotaBytes: 2 ** 32, historyRevisions: 1e6 },
  });
  expect(targetAfter({ config: {}, state: {} })).toBeNull();
});

it.each([
  [{ kind: 'consent', possible: true, losses: ['leases'] }, 'needs-consent', /leases.*allowWeaker to crdt/],
  [{ kind: 'direct', possible: false, reason: 'hs-1 lacks it.' }, 'unfit', /hs-1 lacks it/],
  [new HttpError(403, '{"detail":"It needs PRO."}'), 'unfit', /needs PRO/],
])('starts no migration after the answer %o', async (plan, kind, message) => {
  const paths: string[] = [];
  const post = async (path: string) => {
    paths.push(path);
    if (plan instanceof Error) throw plan;
    return plan;
  };
  const migration = migrate([{ post } as unknown as MemberApi], report('hs-0'), {
    mechanism: 'crdt',
    allowWeaker: false,
  });
  await expect(migration).rejects.toMatchObject({ kind, message: expect.stringMatching(message) });
  expect(paths).toEqual(['/v1/cluster/migration/plan']);
});
