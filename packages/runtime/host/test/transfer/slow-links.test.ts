import { randomBytes } from 'node:crypto';
import { CheckpointLog, memoryBlobs, refOf } from '@hypersync/state';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { MechanismClock } from '../../src/driver/mechanism-clock.ts';
import { systemTime } from '../../src/primitives/time.ts';
import { BlobFetcher } from '../../src/transfer/blob-fetcher.ts';
import { CHUNK_BYTES } from '../../src/transfer/partial-blob.ts';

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

describe('the clock of a Byzantine mechanism', () => {
  it.each([
    ['stands for at most two minutes while this node is congested', ['n1'], 30],
    ['does so while more than a third of the members are', ['n2', 'n3'], 30],
    ['does not wait for one other member of four', ['n2'], 150],
  ])('%s', (_rule, congested, seconds) => {
    const clock = new MechanismClock('n1', systemTime);
    const traits = { guarantee: 'total-order', faults: { model: 'byzantine' } };
    const time = clock.enter(traits as Parameters<MechanismClock['enter']>[0]);
    const began = time.monotonic();
    clock.update(
      congested,
      ['n1', 'n2', 'n3', 'n4'].map((id) => ({ id })),
    );
    vi.advanceTimersByTime(150_000);
    expect(time.monotonic() - began).toBe(seconds * 1e6);
  });
});
