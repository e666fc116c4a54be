import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Remote } from '../src/remote/remote.ts';
import { program } from './program.ts';

describe('a frozen node that accepts connections and stops responding', () => {
  let server: Server;
  let api = '';
  /** What it sends before it freezes. */
  let partialBody = '';
  beforeEach(async () => {
    partialBody = '';
    server = createServer((_request, response) => {
      if (partialBody !== '') response.write(partialBody);
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    api = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  afterEach(async () => {
    server.closeAllConnections();
    await new Promise((resolve) => server.close(resolve));
  });

  const remote = () =>
    new Remote({ api, token: null, credentials: null, interrupted: new AbortController().signal }).withTimeout(50);
  const silent = {
    code: 'HS-2213',
    message: expect.stringMatching(/has not responded for 0.05 s/),
    hint: expect.stringContaining('--api URL'),
  };

  it.each(['', '{"node":'])('times out, even in the middle of a response: %j', async (words) => {
    partialBody = words;
    await expect(remote().call('getCluster')).rejects.toMatchObject(silent);
  });

  it('times out in the middle of a stream', async () => {
    // The timeout must not run while the first line is on its way.
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    partialBody = 'one\ntw';
    const lines = remote().lines('getSnapshot');
    expect(await lines.next()).toEqual({ done: false, value: 'one' });
    await Promise.all([expect(lines.next()).rejects.toMatchObject(silent), vi.advanceTimersByTimeAsync(50)]);
  });

  it('is reached without http:// on a loopback address', async () => {
    const { code, err } = await program(null, 'status', '--wait', '1', '--api', api.replace('http://', ''));
    expect([code, err]).toEqual([69, expect.stringContaining(`HS-2213: The node at ${api} has not responded`)]);
  });

  it('status --wait ends at its timeout and gives a remedy', async () => {
    const begun = performance.now();
    const { code, err } = await program(null, 'status', '--wait', '1', '--api', api);
    expect([code, err]).toEqual([69, expect.stringMatching(/HS-2213: .* has not responded [^]*What to do: /)]);
    expect(performance.now() - begun).toBeLessThan(5000);
  });
});

it.each(['node-1:8001', '0.0.0.0:0', 'localhost:80010', 'ftp://localhost', 'http://', ''])(
  '--api %j is rejected with the expected form',
  async (api) => {
    const { code, err } = await program(null, 'members', '--api', api);
    expect([code, err]).toEqual([64, expect.stringContaining('http://host:port')]);
  },
);
