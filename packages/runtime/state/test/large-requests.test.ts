// @module-tag slow
import { codes, LIMITS } from '@hypersync/base';
import {
  encodeSavedEntry,
  encodeSavedLease,
  etcdLeaseId,
  narrowLeaseId,
  RESERVED_PREFIX,
  type StoreCommand,
} from '@hypersync/kv-model';
import { describe, expect, it, onTestFinished } from 'vitest';
import { decodeCommand, encodeCommand, type Command } from '../src/kv/commands/command.ts';
import { digestOfCommand, REMEMBERED_PARTS } from '../src/kv/commands/command-parts.ts';
import { throwIfRefused } from '../src/kv/model/refusal.ts';
import { decodePartResult, pageOf, responseTo } from '../src/kv/commands/responses.ts';
import { GEOMETRY } from '../src/kv/model/settings.ts';
import { NOTHING } from './model.ts';
import { DEFAULT_RULES, Replica } from './replica.ts';

const TINY = { bytes: 1024, records: 16 };
const ALL = { key: NOTHING, end: NOTHING };
const bytes = (text: string) => new TextEncoder().encode(text);
const put = (key: string, value = 'v', lease = 0) =>
  ({ type: 'put', key: bytes(key), value: bytes(value), lease }) as const;
const txn = (...success: readonly Extract<StoreCommand, { type: 'put' | 'delete' | 'txn' }>[]) =>
  ({ type: 'txn', compare: [], success, failure: [] }) as const;

function open(geometry = GEOMETRY, rules = {}) {
  const replica = new Replica(geometry, { ...DEFAULT_RULES, featureVersion: 3, ...rules });
  onTestFinished(() => replica.store.close());
  const apply = (command: Command, proposer = 'a') => {
    const result = replica.apply(encodeCommand(command), proposer);
    throwIfRefused(result);
    return result;
  };
  return {
    replica,
    apply,
    respond: (command: StoreCommand) => responseTo(replica.store.state.keyspace, command, apply(command)),
    list: (options = {}) => pageOf(replica.store.state.keyspace, { type: 'range', ...ALL, ...options }).entries,
    /** Applies the parts of a command, and returns the command that joins them. */
    stage(command: Command) {
      const encoded = Uint8Array.from(encodeCommand(command));
      const halves = [encoded.subarray(0, 9), encoded.subarray(9)];
      const parts = halves.map((half) => decodePartResult(apply({ type: 'part', bytes: half })));
      return { type: 'join', parts, digest: digestOfCommand(encoded) } as const;
    },
    async restart() {
      replica.capture();
      await replica.write();
      await replica.reopen();
    },
  };
}

describe('a command in parts', () => {
  it('takes effect once, when it is joined, also after a restart between the parts and the join', async () => {
    const store = open();
    const join = store.stage(put('k', 'value'));
    await store.restart();
    expect([store.list(), store.replica.store.state.keyspace.usage]).toEqual([[], { keys: 0, bytes: 0 }]);
    store.apply(join);
    expect(() => store.apply(join)).toThrow('Nothing was written');
    expect(store.list()).toMatchObject([{ key: bytes('k'), value: bytes('value'), modRevision: 2, version: 1 }]);
  });

  it('is refused for the parts of another member, an invented locator, a wrong digest or an internal command', () => {
    const store = open();
    const join = store.stage(put('k'));
    expect(() => store.apply(join, 'b')).toThrow('Nothing was written');
    expect(() => store.apply({ ...join, parts: [join.parts[0]! + 1] })).toThrow('Nothing was written');
    expect(() => store.apply({ ...join, parts: join.parts.toReversed() })).toThrow('not a valid store request');
    expect(() => store.apply(store.stage({ type: 'expire', leases: [] }))).toThrow('not a valid store request');
    expect(store.list()).toEqual([]);
  });

  it('is refused once its parts have been cleaned away or replaced by later ones', async () => {
    const store = open(TINY, { historyRevisions: 1 });
    const cleaned = store.stage(put('k'));
    for (let i = 0; i < 200; i++) {
      store.apply(put('other', 'x'.repeat(100)));
      store.replica.captureIfDue();
      await store.replica.write();
    }
    expect(() => store.apply(cleaned)).toThrow('Nothing was written');
    const replaced = store.stage(put('k'));
    for (let i = 0; i < REMEMBERED_PARTS; i++) store.apply({ type: 'part', bytes: NOTHING });
    expect(() => store.apply(replaced)).toThrow('Nothing was written');
  });
});

describe('a lease with a 64-bit ID', () => {
  const WIDE = 7587869470000000123n;
  const lease = narrowLeaseId(WIDE);
  const grant = { type: 'grant', lease, wideLease: String(WIDE), ttlSeconds: LIMITS.leaseSeconds } as const;

  it('keeps both IDs across a restart, and in the history after it has ended', async () => {
    const store = open();
    store.apply(grant);
    store.apply(put('before', 'v', lease));
    await store.restart();
    store.apply(put('after', 'v', lease));
    store.apply({ type: 'revoke', lease });
    for (const keysOnly of [false, true]) {
      const entries = store.list({ revision: 3, keysOnly });
      expect(entries.map(etcdLeaseId)).toEqual([WIDE, WIDE]);
      expect(JSON.parse(JSON.stringify(entries))).toMatchObject([{ lease }, { lease }]);
    }
  });

  it('has a store ID of its own if it differs from another in any one bit', () => {
    const others = Array.from({ length: 64 }, (_, bit) => BigInt.asIntN(64, WIDE ^ (1n << BigInt(bit))));
    const ids = [WIDE, ...others].map(narrowLeaseId);
    expect(new Set(ids).size).toBe(65);
    expect(ids.filter((id) => !Number.isSafeInteger(id + 1))).toEqual([]);
  });

  const RIVAL = WIDE - (2n ** 52n - 47n);
  const rivalGrant = { ...grant, wideLease: String(RIVAL) };

  it('gets an alternative store ID from feature version 5 on, and keeps it across a restart', async () => {
    const older = open(GEOMETRY, { featureVersion: 4 });
    older.apply(grant);
    expect(() => older.apply(rivalGrant)).toThrow(expect.objectContaining({ code: codes.leaseExists }));

    const store = open(GEOMETRY, { featureVersion: 5 });
    store.apply(grant);
    const { lease: alternative } = store.respond(rivalGrant) as { lease: number };
    store.apply(put('a', 'v', lease));
    store.apply(put('b', 'v', alternative));
    await store.restart();
    store.apply({ type: 'revoke', lease });
    expect(store.list()).toMatchObject([{ lease: alternative, wideLease: String(RIVAL) }]);
    store.apply({ type: 'revoke', lease: alternative });
    expect(store.list()).toEqual([]);
  });

  it.each([
    ['that is not live', [grant]],
    ['that is live under an alternative store ID', [grant, rivalGrant]],
  ])('keeps its etcd ID when a restore brings back a lease %s', (_, grants) => {
    const store = open(GEOMETRY, { featureVersion: 5 });
    for (const command of grants) store.apply(command);
    store.apply(put('live', 'v', lease));
    const saved = { ...put('saved', 'v', lease), createRevision: 0, modRevision: 0, version: 0, ttlSeconds: 60 };
    const chunk = Buffer.concat([encodeSavedLease(lease, 60, '', String(RIVAL)), encodeSavedEntry(saved)]);
    store.apply({ type: 'restore-begin', id: 9, exact: false, revision: 1 });
    store.apply({ type: 'restore-chunk', id: 9, offset: 0, bytes: chunk });
    store.apply({ type: 'restore-commit', id: 9, length: chunk.length });
    expect(store.list().map(etcdLeaseId)).toEqual([WIDE, RIVAL]);
    expect(store.replica.store.state.leases.size).toBe(2);
  });

  it('cannot be granted under a store ID to which it does not map', () => {
    expect(() => open().apply({ ...grant, lease: lease + 1 })).toThrow('not a valid store request');
  });
});

describe('a delete', () => {
  it('covers more keys than feature version 2 allows, under one revision, and so does a lease', () => {
    const store = open();
    const keys = LIMITS.deleteKeys + 2000;
    store.apply({ type: 'grant', lease: 7, ttlSeconds: 60 });
    for (let i = 0; i < keys; i++) store.apply(put(`k${i}`, '', 7));
    const { revision } = store.replica.store.state.keyspace.state;
    expect(store.respond({ type: 'delete', ...ALL })).toMatchObject({ deleted: keys, revision: revision + 1 });
    expect([store.list(), store.replica.store.state.leases.require(7).keys]).toEqual([[], 0]);
  });

  it('counts each key once among overlapping long ranges, and skips the reserved keys in every batch', () => {
    const store = open();
    const reserved = `${RESERVED_PREFIX}x`;
    for (const prefix of ['\0', '~']) for (let i = 1000; i < 4000; i++) store.apply(put(`${prefix}${i}`));
    for (const key of [reserved, `${reserved}y`]) store.apply(put(key));
    const { results } = store.respond(
      txn(
        { type: 'delete', key: bytes('\x002000'), end: NOTHING, limit: 2500 },
        { type: 'delete', key: bytes(reserved) },
        { type: 'delete', ...ALL },
      ),
    ) as { results: unknown };
    expect(results).toMatchObject([{ deleted: 2500, more: true }, { deleted: 1 }, { deleted: 3500, more: false }]);
    expect(store.replica.store.state.keyspace.usage.keys).toBe(1);
  });
});

describe('feature version 2', () => {
  const puts = (count: number) => Array.from({ length: count }, (_, i) => put(`k${i}`));
  const wideComparison = { key: NOTHING, operator: '=', target: 'lease', operand: 0, wideOperand: '1' } as const;

  it.each<[string, Command]>([
    ['a part', { type: 'part', bytes: NOTHING }],
    ['a join', { type: 'join', parts: [], digest: NOTHING }],
    ['a wide lease ID', { type: 'grant', lease: narrowLeaseId(-1n), wideLease: '-1', ttlSeconds: 1 }],
    ['a wide operand', { ...txn(), compare: [wideComparison] }],
    ['a TTL above ten years', { type: 'grant', lease: 1, ttlSeconds: 2 ** 31 }],
    ['65 operations in each branch', { ...txn(...puts(65)), failure: puts(65) }],
  ])('refuses %s, as release 0.2.0 does', (_, command) => {
    expect(decodeCommand(encodeCommand(command), 3)).toMatchObject(command);
    expect(() => open(GEOMETRY, { featureVersion: 2 }).apply(command)).toThrow(
      expect.objectContaining({ code: codes.invalidStoreRequest }),
    );
  });
});
