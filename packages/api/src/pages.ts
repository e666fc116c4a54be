import { sha256Hex, toUtf8 } from '@hypersync/base';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { gzipSync } from 'node:zlib';
import { DASHBOARD_FILES } from './generated/dashboard-files.ts';

const TYPES: Readonly<Record<string, string>> = {
  html: 'text/html',
  css: 'text/css',
  js: 'text/javascript',
  svg: 'image/svg+xml',
};

/**
 * Content Security Policy: same-origin resources only, with no inline scripts or styles, framing or form submission.
 */
const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');

/**
 * Adds the dashboard's static files. They are public because they contain no data: the dashboard calls the API like any
 * other client, with a token if one is required.
 */
export function addPages(app: FastifyInstance): void {
  app.get('/', (_request, reply) => page(_request, reply, 'index.html'));
  for (const name of Object.keys(DASHBOARD_FILES))
    if (name !== 'index.html') app.get(`/ui/${name}`, (request, reply) => page(request, reply, name));
}

const packed = new Map<string, { readonly etag: string; readonly whole: Uint8Array; readonly gzip: Uint8Array }>();

function page({ headers }: FastifyRequest, reply: FastifyReply, name: string): FastifyReply {
  const whole = toUtf8(DASHBOARD_FILES[name]!);
  const file = packed.get(name) ?? { etag: `"${sha256Hex(whole).slice(0, 32)}"`, whole, gzip: gzipSync(whole) };
  packed.set(name, file);
  void reply.headers({ 'content-security-policy': POLICY, 'cache-control': 'no-cache', etag: file.etag });
  if (headers['if-none-match'] === file.etag) return reply.code(304).send();
  void reply.type(`${TYPES[name.split('.').at(-1)!]}; charset=utf-8`).header('vary', 'accept-encoding');
  if (headers['accept-encoding']?.includes('gzip') !== true) return reply.send(file.whole);
  return reply.header('content-encoding', 'gzip').send(file.gzip);
}
