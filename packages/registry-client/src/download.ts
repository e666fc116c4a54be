import { codes, HyperSyncError, sha512Hex } from '@hypersync/base';
import type { IncomingMessage } from 'node:http';
import { displayUrl } from './failures.ts';
import { noPartial, partialFile } from './partial-file.ts';
import { withRetries, type RetryPolicy } from './retry.ts';
import { broken, type Sink, type Transport } from './transport.ts';

/** The expected size and digest of a download. */
export interface Wanted {
  readonly name: string;
  readonly size: number;
  readonly sha512: string;
}

/**
 * Downloads a file and verifies its size and digest. An interrupted transfer resumes, also in a later process if
 * `partials` is set. If a resumed download has the wrong digest, it is restarted once from the beginning.
 * @throws HS-1408 if the content does not match.
 */
export async function downloadExactly(
  wanted: Wanted,
  at: { url: URL; transport: Transport; retry: RetryPolicy; partials: string | null },
  onBytes: (received: number) => void,
): Promise<Uint8Array> {
  const partial = at.partials === null ? noPartial : partialFile(at.partials, wanted.sha512);
  const buffer = new Uint8Array(wanted.size);
  const body = exactBody(wanted.size, at.url, buffer, await partial.read(buffer), onBytes);
  try {
    for (let again = false; ; again = true) {
      await withRetries(at.retry, () => attempt(at, body));
      if (sha512Hex(buffer) === wanted.sha512) break;
      // Restart only once, or a server that corrupts every resumed transfer could stall us forever (attack C08).
      if (again || !body.spliced()) throw digestMismatch(at.url, 'its SHA-512 differs');
      body.restart();
    }
  } catch (error) {
    // Keep the received bytes for resuming, unless they are known to be wrong.
    if (error instanceof HyperSyncError && error.code === codes.downloadDigestMismatch) await partial.remove();
    else await partial.write(buffer.subarray(0, body.received()));
    throw error;
  }
  await partial.remove();
  return buffer;
}

async function attempt({ url, transport }: { url: URL; transport: Transport }, body: ExactBody): Promise<void> {
  const get = (): Promise<void> =>
    transport.get(url, { accept: 'application/octet-stream', ...body.nextRange(), sink: body });
  try {
    await get();
  } catch (error) {
    // 416 means that our partial data cannot be a prefix of the server's file.
    if (body.received() === 0 || !(error instanceof HyperSyncError) || error.details['status'] !== 416) throw error;
    body.restart();
    await get();
  }
}

interface ExactBody extends Sink {
  received(): number;
  /** Whether the buffer contains data from more than one response. */
  spliced(): boolean;
  nextRange(): { rangeFrom?: number };
  restart(): void;
}

/**
 * Creates a sink that fills `buffer` from offset `start`. It rejects a wrong Content-Length before reading the body.
 */
function exactBody(
  size: number,
  url: URL,
  buffer: Uint8Array,
  start: number,
  onBytes: (received: number) => void,
): ExactBody {
  let received = start;
  let spliced = start > 0;
  const restart = (): void => {
    received = 0;
    spliced = false;
  };
  return {
    received: () => received,
    spliced: () => spliced,
    restart,
    nextRange: () => (received > 0 && received < size ? { rangeFrom: received } : {}),
    begin(response) {
      if (response.statusCode !== 206) restart();
      else {
        const wrong = wrongRange(response, url, received, size);
        // Request the whole file next time: a server with broken range support may still serve it.
        if (wrong !== null) restart();
        if (wrong !== null) throw wrong;
        spliced = true;
      }
      const announced = response.headers['content-length'];
      if (announced !== undefined && Number(announced) !== size - received) {
        throw digestMismatch(url, `Content-Length is ${announced.slice(0, 20)} instead of ${size - received}`);
      }
      onBytes(received);
    },
    write(chunk) {
      if (received + chunk.length > size) throw digestMismatch(url, `it is larger than ${size} bytes`);
      buffer.set(chunk, received);
      received += chunk.length;
      onBytes(received);
    },
  };
}

/** Checks Content-Range, because a wrong range would splice unrelated data together (attack C08). */
function wrongRange(response: IncomingMessage, url: URL, from: number, size: number): HyperSyncError | null {
  const range = response.headers['content-range'] ?? 'none';
  const wanted = `bytes ${from}-${size - 1}/${size}`;
  return from > 0 && range === wanted ? null : broken(url, `its range is ${range.slice(0, 60)}, not ${wanted}`);
}

function digestMismatch(url: URL, what: string): HyperSyncError {
  return new HyperSyncError(
    codes.downloadDigestMismatch,
    `${displayUrl(url)} does not match the signed manifest: ${what}.`,
    {
      details: { url: displayUrl(url) },
    },
  );
}
