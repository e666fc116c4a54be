/** @file The Lease service. */
import { randomBytes } from 'node:crypto';
import { codes } from '@hypersync/base';
import { etcdLeaseId, FIRST_NARROWED_ID, narrowLeaseId } from '@hypersync/kv-model';
import { etcdError, hasCode } from './errors.ts';
import type { Exchange } from './exchange.ts';
import * as etcd from './generated/rpc_pb.ts';
import { KeepAliveStream } from './answers/keep-alive-stream.ts';
import { unary, type Fields, type Service } from './methods.ts';

/** The shortest TTL. etcd, with its default election timeout, raises a shorter TTL to this value. */
const MIN_TTL_SECONDS = 2;

type LeaseResponse = Fields<typeof etcd.LeaseResponseSchema>;

/** Grants a lease. If the request has no ID, it chooses a random ID that fits into a JavaScript number. */
export async function grant(
  { id, ttl }: Pick<etcd.LeaseGrantRequest, 'id' | 'ttl'>,
  exchange: Exchange,
): Promise<LeaseResponse & { readonly id: bigint }> {
  if (ttl > exchange.backend.node.store.limits.leaseSeconds) throw etcdError('ttlTooLarge');
  const granted = id === 0n ? (randomBytes(8).readBigUInt64BE() >> 12n) + 1n : id;
  const lease = narrowLeaseId(granted);
  const isWide = lease >= FIRST_NARROWED_ID;
  const ids = { lease, ...(isWide && { wideLease: String(granted) }) };
  const ttlSeconds = Math.max(Number(ttl), MIN_TTL_SECONDS);
  const { revision } = await exchange.execute({ type: 'grant', ...ids, ttlSeconds });
  return { header: exchange.backend.header(revision), id: granted, ttl: BigInt(ttlSeconds) };
}

async function timeToLive(
  { id, keys }: etcd.LeaseTimeToLiveRequest,
  exchange: Exchange,
): Promise<Fields<typeof etcd.LeaseTimeToLiveResponseSchema>> {
  const request = { type: 'lease', lease: exchange.backend.leaseOf(id), keys } as const;
  let lease = await exchange.execute(request).catch(nullIfMissing);
  const attached = [...(lease?.keys ?? [])];
  while (lease?.more === true && !exchange.isOver) {
    lease = await exchange.execute({ ...request, after: attached.at(-1) }, exchange.backend.local).catch(nullIfMissing);
    attached.push(...(lease?.keys ?? []));
  }
  const header = exchange.backend.header(lease?.revision);
  if (lease === null) return { header, id, ttl: -1n };
  // The store rounds the remaining time up, and etcd rounds it down.
  const ttl = BigInt(Math.max(0, lease.remainingSeconds - 1));
  return { header, id, ttl, grantedTtl: BigInt(lease.ttlSeconds), keys: attached };
}

function nullIfMissing(thrown: unknown): null {
  if (hasCode(thrown, codes.leaseNotFound)) return null;
  throw thrown;
}

/** The handlers of the Lease service. */
export const LEASE: Service = {
  '/etcdserverpb.Lease/LeaseGrant': unary(etcd.LeaseGrantRequestSchema, etcd.LeaseResponseSchema, grant),

  '/etcdserverpb.Lease/LeaseRevoke': unary(etcd.LeaseIdSchema, etcd.HeaderResponseSchema, async ({ id }, exchange) => {
    const { revision } = await exchange.execute({ type: 'revoke', lease: exchange.backend.leaseOf(id) });
    return { header: exchange.backend.header(revision) };
  }),

  '/etcdserverpb.Lease/LeaseKeepAlive': (exchange) => {
    exchange.onEnd(exchange.reserve(0));
    new KeepAliveStream(exchange).serve().then(
      () => exchange.end(),
      (thrown: unknown) => exchange.fail(thrown),
    );
  },

  '/etcdserverpb.Lease/LeaseTimeToLive': unary(
    etcd.LeaseTimeToLiveRequestSchema,
    etcd.LeaseTimeToLiveResponseSchema,
    timeToLive,
  ),

  '/etcdserverpb.Lease/LeaseLeases': unary(
    etcd.EmptyRequestSchema,
    etcd.LeaseLeasesResponseSchema,
    async (_, exchange) => {
      const { leases, revision } = await exchange.execute({ type: 'leases' });
      return { header: exchange.backend.header(revision), leases: leases.map((lease) => ({ id: etcdLeaseId(lease) })) };
    },
  ),
};
