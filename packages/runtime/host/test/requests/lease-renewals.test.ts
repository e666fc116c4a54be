import { codes } from '@hypersync/base';
import { endOfTurn } from '@hypersync/base/event-loop';
import { decodeCommand, encodeCommand, MAX_RENEWALS, type Command } from '@hypersync/state';
import { expect, it, onTestFinished, vi } from 'vitest';
import { DEFAULT_RULES } from '../../../state/test/replica.ts';
import { Replica } from '../../../state/test/replica.ts';
import { LeaseRenewals } from '../../src/requests/lease-renewals.ts';

/** A store with lease 1 of "a" and lease 2 of "b". Proposals wait for `decide`, which first admits them again. */
function setUp() {
  const replica = new Replica({ bytes: 16_384, records: 256 }, { ...DEFAULT_RULES, featureVersion: 4 });
  onTestFinished(() => replica.store.close());
  const apply = (command: Command) => replica.apply(encodeCommand(command));
  apply({ type: 'grant', lease: 1, ttlSeconds: 10, actor: { owner: 'a' } });
  apply({ type: 'grant', lease: 2, ttlSeconds: 20, actor: { owner: 'b' } });

  const proposed: (() => void)[] = [];
  const renewals = new LeaseRenewals(async ({ value }, { readmit }) => {
    await new Promise<void>((resolve) => proposed.push(resolve));
    readmit?.();
    return { answer: replica.apply(value) };
  });
  const decide = async (): Promise<number> => {
    await endOfTurn();
    const commands = proposed.splice(0);
    for (const release of commands) release();
    await endOfTurn();
    return commands.length;
  };
  return { renewals, decide, proposed, apply, leases: replica.store.state.leases };
}

it('decides one command for each owner, and judges each renewal alone', async () => {
  const { renewals, decide } = setUp();
  const own = [1, 2, 3].map((lease) => renewals.renew(lease, { actor: { owner: 'a' } }));
  const outcomes = Promise.allSettled([...own, renewals.renew(2, {})]);
  expect(await decide()).toBe(2);
  const missing = { reason: { code: codes.leaseNotFound } };
  expect(await outcomes).toMatchObject([
    { value: { ttlSeconds: 10 } },
    missing,
    missing,
    { value: { ttlSeconds: 20 } },
  ]);
});

it('never answers a renewal with a command that was proposed before it', async () => {
  const { renewals, decide, proposed } = setUp();
  const answered = vi.fn<() => void>();
  void renewals.renew(1, {}).then(answered);
  await endOfTurn();
  void renewals.renew(1, {}).then(answered);
  proposed.shift()!();
  await endOfTurn();
  expect(answered).toHaveBeenCalledTimes(1);
  await decide();
  expect(answered).toHaveBeenCalledTimes(2);
});

it('voids an earlier vote for expiry, unless a new policy denies the renewal', async () => {
  const { renewals, decide, apply, leases } = setUp();
  const terms = [...leases.values()].map((lease) => ({ id: lease.id, renewals: lease.renewals }));
  const readmit = vi.fn<() => void>();
  const outcomes = Promise.allSettled([renewals.renew(1, {}), renewals.renew(2, { readmit })]);
  await endOfTurn();
  readmit.mockImplementation(() => {
    throw new Error('denied');
  });
  await decide();
  await decide();
  expect(await outcomes).toMatchObject([{ value: { lease: 1 } }, { reason: { message: 'denied' } }]);
  apply({ type: 'expire', leases: terms });
  expect([...leases.values()].map(({ id }) => id)).toEqual([1]);
});

it('divides more renewals than a command holds', async () => {
  const { renewals, decide } = setUp();
  const all = Promise.all(Array.from({ length: MAX_RENEWALS + 1 }, () => renewals.renew(1, {})));
  expect(await decide()).toBe(2);
  await all;
});

it('has no such command below feature version 4', () => {
  expect(decodeCommand(encodeCommand({ type: 'renew', leases: [1] }), 3)).toBeNull();
});
