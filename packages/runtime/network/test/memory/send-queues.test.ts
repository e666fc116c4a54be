import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { MemoryPool } from '../../src/memory/pool.ts';
import { SendQueues } from '../../src/memory/send-queues.ts';

const LIMIT = 1000;

/** Sends more than the kernel takes to a client that does not read, and waits until that is counted. */
async function fillQueue() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1').on('error', () => {});
  const [socket] = (await once(server, 'connection')) as [Socket];
  onTestFinished(() => {
    for (const end of [socket, client]) end.destroy();
    server.close();
  });
  const pool = new MemoryPool({ limit: LIMIT, clientLimit: LIMIT, slack: 0, stallMs: 10 });
  const queues = new SendQueues(pool);
  queues.add(socket, 'a');
  socket.write(Buffer.alloc(16e6));
  queues.noteOutput(16e6);
  await expect.poll(() => pool.used).toBeGreaterThan(LIMIT);
  return { pool, client, socket };
}

const itOnLinux = it.runIf(process.platform === 'linux');

itOnLinux("counts the kernel's queue until the client has read it", async () => {
  const { pool, client } = await fillQueue();
  client.resume();
  await expect.poll(() => pool.used).toBe(0);
});

itOnLinux('resets a connection whose queue another client waits for', async () => {
  const { pool, socket } = await fillQueue();
  await pool.reserve(pool.open('b'), 1);
  expect(socket.destroyed).toBe(true);
});
