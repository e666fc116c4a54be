import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import { codingsOf } from './content-encoding.ts';
import { broken } from './failures.ts';
import { redirectOf, type Redirect } from './redirects.ts';
import { interceptedBy, refusalOf } from './refusals.ts';
import { memorySink, type Sink } from './sink.ts';
import type { TransferWatch } from './transfer-watch.ts';

/** A request whose response is being read. */
export interface Reading {
  readonly url: URL;
  /** Whether a redirect has led away from the registry's origin. */
  readonly foreign: boolean;
  readonly sink: Sink;
  readonly watch: TransferWatch;
}

const ERROR_BODY_BYTES = 64 * 1024;
/** The size above which a response cannot be a login page, so that its headers are checked without waiting for data. */
const PAGE_BYTES = 4 * 1024 * 1024;

/** Reads a response. Resolves to its redirect, or to null once the sink has the whole body. */
export async function readResponse(response: IncomingMessage, reading: Reading): Promise<Redirect | null> {
  const { statusCode: status = 0, headers } = response;
  const { url, foreign, sink } = reading;
  const redirect = redirectOf(response);
  if (redirect !== null) {
    // Keep the connection only if the whole body has arrived. Nothing would limit the time to drain it.
    if (response.complete || headers['content-length'] === '0') response.resume();
    else response.destroy();
    return redirect;
  }
  if (status < 200 || status > 299) {
    throw refusalOf({ status, headers, body: await readErrorBody(response, reading), url, foreign });
  }
  // Look at the first bytes before the sink checks the length, so that a page is not mistaken for a wrong file.
  let begun = false;
  const begin = (): void => {
    if (!begun) sink.begin({ statusCode: status, headers });
    begun = true;
  };
  if (status === 206 || Number(headers['content-length']) > PAGE_BYTES) begin();
  await streamBody(response, reading, (chunk) => {
    if (!begun && isWebPage(headers, chunk)) throw interceptedBy({ status, body: chunk, url });
    begin();
    sink.write(chunk);
  });
  begin();
  return null;
}

/** Recognizes a web page. A registry sends only JSON and gzip files, but a mirror may give them any content type. */
function isWebPage(headers: IncomingHttpHeaders, first: Uint8Array): boolean {
  const start = new TextDecoder().decode(first.subarray(0, 512)).trimStart();
  if (/^<[!?]?[a-z-]{2}/i.test(start)) return true;
  if (!/html/i.test(headers['content-type'] ?? '')) return false;
  return codingsOf(headers).length > 0 || !(start.startsWith('{') || isGzip(first));
}

/** Whether data starts with the magic number of gzip. */
export const isGzip = (bytes: Uint8Array): boolean => bytes[0] === 0x1f && bytes[1] === 0x8b;

/** Reads the body of an error response. Returns null if it is oversized or broken, because the status is enough. */
async function readErrorBody(response: IncomingMessage, reading: Reading): Promise<Uint8Array | null> {
  const body = memorySink(ERROR_BODY_BYTES, reading.url);
  try {
    body.begin(response);
    await streamBody(response, reading, (chunk) => body.write(chunk));
    return body.bytes();
  } catch {
    // The body only adds detail. The caller reports the status, which a failure here must not replace.
    return null;
  }
}

/** Streams a response body. It uses events because async iteration is measurably slower. */
function streamBody(response: IncomingMessage, { url, watch }: Reading, write: Sink['write']): Promise<void> {
  const announced = response.headers['content-length'];
  let received = 0;
  return new Promise((resolve, reject) => {
    const endedEarly = (): void =>
      reject(broken(url, `it ended after ${received} bytes${announced === undefined ? '' : ` of ${announced}`}`));
    response.on('data', (chunk: Uint8Array) => {
      received += chunk.length;
      watch.received(chunk.length);
      try {
        write(chunk);
      } catch (thrown) {
        reject(thrown);
        response.destroy();
      }
    });
    response.on('end', () => {
      const whole = response.complete && (announced === undefined || Number(announced) === received);
      if (whole) resolve();
      else endedEarly();
    });
    // Node.js reports a truncated body as ECONNRESET ("aborted"). A timeout has its own error.
    response.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ECONNRESET') endedEarly();
      else reject(error);
    });
    response.on('close', () => {
      if (!response.readableEnded) endedEarly();
    });
  });
}
