import assert from 'node:assert/strict';
import { codeOf, isUnavailable } from '../failures.ts';
import { GLOBEX } from '../identities.ts';
import type { Feature, Life } from '../life.ts';
import { until } from '../wait.ts';

const KEYS = { prefix: `${GLOBEX.prefix}watched/` };
const COMPACTED = 'HS-2401';

/** A watch delivers every change once and in order. Only a restore ends it, with the documented error. */
export function watches(life: Life): Feature {
  const client = () => life.cluster.client(GLOBEX.client);
  /** The watch began after this revision. */
  let first: number | null = null;
  /** All changes up to this revision have been delivered. */
  let delivered = 0;
  let seen: string[] = [];
  let isRestored = false;
  let failure: unknown = null;
  let stopping = new AbortController();
  let following = Promise.resolve();
  let count = 0;

  async function follow(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        for await (const { changes, revision } of client().kv.watch(KEYS, { revision: delivered + 1, signal })) {
          seen.push(...changes.map(({ entry }) => `${entry.modRevision} ${entry.key.text()}`));
          delivered = Math.max(delivered, revision);
        }
        assert.ok(signal.aborted, 'The watch ended without an error.');
      } catch (thrown) {
        if (signal.aborted) return;
        // No member has accepted the watch within the client's timeout. It resumes where it was.
        if (life.workload.mayBeInterrupted && isUnavailable(thrown)) continue;
        failure = thrown;
        return;
      }
    }
  }

  async function start(): Promise<void> {
    if (first === null) {
      first = (await client().kv.count(KEYS)).revision;
      delivered = first;
      seen = [];
    }
    stopping = new AbortController();
    following = follow(stopping.signal);
  }

  async function use(): Promise<void> {
    await life.anyStore(GLOBEX.client).put(`${KEYS.prefix}${++count}`, 'changed');
  }

  return {
    name: 'watches',
    start,
    async stop() {
      stopping.abort();
      await following;
    },
    use,
    async check() {
      if (isRestored) {
        await until('the restore has ended the watch', () => failure !== null);
        if (codeOf(failure) !== COMPACTED) throw failure;
        isRestored = false;
        failure = null;
        first = null;
        await start();
        await use();
      }
      const { entries } = await client().kv.list(KEYS);
      const written = entries.filter(({ modRevision }) => modRevision > first!);
      const expected = written
        .toSorted((a, b) => a.modRevision - b.modRevision)
        .map(({ modRevision, key }) => `${modRevision} ${key.text()}`);
      const last = Math.max(...written.map(({ modRevision }) => modRevision));
      await until(`the watch has reached revision ${last}`, () => failure !== null || delivered >= last);
      if (failure !== null) throw failure;
      // A write that failed with an unknown outcome may have taken effect since the listing.
      assert.deepEqual(
        seen.filter((change) => Number.parseInt(change) <= last),
        expected,
      );
    },
    remember: () => (into) => {
      if (into === 'same cluster') isRestored = true;
      else first = null;
    },
  };
}
