import dns from 'node:dns';
import { once } from 'node:events';
import net, { type AddressInfo, type Socket } from 'node:net';
import { onTestFinished, vi } from 'vitest';

/** Resolves every host name to 127.0.0.1 until the current test ends. */
export function resolveToLoopback(): void {
  const lookup = (_: string, { all }: { all?: boolean }, done: (...result: unknown[]) => void): void =>
    process.nextTick(() =>
      all === true ? done(null, [{ address: '127.0.0.1', family: 4 }]) : done(null, '127.0.0.1', 4),
    );
  const spy = vi.spyOn(dns, 'lookup').mockImplementation(lookup as never);
  onTestFinished(() => spy.mockRestore());
}

/** Accepts TCP connections until the current test ends. It answers the first data with `reply`, and then nothing. */
export async function serveSilence(
  reply = '',
): Promise<{ readonly port: number; readonly sockets: readonly Socket[] }> {
  const sockets: Socket[] = [];
  const server = net.createServer((socket) => {
    sockets.push(socket);
    socket.on('error', () => undefined).once('data', () => socket.write(reply));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return { port: (server.address() as AddressInfo).port, sockets };
}
