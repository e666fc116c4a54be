import { once } from 'node:events';
import { request as plainRequest, type IncomingMessage } from 'node:http';
import { connect, type IncomingHttpHeaders } from 'node:http2';
import { request as tlsRequest } from 'node:https';
import { unescape } from 'node:querystring';
import type { SecureContextOptions } from 'node:tls';
import { gzipSync } from 'node:zlib';
import { codes, HyperSyncError } from '@hypersync/base';
import { checkHostOrAddress } from '@hypersync/base/server-identity';
import { encodeJson, encodeProtobuf, type SpanBatch } from './otlp-messages.ts';

export const OTLP_PROTOCOLS = ['http/json', 'http/protobuf', 'grpc'] as const;

/** How to reach an OpenTelemetry collector. */
export interface CollectorOptions {
  /**
   * The collector's URL, such as `http://127.0.0.1:4318/v1/traces`. A user name and password in it are sent as basic
   * authentication.
   */
  readonly endpoint: string;
  /** @default 'http/json' */
  readonly protocol?: (typeof OTLP_PROTOCOLS)[number];
  /** Headers for every export, with lowercase names. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Timeout for one export, in ms. @default 5000 */
  readonly timeoutMs?: number;
  /** @default 'none' */
  readonly compression?: 'gzip' | 'none';
  /** The CA and client certificate for an `https` endpoint. The default is the CAs that Node.js trusts. */
  readonly tls?: Pick<SecureContextOptions, 'ca' | 'cert' | 'key'>;
}

const DEFAULT_TIMEOUT_MS = 5000;
const GRPC_METHOD = '/opentelemetry.proto.collector.trace.v1.TraceService/Export';
const GRPC_OK = 0;

interface Export {
  readonly url: URL;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
  readonly isCompressed: boolean;
  readonly tls: CollectorOptions['tls'];
  readonly signal: AbortSignal;
}

/**
 * Sends one batch. Redirects are not followed, because the headers may hold credentials.
 * @throws HS-2214. Its message repeats only the collector's host and port, because the rest of the URL, the headers and
 * the response may all contain credentials.
 */
export async function exportSpans(options: CollectorOptions, batch: SpanBatch, closed: AbortSignal): Promise<void> {
  const { protocol = 'http/json', timeoutMs = DEFAULT_TIMEOUT_MS, tls } = options;
  const url = URL.parse(options.endpoint);
  const encoded = protocol === 'http/json' ? encodeJson(batch) : encodeProtobuf(batch);
  const isCompressed = options.compression === 'gzip';
  const body = isCompressed ? gzipSync(encoded) : encoded;
  const signal = AbortSignal.any([AbortSignal.timeout(timeoutMs), closed]);
  let problem: string | null = 'the endpoint is not a URL';
  try {
    if (url !== null) {
      const sent = {
        url,
        headers: { ...basicAuthentication(url), ...options.headers },
        body,
        isCompressed,
        tls,
        signal,
      };
      const type = protocol === 'http/json' ? 'application/json' : 'application/x-protobuf';
      problem = await (protocol === 'grpc' ? sendOverGrpc(sent) : sendOverHttp(sent, type));
    }
  } catch (thrown) {
    problem = signal.aborted ? 'it did not respond in time' : `the request failed with ${codeOf(thrown)}`;
  }
  if (problem === null) return;
  const message = `Cannot export traces to ${url?.host ?? 'the collector'}: ${problem}. The spans of ${batch.spans.length} requests were dropped.`;
  throw new HyperSyncError(codes.traceExportFailed, message);
}

function codeOf(thrown: unknown): string {
  const { code, cause, name } = thrown as NodeJS.ErrnoException;
  return (cause as NodeJS.ErrnoException | undefined)?.code ?? code ?? name;
}

function basicAuthentication({ username, password }: URL): Readonly<Record<string, string>> {
  if (username === '' && password === '') return {};
  return { authorization: `Basic ${Buffer.from(`${unescape(username)}:${unescape(password)}`).toString('base64')}` };
}

/** Returns why the collector refused the batch, or null if it accepted it. */
async function sendOverHttp(
  { url, body, isCompressed, tls, signal, ...rest }: Export,
  type: string,
): Promise<string | null> {
  const headers = { ...rest.headers, 'content-type': type, ...(isCompressed ? { 'content-encoding': 'gzip' } : {}) };
  const send = url.protocol === 'https:' ? tlsRequest : plainRequest;
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const target = `${url.origin}${url.pathname}${url.search}`;
    send(target, { method: 'POST', headers, signal, checkServerIdentity: checkHostOrAddress, ...tls }, resolve)
      .on('error', reject)
      .end(body);
  });
  const { statusCode = 0 } = response.resume();
  return statusCode >= 200 && statusCode < 300 ? null : `the collector responded with status ${statusCode}`;
}

/** Returns why the collector refused the batch, or null if it accepted it. */
async function sendOverGrpc({ url, headers, body, isCompressed, tls, signal }: Export): Promise<string | null> {
  // A gRPC message begins with a compression flag of one byte and a length of four bytes.
  const prefix = Buffer.from([isCompressed ? 1 : 0, 0, 0, 0, 0]);
  prefix.writeUInt32BE(body.length, 1);
  // A failed session also fails its stream, which reports the error.
  const session = connect(url.origin, { checkServerIdentity: checkHostOrAddress, ...tls }).on('error', () => {});
  try {
    const stream = session.request({
      ...headers,
      ':method': 'POST',
      ':path': GRPC_METHOD,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...(isCompressed ? { 'grpc-encoding': 'gzip' } : {}),
    });
    let status = Number.NaN;
    const note = (fields: IncomingHttpHeaders): void => void (status = Number(fields['grpc-status']));
    stream
      .on('response', note)
      .on('trailers', note)
      .on('error', () => {})
      .resume();
    await once(stream.end(Buffer.concat([prefix, body])), 'close', { signal });
    if (Number.isNaN(status)) return 'the response has no gRPC status';
    return status === GRPC_OK ? null : `the collector responded with gRPC status ${status}`;
  } finally {
    session.destroy();
  }
}
