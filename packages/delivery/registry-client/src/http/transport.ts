import { COMMON_HEADERS, startExchange, type RequestPolicy } from './exchange.ts';
import { interrupted } from './failures.ts';
import { http, https } from './node-http.ts';
import { checkRedirect } from './redirects.ts';
import type { Sink } from './sink.ts';

interface HttpRequest {
  readonly accept: string;
  readonly rangeFrom?: number;
  readonly sink: Sink;
}

/** Downloads files: tarballs, and everything from a HyperSync registry. */
export interface Transport {
  /**
   * Sends one GET request, following redirects but not retrying. Resolves when the sink has the whole body.
   * @throws HS-14xx on failure.
   */
  send(url: URL, request: HttpRequest): Promise<void>;
  close(): void;
}

export function createTransport(policy: RequestPolicy): Transport {
  const { agents, signal } = policy;
  return {
    async send(first, { accept, rangeFrom, sink }) {
      const range = rangeFrom === undefined ? {} : { range: `bytes=${rangeFrom}-` };
      const headers = { accept, ...COMMON_HEADERS, ...range };
      for (let url = first, followed = 0; ; followed++) {
        if (signal?.aborted === true) throw interrupted(url, signal.reason);
        const request = (url.protocol === 'https:' ? https() : http).request(url, { headers, agent: agents.for(url) });
        const { done } = startExchange(request, url, sink, policy);
        request.end();
        const redirect = await done;
        if (redirect === null) return;
        url = checkRedirect(url, redirect, followed, 'GET');
      }
    },
    close: () => agents.close(),
  };
}
