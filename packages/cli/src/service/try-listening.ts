import { once } from 'node:events';
import { createServer } from 'node:net';
import { codes, HyperSyncError } from '@hypersync/base';
import { formatAddress } from '@hypersync/network';

export interface WantedAddress {
  /** The setting that names it. */
  readonly key: string;
  readonly host: string;
  readonly port: number;
}

const PROBLEMS: Readonly<Record<string, string>> = {
  EADDRNOTAVAIL: 'this host does not have that address',
  EADDRINUSE: 'another process uses that port',
  EACCES: 'this user may not use that port',
  ENOTFOUND: 'the name is not known',
  EAI_AGAIN: 'the name cannot be looked up',
};

/**
 * Listens on an address for a moment, which costs much less than a start that fails.
 * @throws HS-2201 if that is not possible.
 */
export async function tryListening({ key, host, port }: WantedAddress): Promise<void> {
  const server = createServer((socket) => socket.destroy());
  try {
    await once(server.listen({ host, port }), 'listening');
  } catch (cause) {
    const { code = 'unknown error' } = cause as NodeJS.ErrnoException;
    const problem = code in PROBLEMS ? `${PROBLEMS[code]} (${code})` : code;
    throw new HyperSyncError(codes.invalidAddress, `Cannot listen on ${formatAddress({ host, port })}: ${problem}.`, {
      cause,
      hint: `Free the port or bring up the address, or correct ${key} and restart the service. Behind NAT, listen on a local address such as 0.0.0.0:${port}.`,
    });
  }
  await server[Symbol.asyncDispose]();
}
