import { randomBytes } from 'node:crypto';
import { CheckpointLog, memoryBlobs, refOf } from '@hypersync/state';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { MechanismClock } from '../../src/driver/mechanism-clock.ts';
import { systemTime } from '../../src/primitives/time.ts';
import { BlobFetcher } from '../../src/transfer/blob-fetcher.ts';
import { CHUNK_BYTES } from '../../src/transfer/download.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

describe('a blob on a slow link', () => {
  const content = randomBytes(3 * CHUNK_BYTES);
  const ref = refOf(content);
  const honest = (chunk: number): Uint8Array => content.subarray(chunk * CHUNK_BYTES, (chunk + 1) * CHUNK_BYTES);

  /** Fetches the blob as a new process would, at 20 s per chunk. Returns the chunks that it asked for. */
  async function fetchWith(serve: typeof honest, blobs = memoryBlobs()): Promise<number[]> {
    const asked: number[] = [];
    const fetcher: BlobFetcher = new BlobFetcher(await CheckpointLog.open(blobs), {
      connected: () => ['n2'],
      progress: () => performance.now(),
      send(to, message) {
        if (message.t !== 'want-blob') return false;
        const chunk = message.offset / CHUNK_BYTES;
        asked.push(chunk);
        setTimeout(() => fetcher.receive(to, { ...message, t: 'blob', bytes: serve(chunk) }), 20_000);
        return true;
      },
    });
    const fetched = fetcher.fetch(ref, { head: '', signal: new AbortController().signal, unreliable: new Set() });
    await vi.advanceTimersByTimeAsync(120_000);
    await fetched;
    return asked;
  }

  it('is requested once while its bytes arrive', async () => {
    expect(await fetchWith(honest)).toEqual([0, 1, 2]);
  });

  it('resumes after a restart, and leaves no chunk behind', async () => {
    const blobs = memoryBlobs();
    await fetchWith((chunk) => (chunk < 2 ? honest(chunk) : new Uint8Array()), blobs);
    expect(await fetchWith(honest, blobs)).toEqual([2]);
    expect(await blobs.list()).toEqual([ref.hash]);
  });

  it('starts over if an earlier source has sent a wrong chunk', async () => {
    const blobs = memoryBlobs();
    await fetchWith((chunk) => new Uint8Array(chunk === 0 ? CHUNK_BYTES : 0), blobs);
    expect(await fetchWith(honest, blobs)).toEqual([1, 2, 0, 1, 2]);
    expect(await blobs.list()).toEqual([ref.hash]);
  });
});

describe('the clock of a mechanism', () => {
  const members = ['n1', 'n2', 'n3', 'n4'].map((id) => ({ id }));
  const byzantine = { capabilities: { leader: true }, faults: { model: 'byzantine' } };
  const elected = { capabilities: { leader: true }, faults: { model: 'crash' } };
  const leased = { ...elected, capabilities: { leader: true, leases: true } };

  /** Returns the seconds that pass for n1's mechanism during phases of the given congestion and length. */
  function secondsSeen(traits: object, ...phases: [congested: string[], seconds: number][]): number {
    const clock = new MechanismClock('n1', systemTime);
    const time = clock.enter(traits as Parameters<MechanismClock['enter']>[0]);
    const began = time.monotonic();
    for (const [congested, seconds] of phases) {
      clock.update(congested, members);
      vi.advanceTimersByTime(seconds * 1000);
    }
    return (time.monotonic() - began) / 1e6;
  }

  it.each([
    ['stands for at most two minutes while this Byzantine node is congested', byzantine, ['n1'], 40],
    ['does so while more than a third of the members are', byzantine, ['n2', 'n3'], 40],
    ['does not wait for one other Byzantine member of four', byzantine, ['n2'], 160],
    ['slows down under an elected leader while any member is congested', elected, ['n2'], 40],
    ['slows down further at the receiver', elected, ['n1'], 10],
    ['keeps its rate if leases depend on it', leased, ['n1'], 160],
  ])('%s', (_rule, traits, congested, seconds) => {
    expect(secondsSeen(traits, [congested, 160])).toBe(seconds);
  });

  it('leaves the receivers of a slow message time to answer', () => {
    expect(secondsSeen(byzantine, [['n1'], 8], [[], 5], [[], 5])).toBe(9);
  });
});
