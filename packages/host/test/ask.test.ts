import { HyperSyncError } from '@hypersync/base';
import type { Guarantee, Outcome } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import { ask } from '../src/ask.ts';
import { News } from '../src/news.ts';
import type { EpochMember } from '../src/node/epoch-member.ts';
import { KeyValue } from '../src/state/key-value.ts';
import { ReplicatedState } from '../src/state/replicated-state.ts';

const answer = { kind: 'committed' } as unknown as Outcome;

/** Answers as said, and then that it is done. Returns how often it was asked. */
async function askWho(
  guarantee: Guarantee,
  outcomes: readonly (Outcome | null)[],
  options: {
    readonly what?: 'propose' | 'read';
    readonly timeoutMs?: number;
    readonly repeats?: number;
    /** The node is no member any more after so many attempts. */
    readonly outAfter?: number;
    readonly remembersSince?: number;
    readonly session?: { readonly id: number; readonly sequence: number };
    readonly state?: ReplicatedState;
  } = {},
): Promise<number> {
  const { remembersSince = Number.NEGATIVE_INFINITY, state = new ReplicatedState(new KeyValue()) } = options;
  const member = { state, descriptor: { id: 'x', guarantee }, self: 'a', remembersSince };
  let asked = 0;
  const call = async (): Promise<Outcome> => {
    const outcome = outcomes[asked++];
    return outcome === null ? new Promise(() => {}) : (outcome ?? answer);
  };
  const question = { what: 'propose', timeoutMs: 10_000, attemptMs: 20, ...options } as const;
  const { attempts } = await ask({
    ...question,
    member: () => {
      if (asked === options.outAfter) throw new HyperSyncError('HS-2052', 'out');
      return member as unknown as EpochMember;
    },
    news: new News(),
    call,
  });
  return attempts;
}

describe('without an answer', () => {
  it('a proposal in one order of all is repeated: its session lets it take effect once', async () => {
    expect(await askWho('total-order', [null])).toBe(2);
    expect(await askWho('total-order', [{ kind: 'unknown' }])).toBe(2);
    expect(await askWho('total-order', [], { repeats: 1 })).toBe(1);
  });

  it('but not where it may have taken effect before the state came here without what clients were answered', async () => {
    const remembersSince = performance.now() - 10_000;
    await expect(askWho('total-order', [], { repeats: 20_000, remembersSince })).rejects.toMatchObject({
      code: 'HS-2058',
    });
    expect(await askWho('total-order', [], { repeats: 1000, remembersSince })).toBe(1);
    expect(await askWho('total-order', [null], { remembersSince })).toBe(2);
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
