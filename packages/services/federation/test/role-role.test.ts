import { expect, it, onTestFinished } from 'vitest';
import { NotLeaderError } from '../src/role/not-leader-error.ts';
import { Role } from '../src/role/role.ts';

function observedRole() {
  const [events, log]: [string[], string[]] = [[], []];
  const role = new Role({ nodeId: 'a', log: (_level, message) => void log.push(message) });
  onTestFinished(() => role.setLeader(null));
  const observe = (): void => {
    role.onPromote(({ fencingToken }) => events.push(`promoted ${fencingToken}`));
    role.onDemote(({ fencingToken, reason }) => events.push(`${reason} ${fencingToken}`));
  };
  return { role, events, log, observe };
}

const never = () => new Promise(() => {});

it('a witness knows the leader, and has no tokens', () => {
  const role = new Role({ nodeId: 'a' });
  expect([role.amLeader(), role.leaderId(), role.leaderAddress()]).toEqual([false, null, null]);
  role.setLeader('b', { address: 'http://b', fencingToken: 3, leaseToken: 'of b' });
  expect([role.amLeader(), role.fencingToken(), role.leaseToken()]).toEqual([false, null, null]);
  expect(() => role.assertLeader()).toThrow(NotLeaderError);
  expect(role.signal.reason).toMatchObject({ code: 'HS-2520', leaderId: 'b', leaderAddress: 'http://b' });
});

it('hooks run once for each leadership, and a new fencing token is a new leadership', async () => {
  const { role, events, observe } = observedRole();
  observe();
  role.setLeader('a', { fencingToken: 1, leaseToken: 'first' });
  const { signal } = role;
  role.setLeader('a', { fencingToken: 1 });
  await role.settled();
  expect([role.leaseToken(), signal.aborted]).toEqual(['first', false]);
  role.setLeader('a', { fencingToken: 2 });
  role.setLeaseToken(1, 'late');
  expect([role.leaseToken(), signal.aborted, role.signal.aborted]).toEqual([null, true, false]);
  await role.settled();
  role.setLeader('b');
  await role.settled();
  expect(events).toEqual(['promoted 1', 'replaced 1', 'promoted 2', 'replaced 2']);
});

it('leadership ends at the deadline without waiting for a timer, and does not come back', async () => {
  const { role, events, observe } = observedRole();
  observe();
  let remaining = 60_000;
  role.setLeader('a', { fencingToken: 1, remainingMs: () => remaining });
  await role.settled();
  remaining = 0;
  expect([role.amLeader(), role.leaderId()]).toEqual([false, null]);
  role.setLeader('a', { fencingToken: 2, remainingMs: () => remaining });
  remaining = 60_000;
  expect(role.amLeader()).toBe(false);
  await role.settled();
  expect(events).toEqual(['promoted 1', 'expired 1']);
});

it('the signal aborts at the deadline even if nobody reads the role', async () => {
  const role = new Role({ nodeId: 'a' });
  let remaining = 60_000;
  role.setLeader('a', { remainingMs: () => remaining });
  const { signal } = role;
  remaining = 0;
  await expect.poll(() => signal.aborted).toBe(true);
});

it('a hook that throws or hangs is logged, and the later hooks still run', async () => {
  const { role, events, log, observe } = observedRole();
  role.onPromote(() => Promise.reject(new Error('broken')));
  role.onDemote(never, { timeoutMs: 10 });
  observe();
  role.setLeader('a');
  await role.settled();
  role.setLeader(null, { reason: 'stopped' });
  await role.settled();
  expect(events).toEqual(['promoted 0', 'stopped 0']);
  expect(log).toEqual(expect.arrayContaining(['A role hook failed.', 'A role hook timed out.']));
});

it('a demotion does not wait for a promotion hook, and a removed hook does not run', async () => {
  const { role, events, observe } = observedRole();
  role.onPromote(() => (events.push('hanging'), never()), { timeoutMs: 3_600_000 });
  role.onDemote(() => events.push('removed'))();
  observe();
  role.setLeader('a');
  await expect.poll(() => events).toEqual(['hanging']);
  role.setLeader('b');
  await role.settled();
  expect(events).toEqual(['hanging', 'replaced 0']);
});

it('resigning ends a leadership, and leaves a witness as it is', async () => {
  const { role, events, observe } = observedRole();
  observe();
  role.setLeader('a', { fencingToken: 1 });
  await role.settled();
  role.resign();
  role.setLeader('b');
  role.resign();
  await role.settled();
  expect([events, role.leaderId()]).toEqual([['promoted 1', 'resigned 1'], 'b']);
});
