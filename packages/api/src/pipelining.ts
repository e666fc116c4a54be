/** @file HTTP/1.1 lets a caller ask again before it has its answer; Node then works on all, and holds the answers until it is their turn. */
import type { Socket } from 'node:net';
import { codes } from '@hypersync/base';
import type { Refusals } from '@hypersync/network';
import type { FastifyInstance } from 'fastify';

/** Requests of one connection whose answers have not left. */
const MOST_OPEN = 8;

/** Ends a connection with more: hundreds fit into one packet, of somebody who reads no answer. */
export function limitPipelining(app: FastifyInstance, refusals: Refusals): void {
  const open = new WeakMap<Socket, number>();
  app.addHook('onRequest', ({ socket }, reply, next) => {
    if (socket.destroyed) return;
    const before = open.get(socket) ?? 0;
    if (before >= MOST_OPEN) {
      refusals.add(
        codes.rateLimited,
        `More than ${MOST_OPEN} requests at once on one connection.`,
        socket.remoteAddress,
      );
      return void socket.destroy();
    }
    open.set(socket, before + 1);
    reply.raw.once('finish', () => open.set(socket, open.get(socket)! - 1));
    next();
  });
}
