import type { NodeId } from '@hypersync/interface';
import { encode } from '@hypersync/base/shape';
import { expect, it } from 'vitest';
import { decodeIdentityReport, encodeIdentityReport, MAX_UNREACHED } from '../../src/epoch/identity.ts';
import { judgeHealth, type Health, type HealthFacts } from '../../src/health/health.ts';
import { epochOf, OWN } from '../identity/machine.ts';

const THIRD = { numerator: 1, denominator: 3 };

/** Judges as "a". Each letter is a member, and `reports` has the members that each peer names as unreached. */
function judge(ids: string, reports: Readonly<Record<NodeId, string>>, disconnected = ''): Health {
  const members = ids.split('').map((id) => ({
    id,
    address: '',
    versions: null,
    peer:
      id === 'a' ? undefined : { id, connected: !disconnected.includes(id), suspected: false, problem: 'it is away' },
    absence: null,
    stall: null,
    missesEpoch: false,
    unreached: reports[id]?.split('') ?? [],
    lag: undefined,
  }));
  return judgeHealth({
    self: 'a',
    descriptor: { capabilities: {}, faults: { model: 'byzantine', safety: THIRD, liveness: THIRD } },
    epoch: epochOf(1, ids),
    status: { ready: true, leader: null, detail: {} },
    ended: null,
    fault: null,
    leaderHasQuorum: false,
    members,
  } as unknown as HealthFacts);
}

const failedIn = ({ members }: Health): Record<NodeId, string | null> =>
  Object.fromEntries(members.filter(({ state }) => state === 'failed').map(({ id, problem }) => [id, problem]));

it('one cut link costs one member', () => {
  const health = judge('abcd', { b: 'c', c: 'b' });
  expect(failedIn(health)).toEqual({ b: 'it cannot reach "c"' });
  expect(health).toMatchObject({ ready: true, mayStillFail: 0 });
});

it('a node is not ready if every member reaches a quorum, but no quorum is connected in itself', () => {
  expect(judge('abcd', { b: 'c', c: 'b' }, 'd').reason?.kind).toBe('no-quorum');
  expect(judge('abcd', { b: 'c', d: 'a' }).reason?.kind).toBe('no-quorum');
});

it('the member with the most cut links fails', () => {
  expect(failedIn(judge('abcd', { b: 'd', c: 'd' }))).toEqual({ d: 'it cannot reach "b", "c"' });
});

it.each(['a', 'b', 'abc', 'abcdx'])('a member that alone claims not to reach %s puts out only itself', (claim) => {
  expect(Object.keys(failedIn(judge('abcd', { d: claim })))).toEqual(['d']);
});

it('the peers that cannot reach this node fail first', () => {
  expect(Object.keys(failedIn(judge('abcdefg', { b: 'ad', c: 'ad', d: 'bc' })))).toEqual(['b', 'c']);
  expect(Object.keys(failedIn(judge('abcdefg', { b: 'a', c: 'a' })))).toEqual(['b', 'c']);
});

it('reports from and about a member that is not up count for nothing', () => {
  const health = judge('abcd', { b: 'd', c: 'd', d: 'abc' }, 'd');
  expect([health.ready, failedIn(health)]).toEqual([true, {}]);
});

it('a member that names itself or a non-member stays up', () => {
  expect(judge('abcd', { b: 'bx' }).mayStillFail).toBe(1);
});

it('a report names a bounded number of unreached members', () => {
  const report = {
    t: 'identity',
    standing: 'member',
    clusterId: null,
    incarnation: OWN,
    process: OWN,
    epoch: 1,
    vote: null,
    isWitness: false,
    asksToRejoin: false,
    signature: '',
    supported: [],
    expected: null,
    refusal: null,
  };
  const names = (length: number): string[] => Array.from({ length }, (_, i) => `n${i}`);
  const lists = [undefined, names(MAX_UNREACHED), names(MAX_UNREACHED + 1), [1], 'b'];
  expect(lists.map((unreached) => decodeIdentityReport(encode({ ...report, unreached })) !== null)).toEqual([
    true,
    true,
    false,
    false,
    false,
  ]);
});

it('a report is sent with the field names of release 0.4.0', () => {
  const sent = encode({
    t: 'identity',
    standing: 'member',
    phase: 'voting',
    clusterId: null,
    incarnation: OWN,
    process: OWN,
    epoch: 1,
    vote: null,
    isWitness: false,
    asksToRejoin: false,
    signature: '',
    supported: [{ id: 'b', incarnation: OWN }],
    isReady: true,
    expected: null,
    refusal: null,
  });
  const report = decodeIdentityReport(sent)!;
  expect(report).toMatchObject({ status: 'member', storageId: OWN, supported: [{ id: 'b', storageId: OWN }] });
  expect(encodeIdentityReport(report)).toEqual(sent);
});
