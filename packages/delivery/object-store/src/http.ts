/** @file Connections to object storage and to token services, with the proxy settings and the CAs of the installer. */
import { once } from 'node:events';
import { request as httpRequest, type IncomingMessage } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { LIMITS } from '@hypersync/base';
import { createAgents, type Agents } from '@hypersync/registry-client/agents';
import type { Environment } from './settings.ts';

export type { Agents };

/** The method, headers and body of a request, and the signal that aborts it. */
export interface HttpRequest {
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: Uint8Array | string | undefined;
  readonly signal: AbortSignal;
}

/** Returns agents that use a proxy only for HTTPS. Metadata services speak plain HTTP, so they are reached directly. */
export function agentsFor(environment: Environment): Agents {
  // The callers limit their own concurrency, and a request that waited for a connection would use up its time.
  const limits = { connectMs: LIMITS.downloadConnectMs, maxSockets: Infinity };
  return createAgents({ ...limits, ca: undefined, environment, signal: undefined });
}

/** Sends a request and follows no redirect. The caller must consume the response. */
export async function send(agents: Agents, url: URL, { body, ...options }: HttpRequest): Promise<IncomingMessage> {
  const request = (url.protocol === 'https:' ? httpsRequest : httpRequest)(url, { ...options, agent: agents.for(url) });
  // The response reports a later failure, such as a reset while a refused body is still being sent.
  request.on('error', () => {});
  // A request that is still waiting for its proxy tunnel ignores its abort signal, so `once` gets the signal too.
  const [response] = (await once(request.end(body), 'response', { signal: options.signal })) as [IncomingMessage];
  return response;
}
