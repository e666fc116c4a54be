import { randomInt } from 'node:crypto';
import { createServer } from 'node:net';
import { reserveName } from '@hypersync/base/platform';
import { loopbackHost } from './address.ts';

/** Below the ephemeral port range, so that no outgoing connection takes a port before its owner listens on it. */
const RANGE = { first: 15_000, end: 32_000 } as const;

const given = new Set<number>();

/**
 * Returns a free loopback port, for programs that need their address before they start. Never returns the same port
 * twice, until `signal` aborts.
 */
export async function freePort(signal?: AbortSignal): Promise<number> {
  for (;;) {
    const port = randomInt(RANGE.first, RANGE.end);
    if (given.has(port)) continue;
    given.add(port);
    signal?.addEventListener('abort', () => given.delete(port));
    // The reservation keeps other processes from choosing the port while its owner starts or restarts.
    if ((await reserveName(`hypersync-port-${port}`, signal)) && (await isFree(port))) return port;
  }
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  const listening = new Promise<boolean>((resolve, reject) => {
    // Any error other than a used or reserved port would occur for every port.
    const failed = (error: NodeJS.ErrnoException): void =>
      ['EADDRINUSE', 'EACCES'].includes(error.code ?? '') ? resolve(false) : reject(error);
    server.once('error', failed).listen(port, loopbackHost(), () => resolve(true));
  });
  if (!(await listening)) return false;
  await new Promise((resolve) => server.close(resolve));
  return true;
}
