import { describe, expect, it } from 'vitest';
import type { Effects, Position } from '@hypersync/interface';
import { EpochEnd, FrontierCut, StableOutput, type Vector } from '../src/index.ts';

const MEMBERS = ['a', 'b', 'c', 'd'];
const sign = (nextEpoch: number, ...metadata: number[]) => ({ nextEpoch, metadata: new Uint8Array(metadata) });
const position: Position<'causal'> = { class: 'causal', epoch: 1, dot: { node: 'a', counter: 0 }, context: {} };
const final = () => ({ position, state: new Uint8Array([1]) });
const stop = (ticket: number, ...lost: string[]) => ({ t: 'stop', ticket, sign: sign(2, lost.length), lost }) as const;

function member(self: number, members = 2) {
  const output = new StableOutput<'causal'>(position);
  const end = new EpochEnd<'causal'>(1, MEMBERS.slice(0, members), self, new FrontierCut(members));
  const take = (): Effects<'causal'> => output.take(position);
  const ask = (input: Parameters<typeof end.stop>[1], has: Vector): boolean => {
    output.open(input.ticket);
    return end.stop(output, input, has);
  };
  return { output, end, take, ask };
}

describe('the end of an epoch', () => {
  it('waits for every freeze, and then for all events up to the cut', () => {
    const { output, end, take, ask } = member(0);
    expect(ask(stop(1), [3, 0])).toBe(true);
    expect(end.settle(output, [3, 9], final)).toBe(false); // nobody knows where member 1 froze
    const theirs = new FrontierCut(2);
    theirs.freeze(1, [0, 5], sign(2, 0));
    expect(end.learn(1, theirs, [3, 0])).toBe(true);
    expect(end.settle(output, [3, 4], final)).toBe(false); // member 1's fifth event is missing
    expect(take().sealed).toBeNull();
    expect(end.settle(output, [3, 5], final)).toBe(true);
    const { sealed, resolve } = take();
    expect(sealed).toEqual({ sign: sign(2, 0), position, state: new Uint8Array([1]) });
    expect(resolve).toEqual([{ ticket: 1, outcome: { kind: 'committed', position } }]);
    expect(end.settle(output, [3, 5], final)).toBe(false);
    expect(take().sealed).toBeNull(); // once
  });

  it('does not accept its own freeze from a peer', () => {
    const { end } = member(0);
    const rumour = new FrontierCut(2);
    rumour.freeze(0, [1, 0], sign(2)); // somebody claims that this member froze at 1
    rumour.freeze(1, [0, 5], sign(2));
    end.learn(1, rumour, [3, 0]);
    expect(end.cut.cut).toEqual([3, 5]);
  });

  it('keeps the first freeze of each member and the smallest stop sign', () => {
    const cut = new FrontierCut(3);
    expect(cut.freeze(0, [4, 0, 0], sign(3))).toBe(true);
    expect(cut.freeze(0, [9, 0, 0], sign(2))).toBe(false);
    cut.freeze(1, [0, 1, 0], sign(2, 7));
    cut.freeze(2, [0, 0, 1], sign(2, 6, 1));
    expect(cut.cut).toEqual([4, 1, 1]);
    expect(cut.sign).toEqual(sign(2, 6, 1));
  });

  it('rejects a stale or oversized stop sign, and declaring itself or a non-member lost', () => {
    const { end, take, ask } = member(0);
    const bad = [
      { ...stop(1), sign: sign(1) },
      { ...stop(2), sign: { nextEpoch: 2, metadata: new Uint8Array(65_537) } },
      stop(3, 'a'),
      stop(4, 'z'),
    ];
    for (const input of bad) expect(ask(input, [0, 0])).toBe(false);
    const reasons = take().resolve.map(({ outcome }) => (outcome.kind === 'rejected' ? outcome.reason : outcome.kind));
    expect(reasons).toEqual(['invalid', 'too-large', 'invalid', 'invalid']);
    expect(end.frozen).toBe(false);
  });
});

/** Exchanges cuts among the members in `heard` until nothing changes. `has` holds each member's events. */
function exchange(ends: readonly EpochEnd<'causal'>[], has: readonly Vector[], heard: readonly number[]): void {
  for (let news = true; news;) {
    news = false;
    for (const to of heard)
      for (const from of heard)
        if (from !== to && ends[to]!.learn(from, ends[from]!.cut.clone(), has[to]!)) news = true;
  }
}

describe('an epoch that ends without a permanently lost member', () => {
  const HAS = [
    [3, 1, 2, 4],
    [3, 1, 2, 6],
    [2, 1, 2, 5],
    [3, 1, 2, 9],
  ] as const;
  const cluster = () => MEMBERS.map((_, self) => member(self, 4));

  it('includes only those of its events that a remaining member has', () => {
    const members = cluster();
    const ends = members.map(({ end }) => end);
    members[0]!.ask(stop(1, 'd'), HAS[0]);
    expect(ends[0]!.limits[3]).toBe(4); // until it is known what the others have
    exchange(ends, HAS, [0, 1, 2]);
    for (const end of ends.slice(0, 3)) {
      expect(end.cut.cut).toEqual([3, 1, 2, 6]);
      expect(end.limits).toEqual([3, 1, 2, 6]);
      expect([end.admits([3, 1, 2, 6]), end.admits([3, 1, 2, 7])]).toEqual([true, false]);
    }
    ends[3]!.learn(0, ends[0]!.cut.clone(), HAS[3]);
    // a lost member does not seal
    expect(ends[3]!.settle(members[3]!.output, [3, 1, 2, 9], final)).toBe(false);
  });

  it('can start ending before the member is declared lost', () => {
    const members = cluster();
    const ends = members.map(({ end }) => end);
    members[0]!.ask(stop(1), HAS[0]);
    exchange(ends, HAS, [0, 1, 2]);
    expect(ends[0]!.cut.cut).toBeNull();
    members[1]!.ask(stop(2, 'd'), HAS[1]);
    exchange(ends, HAS, [0, 1, 2]);
    for (const end of ends.slice(0, 3)) {
      expect(end.cut.cut).toEqual([3, 1, 2, 6]);
      expect(end.cut.sign).toEqual(sign(2, 1)); // the sign that knew of the loss
    }
  });

  it('has the same cut on members that concurrently declared different members lost', () => {
    const members = cluster();
    const ends = members.map(({ end }) => end);
    members[0]!.ask(stop(1, 'd'), HAS[0]);
    members[1]!.ask(stop(2, 'c'), HAS[1]);
    exchange(ends, HAS, [0, 1]);
    for (const end of ends.slice(0, 2)) expect(end.cut.cut).toEqual([3, 1, 2, 6]);
  });

  it('keeps the full cut once a member has sealed with it', () => {
    const members = cluster();
    const ends = members.map(({ end }) => end);
    members[0]!.ask(stop(1), HAS[0]);
    exchange(ends, HAS, [0, 1, 2, 3]);
    expect(ends[0]!.settle(members[0]!.output, [3, 1, 2, 9], final)).toBe(true);
    members[1]!.ask(stop(2, 'd'), HAS[1]); // does not know yet that the first has all of it
    ends[2]!.learn(1, ends[1]!.cut.clone(), HAS[2]);
    exchange(ends, HAS, [0, 1, 2]);
    for (const end of ends.slice(0, 3)) expect([end.cut.cut, end.cut.lost]).toEqual([[3, 1, 2, 9], []]);
  });
});
