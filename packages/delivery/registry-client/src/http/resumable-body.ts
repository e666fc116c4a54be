import { codes, concatBytes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { IncomingHttpHeaders } from 'node:http';
import { codingsOf, wireLimit } from './content-encoding.ts';
import { broken, displayUrl, tooLarge } from './failures.ts';
import type { Sink } from './sink.ts';

/**
 * A sink that collects a file from one or more responses. Ranges refer to the encoded bytes, so the sink keeps the
 * bytes encoded.
 */
export interface ResumableBody extends Sink {
  received(): number;
  bytes(): Uint8Array;
  codings(): readonly string[];
  /** Whether it contains data from more than one response. */
  spliced(): boolean;
  restart(): void;
}

/**
 * Creates a body that continues from `prefix`.
 * @param size The signed size of the file, or null if it has none. A different Content-Length is rejected early.
 */
export function resumableBody(
  url: URL,
  size: number | null,
  prefix: Uint8Array,
  onBytes: (received: number) => void,
): ResumableBody {
  let chunks = [prefix];
  let received = prefix.length;
  let spliced = false;
  let codings: readonly string[] = [];
  const restart = (): void => {
    [chunks, received, spliced] = [[], 0, false];
  };
  /** The number of bytes that the responses must add up to, if it is known. */
  const wireSize = (): number | null => (codings.length === 0 ? size : null);

  /** Checks Content-Range and the encoding, because a wrong range would splice unrelated data together (attack C08). */
  const continueWith = (headers: IncomingHttpHeaders): void => {
    const range = headers['content-range'] ?? 'none';
    const total = wireSize() ?? Number(/\/(\d+)$/.exec(range)?.[1]);
    const wanted = `bytes ${received}-${total - 1}/${total}`;
    const sameEncoding = codingsOf(headers).join() === codings.join();
    spliced = true;
    if (received > 0 && range === wanted && sameEncoding) return;
    // Request the whole file next time: a server with broken range support may still serve it.
    restart();
    throw broken(url, sameEncoding ? `its range is ${range.slice(0, 60)}, not ${wanted}` : 'its encoding changed');
  };

  return {
    received: () => received,
    bytes: () => concatBytes(chunks),
    codings: () => codings,
    spliced: () => spliced,
    restart,
    begin({ statusCode, headers }) {
      if (statusCode === 206) continueWith(headers);
      else restart();
      codings = codingsOf(headers);
      const [announced, total] = [headers['content-length'], wireSize()];
      if (announced !== undefined && total !== null && Number(announced) !== total - received)
        throw digestMismatch(url, `Content-Length is ${announced.slice(0, 20)} instead of ${total - received}`);
      onBytes(received);
    },
    write(chunk) {
      if (received + chunk.length > wireLimit(size ?? LIMITS.tarballBytes, codings))
        throw size === null
          ? tooLarge(url, LIMITS.tarballBytes)
          : digestMismatch(url, `it is larger than ${size} bytes`);
      chunks.push(chunk);
      received += chunk.length;
      onBytes(received);
    },
  };
}

/** Creates HS-1408, for a download that differs from the signed manifest. */
export function digestMismatch(url: URL, what: string): HyperSyncError {
  const message = `${displayUrl(url)} does not match the signed manifest: ${what}.`;
  return new HyperSyncError(codes.downloadDigestMismatch, message, { details: { url: displayUrl(url) } });
}
