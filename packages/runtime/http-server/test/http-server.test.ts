import { expect, it, onTestFinished } from 'vitest';
import { createHttpServer } from '../src/index.ts';

it('limits the time to receive a request, unless the caller sets another limit', () => {
  expect(createHttpServer({}).server.requestTimeout).toBe(30_000);
  expect(createHttpServer({ requestTimeout: 10_000 }).server.requestTimeout).toBe(10_000);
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
