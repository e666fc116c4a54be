import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { program } from '../program.ts';

it.each([['list'], ['revoke', 'app']])(
  'clients %s refuses to rely on a record of keys that is full',
  async (...words) => {
    const record = JSON.stringify({ epoch: 1, keys: [], revoked: [], isFull: true });
    const node = createServer((_request, response) =>
      response.setHeader('content-type', 'application/json').end(record),
    );
    onTestFinished(() => node.close().closeAllConnections());
    await once(node.listen(0, '127.0.0.1'), 'listening');
    const api = `http://127.0.0.1:${(node.address() as AddressInfo).port}`;
    const { code, out, err } = await program(null, 'clients', ...words, '--api', api);
    expect(err).toMatch(/record is full[^]*on the issuer's host/);
    expect([code === 0, out]).toEqual([false, '']);
  },
);
