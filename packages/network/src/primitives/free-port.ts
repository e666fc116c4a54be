import { randomInt } from 'node:crypto';
import { createServer } from 'node:net';

/** Below what systems give to outgoing connections, so that none of those takes a port before its owner listens there. */
const RANGE = { first: 15_000, end: 32_000 } as const;

const given = new Set<number>();

/** A port of loopback on which nobody listens, for a program that must know its address before it starts. Each is given once. */
export async function freePort(): Promise<number> {
  for (;;) {
    const port = randomInt(RANGE.first, RANGE.end);
    if (given.has(port)) continue;
    given.add(port);
    if (await isFree(port)) return port;
  }
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  const listening = new Promise<boolean>((resolve, reject) => {
    // anything but a port that is taken or reserved would be so for all of them
    const failed = (error: NodeJS.ErrnoException): void =>
      ['EADDRINUSE', 'EACCES'].includes(error.code ?? '') ? resolve(false) : reject(error);
    server.once('error', failed).listen(port, '127.0.0.1', () => resolve(true));
  });
  if (!(await listening)) return false;
  await new Promise((resolve) => server.close(resolve));
  return true;
}
