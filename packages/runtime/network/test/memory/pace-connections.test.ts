import { Server, Socket } from 'node:net';
import { expect, it } from 'vitest';
import { paceConnections } from '../../src/grpc/pace-connections.ts';

it('serves a burst of connections over several turns, in order, except those that have closed', async () => {
  const sockets = Array.from({ length: 10 }, () => new Socket());
  const served: number[] = [];
  const server = new Server().on('secureConnection', (socket: Socket) => served.push(sockets.indexOf(socket)));
  paceConnections(server);
  for (const socket of sockets) server.emit('secureConnection', socket);
  expect(served).toEqual([0, 1, 2, 3]);
  sockets[5]?.destroy(new Error('The client has gone.'));
  await expect.poll(() => served).toEqual([0, 1, 2, 3, 4, 6, 7, 8, 9]);
});
