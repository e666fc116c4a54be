/**
 * @file Limits HTTP/1.1 pipelining. Node.js processes all pipelined requests concurrently and buffers the responses
 * until each one's turn.
 */
import type { Socket } from 'node:net';
import { codes } from '@hypersync/base';
import type { Refusals } from '@hypersync/network';
import type { FastifyInstance } from 'fastify';

/** Maximum number of unanswered requests per connection. */
const MAX_PIPELINED = 8;

/**
 * Closes a connection that exceeds the limit. One packet can carry hundreds of requests from a client that never reads
 * a response.
 */
export function limitPipelining(app: FastifyInstance, refusals: Refusals): void {
  const open = new WeakMap<Socket, number>();
  app.addHook('onRequest', ({ socket }, reply, next) => {
    if (socket.destroyed) return;
    const before = open.get(socket) ?? 0;
    if (before >= MAX_PIPELINED) {
      refusals.add(
        codes.rateLimited,
        `The connection had more than ${MAX_PIPELINED} pipelined requests.`,
        socket.remoteAddress,
      );
      return void socket.destroy();
    }
    open.set(socket, before + 1);
    reply.raw.once('finish', () => open.set(socket, open.get(socket)! - 1));
    next();
  });
}
