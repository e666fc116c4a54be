// @module-tag slow
import { createHash } from 'node:crypto';
import { closeSync, existsSync, mkdtempSync, openSync, rmSync, statSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes, LIMITS } from '@hypersync/base';
import { encodeWrite } from '@hypersync/kv-model';
import { encodeSavedEntry } from '@hypersync/network';
import type { KeyChange, RangeResult, StoreCommand, TxnResult } from '@hypersync/network';
import { describe, expect, it, onTestFinished } from 'vitest';
import { memoryBlobs } from '../src/checkpoint/blob-store.ts';
import { decodeCommand, encodeCommand, type Command } from '../src/kv/commands/command.ts';
import { throwIfRefused } from '../src/kv/model/refusal.ts';
import { pageOf, responseTo } from '../src/kv/commands/responses.ts';
import { GEOMETRY, type Geometry } from '../src/kv/model/settings.ts';
import type { EpochRules } from '../src/kv/store-state.ts';
import { Watcher } from '../src/kv/watches/watchers.ts';
import { NOTHING } from './model.ts';
import { DEFAULT_RULES, Replica } from './replica.ts';

const TINY = { bytes: 1024, records: 16 };
const ALL = { key: NOTHING, end: NOTHING };
const bytes = (text: string) => new TextEncoder().encode(text);
const put = (key: string, value = 'v', lease = 0) =>
  ({ type: 'put', key: bytes(key), value: bytes(value), lease }) as const;
const saved = (key: string, value: string, lease = 0) =>
  encodeSavedEntry({ ...put(key, value, lease), createRevision: 2, modRevision: 3, version: 2, ttlSeconds: 5 });

/** A replica that writes each checkpoint at once. */
class Single extends Replica {
  constructor(geometry: Geometry, rules: Partial<EpochRules> = {}, blobs = memoryBlobs()) {
    super(geometry, { ...DEFAULT_RULES, ...rules }, blobs);
    onTestFinished(() => this.store.close());
  }

  get keyspace() {
    return this.store.state.keyspace;
  }

  async run(...commands: readonly Command[]): Promise<void> {
    for (const command of commands) {
      throwIfRefused(this.apply(encodeCommand(command)));
      this.captureIfDue();
      await this.write();
    }
  }

  respond(command: StoreCommand) {
    return responseTo(this.keyspace, command, this.apply(encodeCommand(command)));
  }

  /** Stages many keys with one command. */
  stage(id: number, count: number, value: string, lease = 0): Promise<void> {
    const entries = Buffer.concat(Array.from({ length: count }, (_, i) => saved(`k${i}`, value, lease)));
    return this.run(
      { type: 'restore-begin', id, exact: false, revision: 3 },
      { type: 'restore-chunk', id, offset: 0, bytes: entries },
    );
  }

  async fill(count: number, value = 'v', lease = 0): Promise<void> {
    await this.stage(99, count, value, lease);
    const { offset } = this.respond({ type: 'restore-begin', id: 99, exact: false, revision: 3 }) as { offset: number };
    await this.run({ type: 'restore-commit', id: 99, length: offset });
  }

  watch(): Watcher {
    const watcher = new Watcher(ALL, this.keyspace.state.revision, () => {});
    this.store.watchers.add(watcher);
    watcher.next(this.keyspace);
    return watcher;
  }

  drain(watcher: Watcher): KeyChange[] {
    const changes: KeyChange[] = [];
    while (watcher.isBehind) changes.push(...watcher.next(this.keyspace).changes);
    return changes;
  }
}

describe('the format', () => {
  // Members must agree on these bytes. A change needs a new feature version.
  it('of commands, results, segments and checkpoints is fixed', async () => {
    const replica = new Single(TINY, { historyRevisions: 5, mayExpire: (voters) => voters.length > 1 });
    replica.store.load([{ key: 'é', values: [bytes('old')] }]);
    const digest = createHash('sha256');
    const compare = [{ ...ALL, target: 'version', operator: '>', operand: 0 }] as const;
    const entry = saved('saved', 'x', 8);
    const commands: Command[] = [
      { type: 'grant', lease: 7, ttlSeconds: 60 },
      ...Array.from({ length: 200 }, (_, i) => put(`k${i < 30 ? i : i % 3}`, `${i}`, i % 2 ? 7 : 0)),
      { type: 'txn', compare, success: [{ type: 'range', ...ALL, limit: 2 }, put('t')], failure: [] },
      { type: 'delete', key: bytes('k1'), end: bytes('k2'), limit: 3, previous: true },
      { type: 'keep-alive', lease: 7 },
      { type: 'expire', leases: [{ id: 7, renewals: 2 }] },
      { type: 'revoke', lease: 6 },
      { type: 'compact', revision: 200 },
      { type: 'restore-begin', id: 9, exact: false, revision: 300 },
      { type: 'restore-chunk', id: 9, offset: 0, bytes: entry },
      { type: 'restore-commit', id: 9, length: entry.length },
      { type: 'grant', lease: 5, ttlSeconds: 60, holdsHistory: true },
      ...Array.from({ length: 3 }, () => ({ type: 'maintain' }) as const),
      { type: 'restore-begin', id: 10, exact: true, revision: 0 },
      { type: 'restore-chunk', id: 10, offset: 0, bytes: entry.subarray(0, 9) },
    ];
    for (const value of [encodeWrite({ key: 'plain', value: bytes('1') }), ...commands.map(encodeCommand)]) {
      digest.update(value).update(replica.apply(value) ?? NOTHING);
      replica.captureIfDue();
    }
    replica.capture();
    await replica.write();
    expect(replica.keyspace.log.segments[0]!.number).toBeGreaterThan(1);
    expect(digest.update([...replica.hashes].join()).digest('hex')).toBe(
      '200a6b53647218deb7f1384816d59a416cf7241391270718f3e4217603e2161a',
    );
    expect(GEOMETRY).toEqual({ bytes: 4_194_304, records: 8192 });
  });

  it('of a command is refused if it is truncated or has trailing bytes', () => {
    const compare = [{ ...ALL, target: 'value', operator: '=', operand: bytes('v') }] as const;
    const whole = encodeCommand({ type: 'txn', compare, success: [put('a')], failure: [{ type: 'delete', ...ALL }] });
    for (let length = 6; length < whole.length; length++) expect(decodeCommand(whole.subarray(0, length))).toBeNull();
    const replica = new Single(TINY);
    expect(() => throwIfRefused(replica.apply(Uint8Array.of(...whole, 0)))).toThrow('not a valid store request');
  });
});

describe('the log stays within a few times the quota', () => {
  const quotaBytes = 64 * 1024;
  const value = 'x'.repeat(200);

  it.each([
    ['with the default history', false, 4],
    ['while a lease holds the history', true, 6],
  ])('under overwrites of a full state, %s', async (_, holdsHistory, factor) => {
    const replica = new Single({ bytes: 1024, records: 64 }, { quotaBytes });
    await replica.fill(290, value);
    await replica.run({ type: 'grant', lease: 1, ttlSeconds: 60, holdsHistory });
    let peak = 0;
    for (let i = 0; i < 6000; i++) {
      await replica.run(put(`k${i % 100}`, value));
      peak = Math.max(peak, replica.keyspace.log.bytes);
    }
    expect(peak).toBeLessThan(factor * quotaBytes);
    expect(pageOf(replica.keyspace, { type: 'range', ...ALL }).entries).toHaveLength(290);
  });

  it('if restores are abandoned again and again while nothing is written', async () => {
    const replica = new Single({ bytes: 4096, records: 64 }, { quotaBytes });
    for (let id = 1; id <= 30; id++) {
      await replica.stage(id, 290, value);
      while (replica.store.state.needsCleaning) await replica.run({ type: 'maintain' });
    }
    expect(replica.keyspace.log.bytes).toBeLessThan(8 * quotaBytes);
  });
});

describe('a lease', () => {
  it('is not ended by a late vote against an earlier lease with its ID', async () => {
    const replica = new Single(TINY);
    const grant = { type: 'grant', lease: 7, ttlSeconds: 5 } as const;
    await replica.run(grant);
    const { renewals } = replica.store.state.leases.require(7);
    await replica.run({ type: 'revoke', lease: 7 }, grant, { type: 'expire', leases: [{ id: 7, renewals }] });
    expect(replica.store.state.leases.size).toBe(1);
  });

  it('cannot take the ID of a restore, which continues undisturbed', async () => {
    const replica = new Single(TINY);
    await replica.run({ type: 'grant', lease: 7, ttlSeconds: 5 });
    await replica.stage(8, 1, 'v');
    await expect(replica.stage(7, 1, 'v')).rejects.toMatchObject({ code: codes.leaseExists });
    const commit = { type: 'restore-commit', id: 8, length: saved('k0', 'v').length } as const;
    expect(replica.respond(commit)).toMatchObject({ keys: 1 });
  });

  it('has no more keys than one command may delete', async () => {
    const replica = new Single(GEOMETRY);
    await replica.fill(LIMITS.deleteKeys, '', 7);
    expect(() => replica.respond(put('more', 'v', 7))).toThrow('Lease 7 would have more keys than');
    await replica.run(put('more'));
    expect(() => replica.respond({ type: 'delete', ...ALL })).toThrow('covers more than');
  });
});

describe('a watcher', () => {
  const KEYS = 6000;

  it('gets a revision that exceeds its queue in several batches, and completes it with the last', async () => {
    const replica = new Single(GEOMETRY);
    await replica.fill(KEYS);
    const watcher = replica.watch();
    const before = replica.keyspace.state.revision;
    await replica.run({ type: 'delete', ...ALL });
    const keys = new Set<string>();
    for (let count = 0; count < KEYS;) {
      const { changes, revision } = watcher.next(replica.keyspace);
      for (const { entry } of changes) keys.add(entry.key.join());
      count += changes.length;
      expect(revision).toBe(count < KEYS ? before : before + 1);
    }
    expect([keys.size, replica.drain(watcher)]).toEqual([KEYS, []]);
  });

  it('gets no change twice if the store returns to a checkpoint in the middle of a revision', async () => {
    const replica = new Single(GEOMETRY);
    await replica.fill(1500);
    replica.capture();
    await replica.write();
    const watcher = replica.watch();
    await replica.run({ type: 'delete', ...ALL });
    expect(watcher.next(replica.keyspace).changes).toHaveLength(1000);
    await replica.reopen();
    expect(replica.drain(watcher)).toEqual([]);
    await replica.run({ type: 'delete', ...ALL });
    expect(replica.drain(watcher).length).toBe(500);
  });
});

it('a response stops at its size limit, and reports that more remains', async () => {
  const replica = new Single(GEOMETRY);
  const large = 'x'.repeat(LIMITS.rangeBytes / 2 - 1);
  await replica.run(put('a', large), put('b', large), put('c', large));
  const success = [
    { type: 'range', ...ALL },
    { ...put('c'), previous: true },
  ] as const;
  const { results } = replica.respond({ type: 'txn', compare: [], success, failure: [] }) as TxnResult;
  const { entries, more } = results[0] as RangeResult;
  expect([entries.length, more, results[1]]).toEqual([2, true, { type: 'put', truncated: true }]);
});

it('an index that turns out to be corrupt is discarded, and rebuilt when the store is opened again', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'hypersync-store-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const indexFile = join(directory, 'index.sqlite');
  const replica = new Single(GEOMETRY, {}, { ...memoryBlobs(), indexFile });
  await replica.fill(2000);
  replica.capture();
  await replica.write();
  await replica.store.close();
  const file = openSync(indexFile, 'r+');
  writeSync(file, Buffer.alloc(4096, 0xaa), 0, 4096, statSync(indexFile).size - 4096);
  closeSync(file);
  await replica.reopen();
  await expect(replica.run({ type: 'delete', ...ALL })).rejects.toMatchObject({ code: codes.storageCorrupt });
  expect([replica.store.isUsable, existsSync(indexFile)]).toEqual([false, false]);
  await replica.reopen();
  expect(replica.respond({ type: 'delete', ...ALL })).toMatchObject({ deleted: 2000 });
});
