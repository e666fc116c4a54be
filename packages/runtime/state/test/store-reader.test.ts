// @module-tag slow
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { Pacer } from '../src/reads/pacer.ts';
import { StoreReader } from '../src/reads/store-reader.ts';
import { encodeCommand, type Command } from '../src/kv/commands/command.ts';
import { throwIfRefused } from '../src/kv/model/refusal.ts';
import { GEOMETRY } from '../src/kv/model/settings.ts';
import { Watcher } from '../src/kv/watches/watchers.ts';
import { StoreOnDisk } from './index-fixture.ts';
import { DEFAULT_RULES, Replica } from './replica.ts';

const ALL = { key: new Uint8Array(), end: new Uint8Array() };
const KEYS = 1500;
const keyAt = (index: number): string => `k${String(index % KEYS).padStart(4, '0')}`;

/** A store that keeps one revision, and deletes a blob as soon as neither its checkpoint nor a reader needs it. */
class CompactingReplica extends Replica {
  readonly values = new Map<string, string>();

  constructor() {
    super({ bytes: 16_384, records: 256 }, { ...DEFAULT_RULES, featureVersion: 3, historyRevisions: 1 });
    onTestFinished(() => this.store.close());
  }

  async set(key: string, value: string | null): Promise<void> {
    if (value === null) this.values.delete(key);
    else this.values.set(key, value);
    const bytes = Buffer.from(key);
    await this.run(
      value === null ? { type: 'delete', key: bytes } : { type: 'put', key: bytes, value: Buffer.from(value) },
    );
  }

  async run(command: Command): Promise<void> {
    throwIfRefused(this.apply(encodeCommand(command)));
    this.captureIfDue();
    await this.write();
    const needed = new Set([...this.store.heldBlobs(), ...(this.durable?.refs ?? []).map(({ hash }) => hash)]);
    for (const hash of await this.blobs.list()) if (!needed.has(hash)) await this.blobs.remove(hash);
  }

  /** Overwrites, deletes and creates keys all over the range. */
  async churn(round: number, writes: number): Promise<void> {
    for (let at = 0; at < writes; at++) {
      const index = 7 * at + 131 * round;
      await this.set(keyAt(index), index % 5 === round % 5 ? null : `round ${round}, write ${at}`);
    }
  }
}

describe('a reader', () => {
  it('returns one revision although that is compacted, overwritten and reclaimed while it reads', async () => {
    const replica = new CompactingReplica();
    await replica.churn(0, KEYS);
    const expected = [...replica.values].sort(([a], [b]) => (a < b ? -1 : 1));
    const reader = new StoreReader(replica.store, new Pacer());
    const locators: number[] = [];
    let round = 0;
    for (const page of reader.scan(ALL, reader.revision)) {
      locators.push(...page.map(([, { locator }]) => locator));
      if (page.length > 0) await replica.churn(++round, 900);
    }
    reader.endScans();
    await replica.churn(++round, 3 * KEYS);
    const read = locators.map((locator) => reader.entryAt(locator));
    expect(read.map((one) => [one.key, Buffer.from(reader.readValue(one, 0, one.size)).toString()])).toEqual(expected);
    expect(replica.store.heldBlobs().size).toBeGreaterThan(0);
    reader.close();
    expect(replica.store.heldBlobs().size).toBe(0);
  });

  it('counts the keys of a revision that has been compacted since it was opened', async () => {
    const replica = new CompactingReplica();
    await replica.churn(0, 300);
    const { size } = replica.values;
    const reader = new StoreReader(replica.store, new Pacer());
    await replica.churn(1, 900);
    expect(replica.store.state.keyspace.state.compactRevision).toBeGreaterThan(reader.revision);
    const steps = reader.count(ALL, reader.revision);
    let step = steps.next();
    while (step.done !== true) step = steps.next();
    expect(step.value).toBe(size);
  });

  it('reads neighbouring records with one call, and a single record without its neighbours', async () => {
    const disk = new StoreOnDisk(GEOMETRY);
    disk.write(
      Array.from({ length: KEYS }, (_, at) => keyAt(at)),
      'v'.repeat(500),
    );
    await disk.checkpoint();
    const reader = new StoreReader(disk.store, new Pacer());
    const locators = [...reader.scan(ALL, reader.revision)].flat().map(([, { locator }]) => locator);
    const reads = vi.spyOn(disk.blobs, 'read');
    for (const locator of locators) reader.viewAt(locator, 500);
    expect(reads.mock.calls.length).toBeLessThan(20);
    reader.viewAt(locators[700]!, 500);
    expect(reads.mock.lastCall?.[2]).toBeLessThanOrEqual(4096);

    const kept = disk.store.state.keyspace.recordAt(locators[700]!)!;
    reader.viewAt(locators[1]!, 500);
    expect(Buffer.from(kept.value).toString(), 'a later view overwrites no record').toBe('v'.repeat(500));
  });

  it('loses the segments that it holds after five idle minutes, and then fails as compacted', async () => {
    const replica = new CompactingReplica();
    const reader = new StoreReader(replica.store, new Pacer());
    for (let at = 0; replica.store.heldBlobs().size === 0; at++) await replica.set('k', `${at}`);
    const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 301_000);
    const held = replica.store.heldBlobs();
    clock.mockRestore();
    expect(held.size).toBe(0);
    await expect(reader.step(() => null)).rejects.toMatchObject({ code: 'HS-2401' });
  });
});

it('lets a watcher take only whole revisions that fit, counting the values that they replace', () => {
  const disk = new StoreOnDisk(GEOMETRY);
  disk.write(['large'], 'v'.repeat(5000));
  const watcher = new Watcher(ALL, disk.keyspace.state.revision, () => {});
  disk.store.watchers.add(watcher);
  watcher.next(disk.keyspace);
  disk.write(['a'], 'v'.repeat(1000));
  disk.write(['b', 'c'], 'v'.repeat(1000));
  disk.write(['large'], null);
  expect([1000, 3000, 8000, 9000].map((maxBytes) => watcher.countWithin(maxBytes))).toEqual([0, 1, 3, 4]);
});

it('reports every change to each of more watchers than can queue them all', async () => {
  const replica = new Replica({ bytes: 1 << 20, records: 1024 }, DEFAULT_RULES);
  onTestFinished(() => replica.store.close());
  const { keyspace } = replica.store.state;
  for (let at = 0; at < 3000; at++)
    replica.apply(encodeCommand({ type: 'put', key: Buffer.from(`${at}`), value: Uint8Array.of(1) }));
  const watchers = Array.from({ length: 600 }, () => new Watcher(ALL, keyspace.state.revision, () => {}));
  for (const watcher of watchers) {
    replica.store.watchers.add(watcher);
    watcher.next(keyspace);
  }
  replica.apply(encodeCommand({ type: 'delete', ...ALL }));
  const watcher = watchers[0]!;
  expect(watcher.shared.queued).toBeLessThan(1_100_000);
  const keys: string[] = [];
  while (watcher.isBehind) keys.push(...watcher.next(keyspace).changes.map(({ entry }) => entry.key.join()));
  expect([keys.length, new Set(keys).size]).toEqual([3000, 3000]);
});

it.each([5, 20, 60])('pauses while it scans keys of %i bytes at a revision before their delete', (size) => {
  const replica = new Replica(GEOMETRY, { ...DEFAULT_RULES, featureVersion: 3 });
  onTestFinished(() => replica.store.close());
  for (let i = 0; i < KEYS; i++)
    replica.apply(encodeCommand({ type: 'put', key: Buffer.from(keyAt(i).padEnd(size)), value: Buffer.of(1) }));
  replica.apply(encodeCommand({ type: 'delete', ...ALL }));
  const reader = new StoreReader(replica.store, new Pacer());
  const pages = Array.from(reader.scan(ALL, reader.revision - 1), ({ length }) => length);
  expect(pages.reduce((sum, keys) => sum + keys)).toBe(KEYS);
  expect(Math.max(...pages)).toBeLessThanOrEqual(256);
});
