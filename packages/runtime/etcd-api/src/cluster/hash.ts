/**
 * @file `HashKV` and `Hash` of the Maintenance service. The hash covers the keys that exist at a revision, with their
 * values, revisions, versions and leases. Unlike etcd's, it leaves out the history, so a compaction does not change it.
 */
import { createHash } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { permissionsFor } from '@hypersync/access';
import { codes } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { keyAfter } from '@hypersync/kv-model';
import { clamp, keyValueOf, NO_BYTES } from '../convert.ts';
import { etcdError, hasCode } from '../errors.ts';
import type { Exchange } from '../exchange.ts';
import * as etcd from '../generated/rpc_pb.ts';
import { unary, type Fields, type Service } from '../methods.ts';

/** A client could test guesses of a value against the hash, so it must be allowed to read every key. */
const PERMISSIONS = [...permissionsFor('cluster:read'), ...permissionsFor('keys:read')];

/** How long a member tries to catch up. After that it hashes what it has, so that it also answers without a quorum. */
const CATCH_UP_MS = 2000;
/** How often hashing the current revision starts again, if that revision is compacted while it is being read. */
const RETRIES = 3;
/** Small pages keep the node's other work from waiting. */
const PAGE_KEYS = 1000;

const onCatchUpFailed = bestEffortErrorHandler('Catching up for a hash');

type HashResponse = Fields<typeof etcd.HashKVResponseSchema>;

/** Hashes this node's copy at a revision, or at the current one for 0. */
async function hashAt(exchange: Exchange, wanted: number): Promise<HashResponse> {
  const { backend } = exchange;
  const { store } = backend.node;
  const hash = createHash('sha256');
  const numbers = Buffer.alloc(40);
  let revision = wanted;
  for (let key: Uint8Array | null = NO_BYTES; key !== null; await nextTurn()) {
    if (exchange.isOver) throw etcdError('timeout');
    const page = await store.readLocal({ type: 'range', key, end: NO_BYTES, revision, limit: PAGE_KEYS });
    revision ||= page.revision;
    for (const entry of page.entries) {
      const { createRevision = 0n, modRevision = 0n, version = 0n, lease = 0n } = keyValueOf(entry);
      numbers.writeUInt32BE(entry.key.length, 0);
      numbers.writeUInt32BE(entry.value.length, 4);
      for (const [index, number] of [createRevision, modRevision, version, lease].entries())
        numbers.writeBigInt64BE(number, 8 + 8 * index);
      hash.update(numbers).update(entry.key).update(entry.value);
    }
    const last = page.entries.at(-1);
    key = page.more && last !== undefined ? keyAfter(last.key) : null;
  }
  return {
    header: backend.header(wanted === 0 ? revision : backend.revision),
    hash: hash.digest().readUInt32BE(),
    // etcd reports -1 until the first compaction.
    compactRevision: BigInt(store.status?.compactRevision || -1),
    hashRevision: BigInt(revision),
  };
}

async function hashWithRetries(exchange: Exchange, revision: number): Promise<HashResponse> {
  for (let retries = revision === 0 ? RETRIES : 0; ; retries--) {
    try {
      return await hashAt(exchange, revision);
    } catch (thrown) {
      if (retries === 0 || !hasCode(thrown, codes.revisionCompacted)) throw thrown;
    }
  }
}

/** Returns the handlers of `HashKV` and `Hash`. */
export function hashService(): Service {
  // Each hash reads the whole store, so only one runs at a time.
  let previous: Promise<unknown> = Promise.resolve();
  const serve = async (exchange: Exchange, revision: number): Promise<HashResponse> => {
    const { backend, guard } = exchange;
    guard.require(PERMISSIONS);
    backend.requireStore();
    if (backend.node.isReady) await backend.node.readBarrier({ timeoutMs: CATCH_UP_MS }).catch(onCatchUpFailed);
    const response = previous.then(() => hashWithRetries(exchange, revision));
    previous = Promise.allSettled([response]);
    return response;
  };
  return {
    '/etcdserverpb.Maintenance/HashKV': unary(
      etcd.HashKVRequestSchema,
      etcd.HashKVResponseSchema,
      (request, exchange) => serve(exchange, clamp(request.revision)),
    ),
    '/etcdserverpb.Maintenance/Hash': unary(etcd.EmptyRequestSchema, etcd.HashResponseSchema, (_, exchange) =>
      serve(exchange, 0),
    ),
  };
}
