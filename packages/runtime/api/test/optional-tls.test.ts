import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect, type AddressInfo, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { OptionalTls } from '../src/optional-tls.ts';

it.each([
  ['before its first byte', ''],
  ['during its handshake', '\u0016\u0003'],
])('keeps serving after a connection is reset %s', async (_, sent) => {
  const server = createServer((_request, response) => response.end('served'));
  const optionalTls = new OptionalTls(server, {});
  onTestFinished(() => {
    optionalTls.closePending();
    server.close().closeAllConnections();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const client = connect(port, '127.0.0.1');
  const [[accepted]] = await Promise.all([once(server, 'connection'), once(client, 'connect')]);
  // `once` would handle the error that the server must handle.
  const closed = new Promise((resolve) => (accepted as Socket).once('close', resolve));
  if (sent !== '') {
    client.write(sent);
    await expect.poll(() => accepted.bytesRead).toBeGreaterThan(0);
  }
  client.resetAndDestroy();
  await closed;
  expect(await (await fetch(`http://127.0.0.1:${port}`)).text()).toBe('served');
});
