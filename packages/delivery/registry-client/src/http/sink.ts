import { concatBytes } from '@hypersync/base';
import type { IncomingMessage } from 'node:http';
import { codingsOf, decodeBody, wireLimit } from './content-encoding.ts';
import { tooLarge } from './failures.ts';

/** The status and headers of a response. */
export type ResponseHead = Pick<IncomingMessage, 'statusCode' | 'headers'>;

/** Receives the body of a successful response as it is on the wire. If a method throws, the connection is closed. */
export interface Sink {
  begin(head: ResponseHead): void;
  write(chunk: Uint8Array): void;
}

/**
 * Creates a sink that keeps nothing, and throws HS-1008 as soon as Content-Length or the data exceeds `maxBytes`.
 * `decode` removes the response's content encoding from its body, within the same limit.
 */
export function limitingSink(maxBytes: number, url: URL): Sink & { decode(body: Uint8Array): Uint8Array } {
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
    },
    decode: (body) => decodeBody(body, codings, maxBytes, url),
  };
}

/** Creates a sink that buffers a body of at most `maxBytes`. `bytes` returns it without its content encoding. */
export function memorySink(maxBytes: number, url: URL): Sink & { bytes(): Uint8Array } {
  const limit = limitingSink(maxBytes, url);
  const chunks: Uint8Array[] = [];
  return {
    begin: (head) => limit.begin(head),
    write(chunk) {
      limit.write(chunk);
      chunks.push(chunk);
    },
    bytes: () => limit.decode(concatBytes(chunks)),
  };
}
