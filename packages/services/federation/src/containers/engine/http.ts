import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { connect as connectPlain, isIP, type Socket } from 'node:net';
import { connect as connectTls } from 'node:tls';
import { checkHostOrAddress } from '@hypersync/base/server-identity';
import { codes, HyperSyncError, isHyperSyncError, LIMITS } from '@hypersync/base';
import { describeFailure } from '../../protocol/http.ts';
import type { EngineAddress } from './address.ts';

/** One request to a Docker engine. */
export interface EngineRequest {
  readonly method: 'GET' | 'POST' | 'DELETE';
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: unknown;
  /** Limits the whole exchange, including the connection and the body of the answer. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /** Runs once the connection is open, just before the request is written. If it throws, nothing is sent. */
  readonly beforeSend?: () => void;
}

export interface EngineAnswer {
  readonly status: number;
  readonly text: string;
}

/**
 * Sends a request on a new connection.
 * @param keep Use `end` for a progress stream, of which only the end, with the outcome, is kept.
 * @throws HS-2541 if there is no complete answer in time, or HS-2542 if the answer is too large.
 */
export async function exchange(
  address: EngineAddress,
  request: EngineRequest,
  keep: 'all' | 'end' = 'all',
): Promise<EngineAnswer> {
  const timeout = AbortSignal.timeout(request.timeoutMs);
  const signal = request.signal === undefined ? timeout : AbortSignal.any([timeout, request.signal]);
  const { socket, readyEvent } = connect(address);
  try {
    await once(socket, readyEvent, { signal });
    const response = await send(socket, request, signal);
    return { status: response.statusCode!, text: await readBody(response, keep) };
  } catch (cause) {
    if (isHyperSyncError(cause)) throw cause;
    request.signal?.throwIfAborted();
    const reason = timeout.aborted ? `no answer within ${request.timeoutMs / 1000} s` : describeFailure(cause);
    throw new HyperSyncError(
      codes.engineUnreachable,
      `The Docker engine at ${address.url} is unreachable: ${reason}.`,
      { cause },
    );
  } finally {
    socket.destroy();
  }
}

function connect(address: EngineAddress): { socket: Socket; readyEvent: string } {
  if ('socketPath' in address) return { socket: connectPlain({ path: address.socketPath }), readyEvent: 'connect' };
  const { host, port, secureContext } = address;
  if (secureContext === undefined) return { socket: connectPlain({ host, port }), readyEvent: 'connect' };
  const name = isIP(host) === 0 ? { servername: host } : {};
  const socket = connectTls({ host, port, secureContext, checkServerIdentity: checkHostOrAddress, ...name });
  return { socket, readyEvent: 'secureConnect' };
}

function send(socket: Socket, request: EngineRequest, signal: AbortSignal): Promise<IncomingMessage> {
  const { method, path, query, body } = request;
  return new Promise((resolve, reject) => {
    request.beforeSend?.();
    httpRequest(
      {
        method,
        path: query === undefined ? path : `${path}?${new URLSearchParams(query).toString()}`,
        headers: { ...request.headers, ...(body !== undefined && { 'content-type': 'application/json' }) },
        createConnection: () => socket,
        signal,
      },
      resolve,
    )
      .on('error', reject)
      .end(body === undefined ? undefined : JSON.stringify(body));
  });
}

const KEPT_END_BYTES = 64 * 1024;

async function readBody(response: IncomingMessage, keep: 'all' | 'end'): Promise<string> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    size += chunk.length;
    if (keep === 'end') while (size - chunks[0]!.length >= KEPT_END_BYTES) size -= chunks.shift()!.length;
    if (size > LIMITS.engineAnswerBytes)
      throw new HyperSyncError(
        codes.engineRequestFailed,
        `An answer of the Docker engine exceeds ${LIMITS.engineAnswerBytes} bytes.`,
      );
  }
  return Buffer.concat(chunks).toString();
}
