import { sha512Hex } from '@hypersync/base';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { GenesisDownload } from '../../src/transfer/genesis-download.ts';

const PART = 256 * 1024;
const genesis = new Uint8Array(300_000).fill(7);
const digest = sha512Hex(genesis);

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

async function downloadFrom(sources: string[], progress = () => 0) {
  const asked: string[] = [];
  const done: Uint8Array[] = [];
  const download = new GenesisDownload({
    peers: {
      send: (to, message) => message.t === 'want' && asked.push(`${to} ${message.offset}`) > 0,
      connected: () => sources,
      progress,
    },
    sourcesOf: () => sources,
    copies: { sources: [], fetchGenesis: async () => null },
    onDone: (_from, bytes) => void done.push(bytes),
  });
  const started = download.start(digest);
  await vi.advanceTimersByTimeAsync(0);
  /** Delivers a chunk from a peer: the correct one, unless `bytes` is given. */
  const gives = async (
    from: string,
    offset: number,
    bytes = genesis.subarray(offset, offset + PART),
    total?: number,
  ) => {
    download.receive(from, { t: 'part', digest, offset, total: total ?? genesis.length, bytes });
    await vi.advanceTimersByTimeAsync(0);
  };
  return { download, started, asked, done, gives };
}

it('a download accepts chunks only from its source, and switches source after bad data, short chunks or silence', async () => {
  const { asked, done, gives } = await downloadFrom(['b', 'c', 'd']);
  await gives('d', 0, new Uint8Array(PART));
  await gives('b', 0, Uint8Array.of(7));
  expect(asked).toEqual(['b 0', 'c 0']);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(asked.slice(2)).toEqual(['c 0', 'c 0', 'c 0', 'c 0', 'd 0']);
  await gives('d', 0);
  await gives('d', PART, new Uint8Array(genesis.length - PART));
  await vi.advanceTimersByTimeAsync(250);
  // Only c is left. It may just have been busy.
  expect(asked.slice(7)).toEqual([`d ${PART}`, 'c 0']);
  await gives('c', 0);
  await gives('c', PART);
  expect(Buffer.compare(done[0]!, genesis)).toBe(0);
});

it('a slow download resumes where it stopped', async () => {
  const { asked, done, gives } = await downloadFrom(['b']);
  await vi.advanceTimersByTimeAsync(1500);
  await gives('b', 0);
  await vi.advanceTimersByTimeAsync(25_000);
  expect(new Set(asked)).toEqual(new Set(['b 0', `b ${PART}`]));
  expect(asked.filter((one) => one === 'b 0')).toHaveLength(1);
  await gives('b', PART);
  expect(Buffer.compare(done[0]!, genesis)).toBe(0);
});

it('a download whose sources have all sent bad data continues when another peer announces the genesis', async () => {
  const sources = ['b'];
  const { asked, gives } = await downloadFrom(sources);
  await gives('b', 0, Uint8Array.of(7));
  await vi.advanceTimersByTimeAsync(30_000);
  sources.push('c');
  await vi.advanceTimersByTimeAsync(1000);
  expect(asked).toEqual(['b 0', 'c 0']);
});

it('a source that has sent more than the genesis holds does not block the next one', async () => {
  const { done, gives } = await downloadFrom(['b', 'c']);
  for (const offset of [0, PART]) await gives('b', offset, new Uint8Array(PART), 3 * PART);
  await vi.advanceTimersByTimeAsync(10_000);
  await gives('c', 0);
  await gives('c', PART);
  expect(Buffer.compare(done[0]!, genesis)).toBe(0);
});

it('a part that is still arriving is accepted although its sender has come under suspicion', async () => {
  const sources = ['b'];
  const { download, gives } = await downloadFrom(sources, () => performance.now());
  sources.pop();
  await vi.advanceTimersByTimeAsync(20_000);
  await gives('b', 0);
  expect(download.progress?.bytes).toBe(PART);
});

it('a cancelled download ends at once, clears its timer and asks for nothing more', async () => {
  // Timers of earlier files may fire during `downloadFrom` and set fake ones, so only the difference counts.
  const { download, started, asked, done, gives } = await downloadFrom(['b']);
  const timers = vi.getTimerCount();
  download.cancel();
  await started;
  expect(vi.getTimerCount()).toBe(timers - 1);
  await gives('b', 0);
  await vi.advanceTimersByTimeAsync(30_000);
  expect([asked, done]).toEqual([['b 0'], []]);
});
