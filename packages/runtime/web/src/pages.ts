import { sha256Hex, toUtf8 } from '@hypersync/base';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { gzipSync } from 'node:zlib';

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

interface Packed {
  readonly etag: string;
  readonly whole: Uint8Array;
  readonly gzip: Uint8Array;
}

/**
 * Serves the files that `buildPages` produced: `index.html` at `/`, and the others below `/ui/`. They are public
 * because they contain no data: the page calls the API like any other client, with a token if one is required.
 */
export function addPages(app: FastifyInstance, files: Readonly<Record<string, string>>): void {
  for (const [name, text] of Object.entries(files)) {
    let file: Packed | undefined;
    app.get(name === 'index.html' ? '/' : `/ui/${name}`, (request, reply) =>
      send(request, reply, name, (file ??= pack(text))),
    );
  }
}

function pack(text: string): Packed {
  const whole = toUtf8(text);
  return { etag: `"${sha256Hex(whole).slice(0, 32)}"`, whole, gzip: gzipSync(whole) };
}

function send({ headers }: FastifyRequest, reply: FastifyReply, name: string, file: Packed): FastifyReply {
  void reply.headers({ 'content-security-policy': POLICY, 'cache-control': 'no-cache', etag: file.etag });
  if (headers['if-none-match'] === file.etag) return reply.code(304).send();
  void reply.type(`${TYPES[name.split('.').at(-1)!]}; charset=utf-8`).header('vary', 'accept-encoding');
  if (headers['accept-encoding']?.includes('gzip') !== true) return reply.send(file.whole);
  return reply.header('content-encoding', 'gzip').send(file.gzip);
}
