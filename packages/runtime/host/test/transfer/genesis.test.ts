import { sha512Hex } from '@hypersync/base';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { GenesisDownload } from '../../src/transfer/genesis-download.ts';

const PART = 256 * 1024;
const genesis = new Uint8Array(300_000).fill(7);
const digest = sha512Hex(genesis);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function downloadFrom(sources: string[]) {
  const asked: string[] = [];
  const done: Uint8Array[] = [];
  const download = new GenesisDownload({
    send: (to, message) => void (message.t === 'want' && asked.push(`${to} ${message.offset}`)),
    progress: () => 0,
    sourcesOf: () => sources,
    copies: { sources: [], fetchGenesis: async () => null },
    onDone: (_from, bytes) => void done.push(bytes),
  });
  download.start(digest);
  /** Delivers a chunk from a peer: the correct one, unless `bytes` is given. */
  const gives = (from: string, offset: number, bytes = genesis.subarray(offset, offset + PART)): void =>
    download.receive(from, { t: 'part', digest, offset, total: genesis.length, bytes });
  return { asked, done, gives };
}

it('a download accepts chunks only from its source, and switches source after bad data, short chunks or silence', () => {
  const { asked, done, gives } = downloadFrom(['b', 'c', 'd']);
  gives('d', 0, new Uint8Array(PART));
  gives('b', 0, Uint8Array.of(7));
  expect(asked).toEqual(['b 0', 'c 0']);
  vi.advanceTimersByTime(10_000);
  expect(asked.slice(2)).toEqual(['c 0', 'c 0', 'c 0', 'd 0']);
  gives('d', 0);
  gives('d', PART, new Uint8Array(genesis.length - PART));
  // Only c is left. It may just have been busy.
  expect(asked.slice(6)).toEqual([`d ${PART}`, 'c 0']);
  gives('c', 0);
  gives('c', PART);
  expect(done).toEqual([genesis]);
});

it('a slow download resumes where it stopped', () => {
  const { asked, done, gives } = downloadFrom(['b']);
  vi.advanceTimersByTime(2000);
  gives('b', 0);
  vi.advanceTimersByTime(25_000);
  expect(new Set(asked)).toEqual(new Set(['b 0', `b ${PART}`]));
  expect(asked.filter((one) => one === 'b 0')).toHaveLength(1);
  gives('b', PART);
  expect(done).toEqual([genesis]);
});

it('a download whose sources have all sent bad data goes on when another peer announces the genesis', () => {
  const sources = ['b'];
  const { asked, gives } = downloadFrom(sources);
  gives('b', 0, Uint8Array.of(7));
  vi.advanceTimersByTime(30_000);
  sources.push('c');
  vi.advanceTimersByTime(1000);
  expect(asked).toEqual(['b 0', 'c 0']);
});
