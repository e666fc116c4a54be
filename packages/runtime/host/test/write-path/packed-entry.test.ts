import { AbiWriter, type Outcome } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import {
  KeyValue,
  MAX_PACKED_WRITES,
  packWrite,
  ReplicatedState,
  unpackWrites,
  type PackedWrite,
  type Machine,
} from '@hypersync/state';
import { WritePacker } from '../../src/driver/write-packer.ts';

const write = (session: number, size = 1): PackedWrite => ({
  session,
  sequence: 1,
  value: new Uint8Array(size).fill(session),
});
const writes = (count: number, size?: number) => Array.from({ length: count }, (_, i) => write(i + 1, size));

function pack(all: readonly PackedWrite[]): Uint8Array {
  const writer = new AbiWriter(1 << 20);
  for (const one of all) packWrite(writer, one);
  return writer.written();
}

describe('the format of a packed entry', () => {
  it('is fixed', () => {
    const value = pack([write(7), { session: 300, sequence: 2, value: new Uint8Array() }]);
    expect(Buffer.from(value).toString('hex')).toBe('fc570107010107ac020200');
    expect(unpackWrites({ session: 0, value })).toEqual([
      write(7),
      { session: 300, sequence: 2, value: new Uint8Array() },
    ]);
  });

  it.each([
    ["a client's session", { session: 5, value: pack(writes(2)) }],
    ['another marker byte', { session: 0, value: pack(writes(2)).with(2, 2) }],
    ['a truncated write', { session: 0, value: pack(writes(2)).subarray(0, -1) }],
    ['no write', { session: 0, value: pack(writes(1)).subarray(0, 3) }],
    ['too many writes', { session: 0, value: pack(writes(MAX_PACKED_WRITES + 1)) }],
  ])('does not apply to a value with %s', (_, entry) => {
    expect(unpackWrites(entry)).toBeNull();
  });
});

describe('the packer', () => {
  function stage() {
    const proposed: { entry: PackedWrite; resolve: (outcome: Outcome) => void }[] = [];
    const outcomes: Outcome[] = [];
    const packer = new WritePacker((listener, entry) => proposed.push({ entry, resolve: (o) => listener.resolve(o) }));
    const add = (all: readonly PackedWrite[]): void => {
      for (const one of all) packer.add({ resolve: (outcome) => outcomes.push(outcome) }, one);
      packer.flush();
    };
    const counts = () => proposed.map(({ entry }) => unpackWrites(entry)?.length ?? 1);
    return { packer, proposed, outcomes, add, counts };
  }

  it('proposes a single write without packing it', () => {
    const { add, proposed } = stage();
    add([write(3)]);
    expect(proposed.map(({ entry }) => entry)).toEqual([write(3)]);
  });

  it('keeps the order of writes, and bounds an entry by count and by size', () => {
    const { add, proposed, counts } = stage();
    const all = [...writes(MAX_PACKED_WRITES + 2), write(9, 200_000), ...writes(3, 50_000)];
    add(all);
    expect(counts()).toEqual([MAX_PACKED_WRITES, 2, 1, 2, 1]);
    const sizes = proposed.flatMap(({ entry }) => unpackWrites(entry) ?? [entry]).map(({ value }) => value.length);
    expect(sizes).toEqual(all.map(({ value }) => value.length));
  });

  it('gives each write the outcome of its entry, and counts it until then', () => {
    const { add, packer, proposed, outcomes } = stage();
    add(writes(3));
    expect(packer.uncountedWrites).toBe(2);
    proposed[0]!.resolve({ kind: 'unknown' });
    expect(outcomes).toEqual(writes(3).map(() => ({ kind: 'unknown' })));
    expect(packer.uncountedWrites).toBe(0);
  });

  it('retries the writes of a rejected entry in smaller entries', () => {
    const { add, proposed, outcomes, counts } = stage();
    add(writes(4, 100));
    proposed[0]!.resolve({ kind: 'rejected', reason: 'too-large', retryable: false, hint: null });
    expect(outcomes).toMatchObject(writes(4).map(() => ({ kind: 'rejected', retryable: true })));
    add(writes(4, 100));
    expect(counts()).toEqual([4, 2, 2]);
  });
});

describe('the numbering of decisions', () => {
  function stage(machine: Machine = new KeyValue(), epoch = 1) {
    const state = new ReplicatedState(machine);
    state.enter(epoch, true);
    const decided: (readonly [session: number, index: number, applied: boolean])[] = [];
    const apply = (...sessions: number[]): void =>
      state.applyEntry(
        state.logIndex + 1,
        'a',
        sessions.map((session) => write(session)),
        ({ session }, applied) => decided.push([session, state.applied, applied]),
      );
    return { state, decided, apply };
  }

  it('counts writes, and leaves out a retry in the same entry, in another one or alone', () => {
    const { state, decided, apply } = stage();
    apply(1, 2, 1);
    apply(2, 3);
    apply(3);
    expect(decided).toEqual([1, 2, 3].map((n) => [n, n, true]));
    expect([state.applied, state.logIndex, state.indexOf(2, 1)]).toEqual([3, 3, 2]);
  });

  it.each([
    ['snapshot', (from: ReplicatedState, to: ReplicatedState, index: number) => to.restore(index, from.snapshot())],
    ['checkpoint', (from: ReplicatedState, to: ReplicatedState, at: number) => to.resume(at, from.encodeDedupTable())],
  ])('continues after a %s, and starts again in the next epoch', (_, load) => {
    const [first, copy, next] = [stage(), stage(), stage(new KeyValue(), 2)];
    first.apply(1, 2, 3);
    load(first.state, copy.state, 1);
    copy.apply(2, 4);
    expect(copy.decided).toEqual([[4, 4, true]]);
    expect(copy.state.indexOf(2, 1)).toBe(2);

    load(first.state, next.state, 0);
    next.apply(2, 4, 2);
    expect(next.decided).toEqual([
      [2, 1, false],
      [4, 2, true],
    ]);
  });

  it('is not part of a snapshot at feature version 1, which released nodes must read', () => {
    const [plain, { state: packing }] = [new ReplicatedState(new KeyValue()), stage()];
    for (const state of [plain, packing]) state.apply(1, write(1));
    expect(packing.snapshot()).toEqual(Uint8Array.of(...plain.snapshot(), 1, 1));
  });

  it('gives a state machine each command once, with its own index, although it throws in the middle of an entry', () => {
    const seen: number[][] = [];
    let isBroken = true;
    const { apply, state } = stage({
      apply([command], { index }) {
        if (command === 2 && isBroken) throw new Error('broken');
        seen.push([command!, index]);
        return null;
      },
      read: () => [],
      snapshot: () => new Uint8Array(),
      restore: () => {},
    });
    expect(() => apply(1, 2, 3)).toThrow('broken');
    expect(state.logIndex).toBe(0);
    isBroken = false;
    apply(1, 2, 3);
    expect(seen).toEqual([1, 2, 3].map((n) => [n, n]));
  });
});
