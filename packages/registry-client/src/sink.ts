import { concatBytes } from '@hypersync/base';
import { codingsOf, decodeBody, wireLimit } from './content-encoding.ts';
import { tooLarge } from './failures.ts';
import type { IncomingMessage } from 'node:http';

/** Receives the body of a successful response as it is on the wire. If a method throws, the connection is closed. */
export interface Sink {
  begin(response: IncomingMessage): void;
  write(chunk: Uint8Array): void;
}

/**
 * Creates a sink that buffers the body. It throws HS-1008 as soon as Content-Length or the data exceeds `maxBytes`.
 * `bytes` returns the body without its content encoding.
 */
export function memorySink(maxBytes: number, url: URL): Sink & { bytes(): Uint8Array } {
  const chunks: Uint8Array[] = [];
  let length = 0;
  let codings: readonly string[] = [];
  return {
    begin({ headers }) {
      codings = codingsOf(headers);
      if (Number(headers['content-length'] ?? 0) > wireLimit(maxBytes, codings)) throw tooLarge(url, maxBytes);
    },
    write(chunk) {
      length += chunk.length;
      if (length > wireLimit(maxBytes, codings)) throw tooLarge(url, maxBytes);
      chunks.push(chunk);
    },
    bytes: () => decodeBody(concatBytes(chunks), codings, maxBytes, url),
  };
}
