/** @file The KV service. */
import { permissionsFor } from '@hypersync/access';
import { clamp } from './convert.ts';
import { etcdError } from './errors.ts';
import * as etcd from './generated/rpc_pb.ts';
import { decodeWith, encoded, serverStream, unary, type Service } from './methods.ts';
import { readPutRequest } from './put-codec.ts';
import { range } from './range.ts';
import { deleteOf, putOf, txnOf } from './requests.ts';
import { answerCommand } from './write-responses.ts';

/** The handlers of the KV service. */
export const KV: Service = {
  '/etcdserverpb.KV/Range': serverStream(etcd.RangeRequestSchema, range),

  '/etcdserverpb.KV/Put': encoded((frame, exchange) => {
    const request = decodeWith(readPutRequest, frame);
    const put = putOf(request, exchange.backend);
    if (!request.prevKv) return exchange.execute(put).then(({ revision }) => exchange.backend.headerOnly(revision));
    return answerCommand(exchange, put, (responses, result, header) => responses.put(request, result, header));
  }),

  '/etcdserverpb.KV/DeleteRange': serverStream(etcd.DeleteRangeRequestSchema, (request, exchange) =>
    answerCommand(exchange, deleteOf(request), (responses, result, header) =>
      responses.delete(request, result, header),
    ),
  ),

  '/etcdserverpb.KV/Txn': serverStream(etcd.TxnRequestSchema, (request, exchange) => {
    const txn = txnOf(request, exchange.backend);
    return answerCommand(exchange, txn, (responses, result, header) => responses.txn(request, result, header));
  }),

  '/etcdserverpb.KV/Compact': unary(
    etcd.CompactionRequestSchema,
    etcd.HeaderResponseSchema,
    async (request, exchange) => {
      const { backend, guard } = exchange;
      guard.require(permissionsFor('history:compact'));
      backend.requireStore();
      // The store accepts the revision of the last compaction again, whereas etcd refuses it.
      await backend.node.readBarrier();
      const compacted = backend.node.store.status?.compactRevision ?? 0;
      if (request.revision < 0n || (compacted > 0 && request.revision <= compacted)) throw etcdError('compacted');
      if (request.revision === 0n) return { header: backend.header() };
      const { revision } = await exchange.execute({ type: 'compact', revision: clamp(request.revision) });
      return { header: backend.header(revision) };
    },
  ),
};
