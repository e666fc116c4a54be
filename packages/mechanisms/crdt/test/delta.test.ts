import { describe, expect, it } from 'vitest';
import { decodeDelta, encodeDelta, type Delta } from '../src/delta.ts';
import { DeltaLog } from '../src/replication/delta-log.ts';
import { EarlyDeltas } from '../src/replication/early-deltas.ts';
import { deltaOf } from '../src/objects.ts';
import { pack } from '../src/packed.ts';
import { ReplicaState } from '../src/replica-state.ts';
import { Transfers } from '../src/replication/transfer.ts';

const add = (state: ReplicaState, self: number, element: string): Delta =>
  deltaOf(state, 's', { type: 'or-set', action: 'add', element }, self, 0)!;

describe('the causal delta-merging condition', () => {
  it('defers a delta until its base has arrived', () => {
    const [a, b] = [new ReplicaState(2), new ReplicaState(2)];
    const first = add(a, 0, 'x');
    a.join(first);
    const second = add(a, 0, 'x'); // replaces the first: joined alone, the first would stay
    a.join(second);
    expect(b.accepts(second)).toBe(false);
    const early = new EarlyDeltas(4);
    early.hold(second);
    expect(early.takeReady(b)).toBeNull();
    b.join(first);
    b.join(early.takeReady(b)!);
    expect(encodeDelta(b.whole())).toEqual(encodeDelta(a.whole()));
  });

  it('bounds the buffer of early deltas and drops obsolete ones', () => {
    const a = new ReplicaState(2);
    const deltas = ['x', 'y', 'z'].map((element) => {
      const delta = add(a, 0, element);
      a.join(delta);
      return delta;
    });
    const early = new EarlyDeltas(1);
    early.hold(deltas[1]!);
    early.hold(deltas[2]!);
    expect([early.count, early.dropped]).toEqual([1, 1]);
    expect(early.takeReady(a)).toBeNull();
    expect(early.count).toBe(0);
  });
});

it.each([
  ['a grow-only counter that shrank', 6, [1, 2]],
  ['a counter with a truncated share', 1, [1]],
  ['a counter with trailing bytes', 1, [1, 2, 3]],
  ['a last-writer-wins register without a timestamp', 2, []],
  ['an element of a set with a value', 4, [1]],
] as const)('no replica takes %s', (_, type, payload) => {
  const entry = { author: 0, counter: 1, type, name: 'x', path: [], field: '', payload: Uint8Array.from(payload) };
  const delta: Delta = { since: [0], base: [0], upTo: [1], entries: [entry], parts: [], kept: [], removed: [] };
  expect(decodeDelta(encodeDelta(delta), 1)).toBeNull();
  const sound = { 1: [1, 2], 2: [7], 4: [], 6: [1, 0] }[type];
  const good = { ...delta, entries: [{ ...entry, payload: pack(Uint8Array.from(sound)) }] };
  expect(decodeDelta(encodeDelta(good), 1)).toEqual(good);
});

describe('the delta log', () => {
  it('sends a delta to a peer that is slightly behind, and the full state to one that is far behind', () => {
    const state = new ReplicaState(2);
    const log = new DeltaLog(state.vector, 8);
    for (let i = 0; i < 20; i++) log.record(state.join(add(state, 0, `e${i}`))!, state.vector);
    const near = log.missing(state, [19, 0]);
    expect([near.whole, near.delta.entries.length, near.delta.kept.length]).toEqual([false, 1, 0]);
    const far = log.missing(state, [3, 0]);
    expect([far.whole, far.delta.entries.length, far.delta.kept.length]).toEqual([true, 17, 1]);
  });

  it('includes removals of entries that this replica never held', () => {
    // c learns of x and its removal at once; b has x and hears of the removal from c only.
    const [a, b, c] = [new ReplicaState(3), new ReplicaState(3), new ReplicaState(3)];
    const log = new DeltaLog(c.vector, 100);
    a.join(add(a, 0, 'x'));
    b.join(a.whole());
    a.join(deltaOf(a, 's', { type: 'or-set', action: 'remove', element: 'x' }, 0, 0)!);
    log.record(c.join(a.whole())!, c.vector);
    const { delta } = log.missing(c, b.vector);
    expect(b.accepts(delta)).toBe(true);
    b.join(delta);
    expect(b.size).toBe(0);
  });

  it('prunes stable changes', () => {
    const state = new ReplicaState(2);
    const log = new DeltaLog(state.vector, 100);
    for (let i = 0; i < 5; i++) log.record(state.join(add(state, 0, `e${i}`))!, state.vector);
    log.prune([3, 0]);
    expect(log.dots).toBe(4);
    expect(log.missing(state, [3, 0]).whole).toBe(false);
    expect(log.missing(state, [2, 0]).whole).toBe(true);
  });
});

describe('a received delta', () => {
  it('is rejected if it is internally inconsistent', () => {
    const state = new ReplicaState(2);
    state.join(add(state, 0, 'x'));
    const good = add(state, 1, 'y');
    const dot = { author: 0, counter: 1, length: 1 };
    expect(decodeDelta(encodeDelta(good), 2)).toEqual(good);
    for (const bad of [
      { ...good, upTo: [0, 0] },
      { ...good, since: [5, 5] },
      { ...good, base: good.upTo },
      { ...good, kept: [dot] },
      { ...good, removed: [{ author: 0, counter: 2, length: 1 }] },
      { ...good, removed: [{ author: 0, counter: 0, length: 1 }] },
      { ...good, removed: [{ author: 0, counter: 1, length: 0 }] },
      { ...good, removed: [dot, dot] },
      { ...good, entries: [...good.entries, ...good.entries] },
    ]) {
      expect(decodeDelta(encodeDelta(bad), 2)).toBeNull();
    }
    expect(decodeDelta(encodeDelta(good), 1)).toBeNull();
    expect(decodeDelta(new Uint8Array([1, 2, 3]), 2)).toBeNull();
  });
});

describe('the canonical form', () => {
  it('is unchanged by a restart that loads the entries in another order', () => {
    const state = new ReplicaState(2);
    for (let i = 0; i < 12; i++) state.join(add(state, i % 2, `e${i}`));
    const restored = new ReplicaState(2);
    const byName = state
      .entries()
      .toSorted((a, b) => (`${a.author}/${a.counter}` < `${b.author}/${b.counter}` ? -1 : 1));
    restored.restore(state.vector, byName.toReversed(), []);
    expect(encodeDelta(restored.whole())).toEqual(encodeDelta(state.whole()));
    expect(restored.root()).toBe(state.root());
  });
});

describe('a chunked transfer', () => {
  const whole = Uint8Array.from({ length: 25 }, (_, i) => i);
  const transfers = (maxBytes: number, firstId = 1) =>
    new Transfers({ partBytes: 10, maxBytes, retryInterval: 100, firstId });

  it('completes chunk by chunk, even if a chunk is lost', () => {
    const [from, to] = [transfers(100), transfers(100)];
    const first = from.begin(0, 1, whole)!;
    expect(to.receive(0, 0, first)).toEqual({ kind: 'want', index: 1 });
    from.part(0, 1, first.id, 1); // lost on the way
    expect(to.pollRetry(50)).toBeNull();
    expect(to.pollRetry(100)).toEqual({ from: 0, id: first.id, index: 1 });
    expect(to.receive(100, 0, from.part(100, 1, first.id, 1)!)).toEqual({ kind: 'want', index: 2 });
    from.part(100, 1, first.id, 2); // the last one lost
    expect(to.receive(300, 0, from.part(300, 1, first.id, 2)!)).toEqual({ kind: 'complete', delta: whole });
    expect(to.isReceiving(300)).toBe(false);
  });

  it('is bounded, and frees its memory when idle', () => {
    const [from, to] = [transfers(100), transfers(15)];
    const first = from.begin(0, 1, whole)!;
    expect(to.receive(0, 0, first)).toEqual({ kind: 'want', index: 1 });
    expect(to.receive(0, 0, from.part(0, 1, first.id, 1)!)).toBeNull(); // 20 bytes are too many
    expect(from.begin(1, 2, whole)).toBeNull(); // another member is being served
    expect(from.begin(6_000_000, 2, whole)?.id).toBe(first.id + 1);
    expect(to.pollRetry(6_000_000)).toBeNull();
    expect(to.isReceiving(6_000_000)).toBe(false);
    expect(from.part(0, 1, first.id, 1)).toMatchObject({ id: first.id, count: 0 });
  });

  it('backs off while no chunk arrives', () => {
    const [from, to] = [transfers(100), transfers(100)];
    to.receive(0, 0, from.begin(0, 1, whole)!);
    const asked = Array.from({ length: 2_000 }, (_, now) => (to.pollRetry(now) === null ? [] : [now])).flat();
    expect(asked).toEqual([100, 300, 700, 1_500]);
    expect(to.isReceiving(1_999)).toBe(true);
    expect(to.isReceiving(2_000)).toBe(false);
  });

  it('aborts if the sender has discarded it, and never mixes chunks of different transfers', () => {
    const [from, to, reborn] = [transfers(100), transfers(100), transfers(100, 7)];
    to.receive(0, 0, from.begin(0, 1, whole)!);
    reborn.begin(0, 1, whole.toReversed()); // which is lost
    const { id, index } = to.pollRetry(100)!;
    const gone = reborn.part(100, 1, id, index)!;
    expect(to.receive(100, 2, gone)).toBeNull();
    expect(to.isReceiving(100)).toBe(true); // another member cannot cancel it
    expect(to.receive(100, 0, gone)).toBeNull();
    expect(to.isReceiving(100)).toBe(false);
  });

  it('does not block other transfers after it is refused', () => {
    const [from, other, to] = [transfers(100), transfers(100), transfers(100)];
    to.receive(0, 0, from.begin(0, 1, whole)!);
    const refused = other.begin(0, 1, whole)!;
    expect(other.begin(1, 2, whole)).toBeNull();
    expect(to.receive(1, 2, refused)).toEqual({ kind: 'want', index: refused.count });
    expect(other.part(1, 1, refused.id, refused.count)).toBeNull();
    expect(other.begin(1, 2, whole)).not.toBeNull();
  });
});
