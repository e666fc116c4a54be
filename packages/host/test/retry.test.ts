import { HyperSyncError } from '@hypersync/base';
import type { Guarantee, Outcome } from '@hypersync/interface';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { submitWithRetries, type RetryableRequest } from '../src/requests/retry.ts';
import { ChangeNotifier } from '../src/primitives/notifier.ts';
import type { OutcomeListener } from '../src/driver/node-driver.ts';
import type { EpochMember } from '../src/epoch/epoch-member.ts';
import { KeyValue } from '../src/state/key-value.ts';
import { ReplicatedState } from '../src/state/replicated-state.ts';

const answer = { kind: 'committed', position: { class: 'register' } } as unknown as Outcome;

/** Answers as said, and then that it is done. Returns how often it was asked. */
function askWho(
  guarantee: Guarantee,
  outcomes: readonly (Outcome | null)[],
  options: {
    readonly what?: 'propose' | 'read';
    readonly timeoutMs?: number;
    readonly repeats?: number;
    /** The node is no member any more after so many attempts. */
    readonly outAfter?: number;
    readonly dedupSince?: number;
    readonly session?: { readonly id: number; readonly sequence: number };
    readonly state?: ReplicatedState;
    readonly notifier?: ChangeNotifier;
    readonly onPut?: (holder: OutcomeListener) => void;
  } = {},
): Promise<number> {
  const { dedupSince = Number.NEGATIVE_INFINITY, state = new ReplicatedState(new KeyValue()) } = options;
  const member = { state, descriptor: { id: 'x', guarantee }, self: 'a', dedupSince };
  let asked = 0;
  const { timeoutMs = 10_000, notifier = new ChangeNotifier() } = options;
  const respondent = {
    attemptMs: 20,
    notifier,
    member: () => {
      if (asked === options.outAfter) throw new HyperSyncError('HS-2052', 'out');
      return member as unknown as EpochMember;
    },
  };
  const put: RetryableRequest['submit'] = (_member, holder) => {
    const outcome = outcomes[asked++];
    options.onPut?.(holder);
    if (outcome !== null) holder.resolve(outcome ?? answer);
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
    await expect(askWho('total-order', [at(1)], { state, timeoutMs: 20 })).rejects.toThrow('did not apply decision 1');
    const asking = askWho('total-order', [at(1)], { state, notifier });
    state.apply(1, { session: 1, sequence: 1, value: new Uint8Array() });
    notifier.notify();
    expect(await asking).toBe(1);
  });

  it('to an attempt whose time is over goes into the void', async () => {
    const holders: OutcomeListener[] = [];
    const refused: Outcome = { kind: 'rejected', reason: 'too-large', retryable: false, hint: null };
    const onPut = (holder: OutcomeListener): void => void (holders.push(holder) === 2 && holders[0]!.resolve(refused));
    expect(await askWho('total-order', [null], { onPut })).toBe(2);
  });

  it('that says "not now" is not followed by the next attempt for the step that brought it', async () => {
    vi.useFakeTimers();
    onTestFinished(() => void vi.useRealTimers());
    const [notifier, onPut] = [new ChangeNotifier(), vi.fn<() => void>()];
    const refused: Outcome = { kind: 'rejected', reason: 'sealed', retryable: true, hint: null };
    const asking = askWho('register', [refused], { notifier, onPut });
    notifier.notify();
    await vi.advanceTimersByTimeAsync(1);
    expect(onPut).toHaveBeenCalledOnce();
    notifier.notify();
    expect(await asking).toBe(2);
  });
});

it('what cannot be put leaves no timer behind', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const onPut = (): void => {
    throw new HyperSyncError('HS-2019', 'no such operation');
  };
  await expect(askWho('register', [], { onPut })).rejects.toMatchObject({ code: 'HS-2019' });
  expect(vi.getTimerCount()).toBe(0);
});

describe('without an answer', () => {
  it('a proposal in one order of all is repeated: its session lets it take effect once', async () => {
    expect(await askWho('total-order', [null])).toBe(2);
    expect(await askWho('total-order', [{ kind: 'unknown' }])).toBe(2);
    expect(await askWho('total-order', [], { repeats: 1 })).toBe(1);
  });

  it('but not where it may have taken effect before the state came here without what clients were answered', async () => {
    const dedupSince = performance.now() - 10_000;
    await expect(askWho('total-order', [], { repeats: 20_000, dedupSince })).rejects.toMatchObject({
      code: 'HS-2058',
    });
    expect(await askWho('total-order', [], { repeats: 1000, dedupSince })).toBe(1);
    expect(await askWho('total-order', [null], { dedupSince })).toBe(2);
  });

  it('nor where so many others have written since that its session may be forgotten', async () => {
    const state = new ReplicatedState(new KeyValue());
    const write = (session: number) => state.apply(session, { session, sequence: 1, value: new Uint8Array() });
    for (let session = 1; session <= 65_536; session++) write(session);
    expect(await askWho('total-order', [], { repeats: 60_000, state })).toBe(1);
    write(65_537);
    state.restore(state.applied, state.snapshot());
    expect(await askWho('total-order', [], { repeats: 60_000, state, session: { id: 2, sequence: 1 } })).toBe(1);
    await expect(askWho('total-order', [], { repeats: 60_000, state })).rejects.toMatchObject({ code: 'HS-2058' });
    expect(await askWho('total-order', [null], { state })).toBe(2);
  });

  it('anything else is not: a write that comes late must not come twice', async () => {
    await expect(askWho('register', [null], { timeoutMs: 60 })).rejects.toMatchObject({ code: 'HS-2017' });
    await expect(askWho('register', [{ kind: 'unknown' }])).rejects.toMatchObject({ code: 'HS-2058' });
    await expect(askWho('convergent', [], { repeats: 1 })).rejects.toMatchObject({ code: 'HS-2058' });
  });

  it('what was refused for the moment has no effect, and may be asked again anywhere', async () => {
    const refused: Outcome = { kind: 'rejected', reason: 'sealed', retryable: true, hint: null };
    expect(await askWho('register', [refused, refused])).toBe(3);
  });

  it('what refuses the repetition of a write does not say that the write was refused', async () => {
    const refused: Outcome = { kind: 'rejected', reason: 'too-large', retryable: false, hint: null };
    const unknown: Outcome = { kind: 'unknown' };
    await expect(askWho('total-order', [refused])).rejects.toMatchObject({ code: 'HS-2018' });
    await expect(askWho('total-order', [unknown, refused])).rejects.toMatchObject({ code: 'HS-2058' });
    await expect(askWho('total-order', [], { outAfter: 0 })).rejects.toMatchObject({ code: 'HS-2052' });
    await expect(askWho('total-order', [unknown], { outAfter: 1 })).rejects.toMatchObject({ code: 'HS-2059' });
    await expect(askWho('register', [null], { outAfter: 1, timeoutMs: 60 })).rejects.toMatchObject({ code: 'HS-2059' });
  });

  it('a read is repeated', async () => {
    expect(await askWho('register', [null, { kind: 'unknown' }], { what: 'read' })).toBe(3);
  });
});
