import { sha512Hex } from '@hypersync/base';
import { describe, expect, it, vi } from 'vitest';
import { CatchUp, type CatchUpOptions, type OwnEpoch } from '../../src/lifecycle/catch-up.ts';
import { memoryStorageIds } from '../../src/datadir/storage-ids.ts';
import type { PeerMessage } from '../../src/epoch/peer-messages.ts';

const members = ['a', 'b', 'c', 'd'].map((id) => ({ id, weight: 1 }));
const faults = { model: 'byzantine', safety: { numerator: 1, denominator: 3 } } as never;
const CRASH = { model: 'crash', safety: { numerator: 0, denominator: 1 } } as never;
const own: OwnEpoch = {
  self: 'a',
  epoch: 1,
  record: 'r1',
  digest: 'd1',
  bytes: new Uint8Array(),
  members,
  faults,
  config: {},
};
const genesis = new Uint8Array(300_000).fill(7);
const digest = sha512Hex(genesis);

/** Sets up member "a" in epoch 1, while the others are in epoch 2. */
function laggard(options: Partial<CatchUpOptions> = {}, epoch: OwnEpoch = own) {
  const asked: string[] = [];
  const adopted: Uint8Array[] = [];
  let now = 0;
  let timers: { readonly at: number; readonly callback: () => void }[] = [];
  const catchUp = new CatchUp({
    now: () => now,
    later: (callback, ms) => void timers.push({ at: now + ms, callback }),
    send: (to, message) => void (message.t === 'want' && asked.push(`${to} ${message.offset}`)),
    adopt: async (_from, bytes) => adopted.push(bytes) > 0,
    storageIds: memoryStorageIds(),
    isRunning: () => true,
    onStateLost: () => {},
    ...options,
  });
  catchUp.enter(epoch);
  const says = (from: string, message: Extract<PeerMessage, { t: 'at' | 'part' | 'forgot' }>): void =>
    catchUp.receive(from, message);
  return {
    catchUp,
    says,
    asked,
    adopted,
    isAhead: (from: string, where = digest): void => says(from, { t: 'at', epoch: 2, digest: where, runs: true }),
    /** Delivers a chunk from a peer: the correct one, unless `bytes` is given. */
    gives: (from: string, offset: number, bytes = genesis.subarray(offset, offset + 256 * 1024)): void =>
      says(from, { t: 'part', digest, offset, total: genesis.length, bytes }),
    /** Advances time by a number of seconds. */
    passes(seconds: number): void {
      for (const end = now + seconds * 1000; now < end;) {
        now += 100;
        const due = timers.filter(({ at }) => at <= now);
        timers = timers.filter(({ at }) => at > now);
        for (const { callback } of due) callback();
      }
    },
  };
}

describe('a member that missed the end of an epoch', () => {
  it('downloads the next genesis once, in chunks, from a peer that enough others agree with', async () => {
    const { catchUp, asked, adopted, isAhead, gives, passes } = laggard();
    isAhead('b', 'a lie');
    isAhead('c');
    passes(1);
    expect(asked).toEqual([]);
    isAhead('d');
    passes(1);
    gives('c', 0);
    gives('c', 256 * 1024);
    expect(asked).toEqual(['c 0', `c ${256 * 1024}`]);
    expect(adopted).toEqual([genesis]);
    // The node cannot enter the epoch yet, perhaps because its disk is full. Downloading again would not help.
    for (const from of ['c', 'd']) isAhead(from);
    passes(60);
    expect(asked).toHaveLength(2);
    // It downloads again once the attempt to enter has been abandoned.
    catchUp.adoptionFailed();
    isAhead('c');
    passes(1);
    expect(asked.at(-1)).toBe('c 0');
  });

  it('accepts chunks only from its source, and switches source after bad data, short chunks or silence', () => {
    const { asked, adopted, isAhead, gives, passes } = laggard();
    for (const from of ['b', 'c', 'd']) isAhead(from);
    passes(1);
    gives('d', 0, new Uint8Array(256 * 1024));
    gives('b', 0, Uint8Array.of(7));
    expect(asked).toEqual(['b 0', 'c 0']);
    passes(10);
    expect(asked.slice(2)).toEqual(['c 0', 'c 0', 'c 0', 'd 0']);
    gives('d', 0);
    gives('d', 256 * 1024, new Uint8Array(genesis.length - 256 * 1024));
    // Only c is left. It may just have been busy.
    expect(asked.slice(6)).toEqual([`d ${256 * 1024}`, 'c 0']);
    gives('c', 0);
    gives('c', 256 * 1024);
    expect(adopted).toEqual([genesis]);
  });

  it('resumes a slow download where it stopped', () => {
    const { asked, adopted, isAhead, gives, passes } = laggard({}, { ...own, faults: CRASH });
    isAhead('b');
    passes(1);
    passes(2);
    gives('b', 0);
    passes(25);
    expect(new Set(asked)).toEqual(new Set(['b 0', `b ${256 * 1024}`]));
    expect(asked.filter((one) => one === 'b 0')).toHaveLength(1);
    gives('b', 256 * 1024);
    expect(adopted).toEqual([genesis]);
  });

  it('retries a genesis that it cannot use without blaming the source, and follows a later one', async () => {
    const { asked, isAhead, gives, passes } = laggard({ adopt: async () => false });
    for (const from of ['b', 'c']) isAhead(from);
    passes(1);
    gives('b', 0);
    gives('b', 256 * 1024);
    await Promise.resolve();
    await Promise.resolve();
    expect(asked).toHaveLength(2);
    passes(5);
    expect(asked.slice(2)).toEqual(['b 0']);
    for (const from of ['b', 'c']) isAhead(from, 'the epoch after it');
    passes(1);
    expect(asked.at(-1)).toBe('b 0');
    expect(asked).toHaveLength(4);
  });

  it('needs one more report than the configured number of Byzantine stores', () => {
    const forgot = vi.fn();
    const { says } = laggard({ onStateLost: forgot }, { ...own, faults: CRASH, config: { faultyStores: 1 } });
    says('b', { t: 'forgot', epoch: 1 });
    says('z', { t: 'forgot', epoch: 1 });
    expect(forgot).not.toHaveBeenCalled();
    says('c', { t: 'forgot', epoch: 1 });
    expect(forgot).toHaveBeenCalled();
  });
});

describe('a handshake for an epoch that this node has not entered yet', () => {
  const next = { ...own, epoch: 2, record: 'r2' };

  it.each(['before', 'after'])('detects a changed storage ID that is presented %s this node enters', (when) => {
    const { catchUp } = laggard({}, { ...own, epoch: 0 });
    for (const peer of ['b', 'c']) catchUp.receive(peer, { t: 'life', epoch: 2, record: 'r2', life: 'first' });
    if (when === 'after') catchUp.enter(next);
    for (const epoch of [1, 2]) catchUp.receive('b', { t: 'life', epoch, record: 'r2', life: 'second' });
    if (when === 'before') catchUp.enter(next);
    expect(['b', 'c'].map((peer) => catchUp.reasonToIgnore(peer))).toEqual(['forgetful', null]);
  });

  it('detects a configuration mismatch', () => {
    const { catchUp, isAhead } = laggard();
    catchUp.receive('b', { t: 'life', epoch: 2, record: 'another', life: 'first' });
    isAhead('c');
    catchUp.enter(next);
    expect(['b', 'c'].map((peer) => catchUp.reasonToIgnore(peer))).toEqual(['stranger', null]);
  });
});

it('ignores a peer with a different epoch record until it is reconfigured', () => {
  const forgot = vi.fn();
  const { catchUp, says, asked, isAhead, passes } = laggard({ onStateLost: forgot }, { ...own, faults: CRASH });
  catchUp.receive('b', { t: 'life', epoch: 1, record: 'another', life: 'first' });
  says('b', { t: 'forgot', epoch: 1 });
  isAhead('b');
  passes(2);
  expect([catchUp.reasonToIgnore('b'), asked, forgot.mock.calls]).toEqual(['stranger', [], []]);
  catchUp.receive('b', { t: 'life', epoch: 1, record: 'r1', life: 'second' });
  expect(catchUp.reasonToIgnore('b')).toBeNull();
});
