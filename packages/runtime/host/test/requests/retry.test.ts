import { HyperSyncError } from '@hypersync/base';
import type { Guarantee, Outcome } from '@hypersync/interface';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { KeyValue, ReplicatedState } from '@hypersync/state';
import { kindOf } from '../../src/epoch-kinds/kind-of.ts';
import { submitWithRetries, type RetryableRequest } from '../../src/requests/retry.ts';
import { ChangeNotifier } from '../../src/primitives/notifier.ts';
import type { OutcomeListener } from '../../src/driver/outcome-listener.ts';
import type { EpochMember } from '../../src/member/epoch-member.ts';

const answer = { kind: 'committed', position: { class: 'register' } } as unknown as Outcome;

/** Runs a request against a member that gives these outcomes and then succeeds. Returns the number of attempts. */
function attemptsFor(
  guarantee: Guarantee,
  outcomes: readonly (Outcome | null)[],
  options: {
    readonly what?: 'propose' | 'read';
    readonly timeoutMs?: number;
    readonly repeats?: number;
    /** The node is removed from the cluster after this many attempts. */
    readonly outAfter?: number;
    readonly dedupSince?: number;
    readonly session?: { readonly id: number; readonly sequence: number };
    readonly state?: ReplicatedState;
    readonly notifier?: ChangeNotifier;
    readonly onPut?: (listener: OutcomeListener) => void;
  } = {},
): Promise<number> {
  const { dedupSince = Number.NEGATIVE_INFINITY, state = new ReplicatedState(new KeyValue()) } = options;
  const member = { state, descriptor: { id: 'x' }, kind: kindOf({ guarantee }), self: 'a', dedupSince };
  let asked = 0;
  const { timeoutMs = 10_000, notifier = new ChangeNotifier() } = options;
  const respondent = {
    attemptMs: 20,
    notifier,
    hasEnded: () => asked === options.outAfter,
    member: () => {
      if (asked === options.outAfter) throw new HyperSyncError('HS-2052', 'out');
      return member as unknown as EpochMember;
    },
  };
  const put: RetryableRequest['submit'] = (_member, listener) => {
    const outcome = outcomes[asked++];
    options.onPut?.(listener);
    if (outcome !== null) listener.resolve(outcome ?? answer);
  };
  return new Promise((resolve, failed) => {
    const answered: RetryableRequest['answered'] = (_member, _answer, attempts) => resolve(attempts);
    const until = performance.now() + timeoutMs;
    submitWithRetries({ what: 'propose', ...options, timeoutMs, until, submit: put, answered, failed }, respondent);
  });
}

describe('an answer', () => {
  const at = (index: number) => ({ kind: 'committed', position: { class: 'total-order', index } }) as Outcome;

  it('waits for its decision to be applied', async () => {
    const [state, notifier] = [new ReplicatedState(new KeyValue()), new ChangeNotifier()];
    await expect(attemptsFor('total-order', [at(1)], { state, timeoutMs: 20 })).rejects.toThrow(
      'did not apply decision 1',
    );
    const asking = attemptsFor('total-order', [at(1)], { state, notifier });
    state.apply(1, { session: 1, sequence: 1, value: new Uint8Array() });
    notifier.notify();
    expect(await asking).toBe(1);
  });

  it('stops waiting for its decision when the node ends, and leaves the outcome of the write open', async () => {
    const asking = attemptsFor('total-order', [at(1)], { outAfter: 1, timeoutMs: 3_600_000 });
    await expect(asking).rejects.toMatchObject({ code: 'HS-2059' });
  });

  it('to an attempt that has timed out is ignored', async () => {
    const listeners: OutcomeListener[] = [];
    const refused: Outcome = { kind: 'rejected', reason: 'too-large', retryable: false, hint: null };
    const onPut = (listener: OutcomeListener): void => {
      if (listeners.push(listener) === 2) listeners[0]!.resolve(refused);
    };
    expect(await attemptsFor('total-order', [null], { onPut })).toBe(2);
  });

  it('that is a retryable rejection is not retried at once because of the step that delivered it', async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const [notifier, onPut] = [new ChangeNotifier(), vi.fn<() => void>()];
    const refused: Outcome = { kind: 'rejected', reason: 'sealed', retryable: true, hint: null };
    const asking = attemptsFor('register', [refused], { notifier, onPut });
    notifier.notify();
    await vi.advanceTimersByTimeAsync(1);
    expect(onPut).toHaveBeenCalledOnce();
    notifier.notify();
    expect(await asking).toBe(2);
  });
});

it('a request that fails to submit leaves no timer behind', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const onPut = (): void => {
    throw new HyperSyncError('HS-2019', 'no such operation');
  };
  await expect(attemptsFor('register', [], { onPut })).rejects.toMatchObject({ code: 'HS-2019' });
  expect(vi.getTimerCount()).toBe(0);
});

describe('without an answer', () => {
  it('a proposal is retried under total order, where its session deduplicates it', async () => {
    expect(await attemptsFor('total-order', [null])).toBe(2);
    expect(await attemptsFor('total-order', [{ kind: 'unknown' }])).toBe(2);
    expect(await attemptsFor('total-order', [], { repeats: 1 })).toBe(1);
  });

  it('a proposal is not retried if it predates a state transfer without the deduplication table', async () => {
    const dedupSince = performance.now() - 10_000;
    await expect(attemptsFor('total-order', [], { repeats: 20_000, dedupSince })).rejects.toMatchObject({
      code: 'HS-2058',
    });
    expect(await attemptsFor('total-order', [], { repeats: 1000, dedupSince })).toBe(1);
    expect(await attemptsFor('total-order', [null], { dedupSince })).toBe(2);
  });

  it('a proposal is not retried if its session may have been evicted', async () => {
    const state = new ReplicatedState(new KeyValue());
    const write = (session: number) => state.apply(session, { session, sequence: 1, value: new Uint8Array() });
    for (let session = 1; session <= 65_536; session++) write(session);
    expect(await attemptsFor('total-order', [], { repeats: 60_000, state })).toBe(1);
    write(65_537);
    state.restore(state.applied, state.snapshot());
    expect(await attemptsFor('total-order', [], { repeats: 60_000, state, session: { id: 2, sequence: 1 } })).toBe(1);
    await expect(attemptsFor('total-order', [], { repeats: 60_000, state })).rejects.toMatchObject({ code: 'HS-2058' });
    expect(await attemptsFor('total-order', [null], { state })).toBe(2);
  });

  it('a proposal is not retried without total order', async () => {
    await expect(attemptsFor('register', [null], { timeoutMs: 60 })).rejects.toMatchObject({ code: 'HS-2017' });
    await expect(attemptsFor('register', [{ kind: 'unknown' }])).rejects.toMatchObject({ code: 'HS-2058' });
    await expect(attemptsFor('convergent', [], { repeats: 1 })).rejects.toMatchObject({ code: 'HS-2058' });
  });

  it('a retryable rejection is retried under any guarantee', async () => {
    const refused: Outcome = { kind: 'rejected', reason: 'sealed', retryable: true, hint: null };
    expect(await attemptsFor('register', [refused, refused])).toBe(3);
  });

  it('a rejected retry is not reported as a rejected write', async () => {
    const refused: Outcome = { kind: 'rejected', reason: 'too-large', retryable: false, hint: null };
    const unknown: Outcome = { kind: 'unknown' };
    await expect(attemptsFor('total-order', [refused])).rejects.toMatchObject({ code: 'HS-2018' });
    await expect(attemptsFor('total-order', [unknown, refused])).rejects.toMatchObject({ code: 'HS-2058' });
    await expect(attemptsFor('total-order', [], { outAfter: 0 })).rejects.toMatchObject({ code: 'HS-2052' });
    await expect(attemptsFor('total-order', [unknown], { outAfter: 1 })).rejects.toMatchObject({ code: 'HS-2059' });
    await expect(attemptsFor('register', [null], { outAfter: 1, timeoutMs: 60 })).rejects.toMatchObject({
      code: 'HS-2059',
    });
  });

  it('a read is retried', async () => {
    expect(await attemptsFor('register', [null, { kind: 'unknown' }], { what: 'read' })).toBe(3);
  });
});

it.each(['read', 'propose'] as const)(
  'a %s succeeds although every answer takes longer than an attempt',
  async (what) => {
    const listeners: OutcomeListener[] = [];
    const onPut = (listener: OutcomeListener): void => {
      if (listeners.push(listener) === 3) listeners[0]!.resolve(answer);
    };
    const unanswered = Array.from({ length: 1000 }, () => null);
    expect(await attemptsFor('total-order', unanswered, { what, onPut })).toBe(3);
  },
);
