/**
 * @file The Lock and Election services. They use the keys of etcd's `concurrency` package, so they work together with
 * clients that implement it themselves: each contender puts `<name>/<lease in hex>`, and the oldest key wins.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { codes } from '@hypersync/base';
import {
  prefixRange,
  type Comparison,
  type KeyChange,
  type KeyEntry,
  type KeyRange,
  type KeyRequest,
} from '@hypersync/kv-model';
import { permissionsFor } from '@hypersync/access';
import { clamp, keyValueOf, NO_BYTES, rangeOf } from './convert.ts';
import { EtcdError, etcdError, hasCode, statusOf } from './errors.ts';
import type { Exchange } from './exchange.ts';
import * as etcd from './generated/rpc_pb.ts';
import { grant } from './lease.ts';
import { encode, serverStream, unary, type Service } from './methods.ts';
import { readAll } from './pages.ts';

/** The TTL of the lease that etcd grants to a contender without one. */
const DEFAULT_TTL_SECONDS = 60n;
const CLAIM_POLL_MS = 100;

const contendersOf = (name: Uint8Array): KeyRange => prefixRange(Buffer.concat([name, Buffer.from('/')]));

const createdAt = (key: Uint8Array, operand: number): Comparison => ({
  key,
  target: 'createRevision',
  operator: '=',
  operand,
});

/**
 * Rethrows an error, and gives a missing lease the status `Unknown`. etcd does so because it implements these services
 * with its own client, which drops the status code.
 */
function asUnknownIfNoLease(thrown: unknown): never {
  throw hasCode(thrown, codes.leaseNotFound) ? new EtcdError(status.UNKNOWN, statusOf(thrown).message) : thrown;
}

/** Returns the contenders, oldest first, and the revision at which they were read. */
async function queueOf(exchange: Exchange, range: KeyRange): Promise<{ queue: KeyEntry[]; revision: number }> {
  const { entries, revision } = await readAll(exchange, range);
  return { queue: entries.sort((a, b) => a.createRevision - b.createRevision), revision };
}

/**
 * Yields the changes after a revision. It ends if they have been compacted, and the caller then reads the keys again.
 * @throws If the call is over.
 */
async function* changesAfter(exchange: Exchange, range: KeyRange, revision: number): AsyncGenerator<KeyChange> {
  const watch = exchange.backend.node.store.watch({ ...range, revision: revision + 1 });
  const withdraw = exchange.onEnd(() => void watch.return?.());
  try {
    for await (const { changes } of watch) yield* changes;
  } catch (thrown) {
    if (!hasCode(thrown, codes.revisionCompacted)) throw thrown;
  } finally {
    withdraw();
  }
  if (exchange.isOver) throw etcdError('timeout');
}

/**
 * Returns the key range of a lock's or an election's contenders, and ends the call once the client may no longer watch
 * that range.
 */
function authorizeContenders(exchange: Exchange, name: Uint8Array): KeyRange {
  const range = contendersOf(name);
  const permissions = permissionsFor('keys:watch', range);
  exchange.guard.require(permissions);
  exchange.onEnd(exchange.guard.monitor(permissions, (thrown) => exchange.fail(thrown)));
  return range;
}

/**
 * Joins the contenders, and waits until all older contenders are gone.
 *
 * A call that fails or is cancelled deletes its key, with two exceptions. A call that repeats an earlier call keeps the
 * key, because the earlier call may have won. A call that the listener ends as unavailable keeps its position, because
 * the client continues at another node.
 */
async function contend(exchange: Exchange, name: Uint8Array, id: bigint, value: Uint8Array) {
  const range = authorizeContenders(exchange, name);
  const lease = id === 0n ? (await grant({ id, ttl: DEFAULT_TTL_SECONDS }, exchange)).id : id;
  const key = Buffer.concat([range.key, Buffer.from(lease.toString(16))]);
  const put: KeyRequest = { type: 'put', key, value, lease: exchange.backend.leaseOf(lease) };
  const joined = await exchange
    .execute({
      type: 'txn',
      compare: [createdAt(key, 0)],
      success: [put],
      failure: [
        { type: 'range', key, keysOnly: true },
        {
          type: 'txn',
          compare: [{ key, target: 'value', operator: '!=', operand: value }],
          success: [put],
          failure: [],
        },
      ],
    })
    .catch(asUnknownIfNoLease);
  const [existing, update] = joined.results;
  // etcd changes the value of an existing key in a second transaction, and reports the revision of the first.
  const joinedAt = joined.revision - (update?.type === 'txn' && update.succeeded ? 1 : 0);
  const rev = existing?.type === 'range' ? existing.entries[0]!.createRevision : joined.revision;
  let mayBeHeld = existing?.type === 'range';
  try {
    for (;;) {
      const { predecessor, revision } = await predecessorOf(exchange, range, key, rev);
      mayBeHeld &&= predecessor === undefined;
      if (exchange.isOver) throw etcdError('timeout');
      if (predecessor === undefined) {
        if (await waitForFormerHolder(exchange, key)) continue;
        return { contender: { name, key, lease, rev: BigInt(rev) }, joinedAt, wonAt: revision };
      }
      // Waiting for one predecessor at a time lets a release wake only the next contender.
      for await (const { type } of changesAfter(exchange, { key: predecessor.key }, revision))
        if (type === 'delete') break;
    }
  } catch (thrown) {
    if (!mayBeHeld && exchange.outcome !== status.UNAVAILABLE) {
      // Any failure is harmless: the key is deleted when its lease ends, and the client needs the first error.
      await ifCreatedAt(exchange, key, rev, { type: 'delete', key }).catch(() => {});
    }
    throw thrown;
  }
}

/**
 * Waits while a former holder that uses HyperSync's client library has lost its key but may still be acting. Returns
 * whether it had to wait.
 */
async function waitForFormerHolder(exchange: Exchange, key: Uint8Array): Promise<boolean> {
  const { store } = exchange.backend.node;
  if (!store.isBlockedByClaim(key)) return false;
  while (!exchange.isOver && store.isBlockedByClaim(key)) await sleep(CLAIM_POLL_MS);
  return true;
}

/** Returns the contender before the given key, if any, and the revision at which the queue was read. */
async function predecessorOf(exchange: Exchange, range: KeyRange, key: Buffer, created: number) {
  const { queue, revision } = await queueOf(exchange, range);
  const position = queue.findIndex((entry) => entry.createRevision === created && key.equals(entry.key));
  if (position < 0) throw etcdError('sessionExpired');
  return { predecessor: queue[position - 1], revision };
}

async function ifCreatedAt(exchange: Exchange, key: Uint8Array, revision: number, request: KeyRequest) {
  if (key.length === 0) throw etcdError('emptyKey');
  return exchange.execute({ type: 'txn', compare: [createdAt(key, revision)], success: [request], failure: [] });
}

/** Sends the leader's key whenever the leader or its value changes. */
async function observe({ name }: etcd.LeaderRequest, exchange: Exchange): Promise<void> {
  const range = authorizeContenders(exchange, name);
  const send = async (leader: KeyEntry, revision: number): Promise<void> => {
    exchange.send(
      encode(etcd.LeaderResponseSchema, { header: exchange.backend.header(revision), kv: keyValueOf(leader) }),
    );
    await exchange.drained();
  };
  while (!exchange.isOver) {
    const { queue, revision } = await queueOf(exchange, range);
    let [leader] = queue;
    if (leader !== undefined) await send(leader, revision);
    for await (const { type, entry } of changesAfter(exchange, range, revision)) {
      leader ??= entry;
      if (Buffer.compare(entry.key, leader.key) !== 0) continue;
      if (type === 'delete') break;
      await send(entry, entry.modRevision);
    }
  }
}

/** The handlers of the Lock service. */
export const LOCK: Service = {
  '/v3lockpb.Lock/Lock': unary(etcd.LockRequestSchema, etcd.LockResponseSchema, async ({ name, lease }, exchange) => {
    const { contender, wonAt } = await contend(exchange, name, lease, NO_BYTES);
    return { header: exchange.backend.header(wonAt), key: contender.key };
  }),

  '/v3lockpb.Lock/Unlock': unary(etcd.UnlockRequestSchema, etcd.HeaderResponseSchema, async ({ key }, exchange) => {
    const { revision } = await exchange.execute({ type: 'delete', ...rangeOf({ key, rangeEnd: NO_BYTES }) });
    return { header: exchange.backend.header(revision) };
  }),
};

/** The handlers of the Election service. */
export const ELECTION: Service = {
  '/v3electionpb.Election/Campaign': unary(
    etcd.CampaignRequestSchema,
    etcd.CampaignResponseSchema,
    async ({ name, lease, value }, exchange) => {
      const { contender, joinedAt } = await contend(exchange, name, lease, value);
      return { header: exchange.backend.header(joinedAt), leader: contender };
    },
  ),

  '/v3electionpb.Election/Proclaim': unary(
    etcd.ProclaimRequestSchema,
    etcd.HeaderResponseSchema,
    async ({ leader, value }, exchange) => {
      if (leader === undefined) throw etcdError('leaderKeyMissing');
      const { key, rev, lease } = leader;
      const put: KeyRequest = {
        type: 'put',
        key,
        value,
        lease: lease === 0n ? 'keep' : exchange.backend.leaseOf(lease),
      };
      const { succeeded, revision } = await ifCreatedAt(exchange, key, clamp(rev), put).catch(asUnknownIfNoLease);
      if (!succeeded) throw etcdError('notElected');
      return { header: exchange.backend.header(revision) };
    },
  ),

  '/v3electionpb.Election/Leader': unary(
    etcd.LeaderRequestSchema,
    etcd.LeaderResponseSchema,
    async ({ name }, exchange) => {
      const { queue, revision } = await queueOf(exchange, contendersOf(name));
      if (queue[0] === undefined) throw etcdError('nobodyElected');
      return { header: exchange.backend.header(revision), kv: keyValueOf(queue[0]) };
    },
  ),

  '/v3electionpb.Election/Observe': serverStream(etcd.LeaderRequestSchema, observe),

  '/v3electionpb.Election/Resign': unary(
    etcd.ResignRequestSchema,
    etcd.HeaderResponseSchema,
    async ({ leader }, exchange) => {
      if (leader === undefined) throw etcdError('leaderKeyMissing');
      const { key, rev } = leader;
      const { revision } = await ifCreatedAt(exchange, key, clamp(rev), { type: 'delete', key });
      return { header: exchange.backend.header(revision) };
    },
  ),
};
