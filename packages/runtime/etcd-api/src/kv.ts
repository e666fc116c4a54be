/** @file The KV service. */
import { permissionsFor } from '@hypersync/access';
import { clamp } from './convert.ts';
import { etcdError } from './errors.ts';
import * as etcd from './generated/rpc_pb.ts';
import { decodeWith, encode, encoded, unary, type Service } from './methods.ts';
import { readPutRequest } from './put-codec.ts';
import { range } from './range.ts';
import { deleteOf, putOf, txnOf } from './requests.ts';
import { WriteResponses } from './write-responses.ts';

export const KV: Service = {
  '/etcdserverpb.KV/Range': unary(etcd.RangeRequestSchema, etcd.RangeResponseSchema, range),

  '/etcdserverpb.KV/Put': encoded(async (frame, exchange) => {
    const request = decodeWith(readPutRequest, frame);
    const result = await exchange.execute(putOf(request));
    if (!request.prevKv) return exchange.backend.headerOnly(result.revision);
    const response = await new WriteResponses(exchange, result).put(request, result);
    return encode(etcd.PutResponseSchema, { ...response, header: exchange.backend.header(result.revision) });
  }),

  '/etcdserverpb.KV/DeleteRange': unary(
    etcd.DeleteRangeRequestSchema,
    etcd.DeleteRangeResponseSchema,
    async (request, exchange) => {
      const result = await exchange.execute(deleteOf(request));
      const response = await new WriteResponses(exchange, result).delete(request, result);
      return { ...response, header: exchange.backend.header(result.revision) };
    },
  ),

  '/etcdserverpb.KV/Txn': unary(etcd.TxnRequestSchema, etcd.TxnResponseSchema, async (request, exchange) => {
    const result = await exchange.execute(txnOf(request, exchange.backend.node.store.limits));
    const response = await new WriteResponses(exchange, result).txn(request, result);
    return { ...response, header: exchange.backend.header(result.revision) };
  }),

  '/etcdserverpb.KV/Compact': unary(
    etcd.CompactionRequestSchema,
    etcd.HeaderResponseSchema,
    async (request, exchange) => {
      const { backend, guard } = exchange;
      guard.require(permissionsFor('history:compact'));
      backend.requireStore();
      // The store accepts the revision of the last compaction again, whereas etcd refuses it.
      await backend.node.read('');
      const compacted = backend.node.store.status?.compactRevision ?? 0;
      if (request.revision < 0n || (compacted > 0 && request.revision <= compacted)) throw etcdError('compacted');
      if (request.revision === 0n) return { header: backend.header() };
      const { revision } = await exchange.execute({ type: 'compact', revision: clamp(request.revision) });
      return { header: backend.header(revision) };
    },
  ),
};
