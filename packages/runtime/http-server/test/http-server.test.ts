import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createHttpServer } from '../src/index.ts';

it('limits the time to receive a request, unless the caller sets another limit', () => {
  expect(createHttpServer({}).server).toMatchObject({ headersTimeout: 30_000, requestTimeout: 600_000 });
  expect(createHttpServer({ requestTimeout: 10_000 }).server.requestTimeout).toBe(10_000);
});

it.each([
  ['waits for a body that makes progress', 20_000, 3, 200],
  ['gives up a body that only trickles', 10, 1, 408],
])('%s', async (_, bytesPerPeriod, periods, status) => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const app = createHttpServer({ forceCloseConnections: true });
  onTestFinished(() => app.close());
  app.put('/', () => 'ok');
  const url = await app.listen({ host: '127.0.0.1', port: 0 });
  const sent = request(url, { method: 'PUT', headers: { 'content-type': 'text/plain' } });
  const answered = once(sent, 'response');
  sent.flushHeaders();
  const [received] = (await once(app.server, 'request')) as [IncomingMessage];
  for (let period = 0; period < periods; period++) {
    sent.write('x'.repeat(bytesPerPeriod));
    await once(received, 'data');
    vi.advanceTimersByTime(30_000);
  }
  if (!received.socket.destroyed) sent.end();
  expect(await answered).toMatchObject([{ statusCode: status }]);
});

it('refuses headers beyond the limit', async () => {
  const app = createHttpServer({ maxHeaderSize: 1024, forceCloseConnections: true });
  onTestFinished(() => app.close());
  app.get('/', () => 'ok');
  const url = await app.listen({ host: '127.0.0.1', port: 0 });
  expect((await fetch(url)).status).toBe(200);
  expect((await fetch(url, { headers: { padding: 'x'.repeat(2048) } })).status).toBe(431);
});

it('throws for an unusable certificate instead of serving plain HTTP', () => {
  expect(() => createHttpServer({ tls: { cert: 'invalid', key: 'invalid' } })).toThrow('PEM');
});
