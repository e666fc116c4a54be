import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Remote } from '../src/remote.ts';
import { program } from './program.ts';

describe('a node that takes connections and falls silent, as one that was frozen', () => {
  let server: Server;
  let api = '';
  /** What it still says before. */
  let said = '';
  beforeEach(async () => {
    said = '';
    server = createServer((_request, response) => void (said !== '' && response.write(said)));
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

  it.each(['', '{"node":'])('is given up, also in the middle of an answer: %j', async (words) => {
    said = words;
    await expect(remote().request('GET', '/v1/cluster')).rejects.toMatchObject(silent);
  });

  it('is given up in the middle of a stream', async () => {
    said = 'one\ntw';
    const lines = remote().lines('/v1/snapshot');
    expect(await lines.next()).toEqual({ done: false, value: 'one' });
    await expect(lines.next()).rejects.toMatchObject(silent);
  });

  it('is found without http:// before its address, where that leads nowhere else', async () => {
    const { code, err } = await program(null, 'status', '--wait', '1', '--api', api.replace('http://', ''));
    expect([code, err]).toEqual([69, expect.stringContaining(`HS-2213: The node at ${api} has not responded`)]);
  });

  it('status --wait ends with its time, and says what to do', async () => {
    const begun = performance.now();
    const { code, err } = await program(null, 'status', '--wait', '1', '--api', api);
    expect([code, err]).toEqual([69, expect.stringMatching(/HS-2213: .* has not responded [^]*What to do: /)]);
    expect(performance.now() - begun).toBeLessThan(5000);
  });
});

it.each(['node-1:8001', '0.0.0.0:0', 'localhost:80010', 'ftp://localhost', 'http://', ''])(
  '--api %j is refused with what to write',
  async (api) => {
    const { code, err } = await program(null, 'members', '--api', api);
    expect([code, err]).toEqual([64, expect.stringContaining('http://host:port')]);
  },
);
