import { gunzipSync } from 'node:zlib';
import { fastify } from 'fastify';
import { afterAll, expect, it } from 'vitest';
import { addPages } from '../src/pages.ts';

const app = fastify();
addPages(app, { 'index.html': '<p>é</p>', 'main.js': 'start();' });
afterAll(() => app.close());

it('serves the page at the root, under a policy that allows no inline script', async () => {
  const { body, headers } = await app.inject('/');
  expect(body).toBe('<p>é</p>');
  expect(headers['content-type']).toBe('text/html; charset=utf-8');
  expect(headers['content-security-policy']).toContain("script-src 'self';");
});

it('compresses a file for a client that accepts gzip', async () => {
  const { rawPayload, headers } = await app.inject({ url: '/ui/main.js', headers: { 'accept-encoding': 'br, gzip' } });
  expect(headers).toMatchObject({ 'content-encoding': 'gzip', vary: 'accept-encoding' });
  expect(gunzipSync(rawPayload).toString()).toBe('start();');
});

it('answers 304 only to the entity tag of the same file', async () => {
  const headers = { 'if-none-match': (await app.inject('/')).headers.etag };
  expect((await app.inject({ url: '/', headers })).statusCode).toBe(304);
  expect((await app.inject({ url: '/ui/main.js', headers })).statusCode).toBe(200);
});
