import { once } from 'node:events';
import { createServer, request as send, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

/** A request that the proxy has received completely. */
export interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** Sends the request to the store, and resolves to a function that relays the store's response. */
  forward(): Promise<() => void>;
}

export interface StoreProxy extends AsyncDisposable {
  readonly endpoint: string;
}

/** Starts a loopback proxy in front of a test's store. `handle` decides what happens to each request. */
export async function startProxy(target: string, handle: (exchange: Exchange) => Promise<void>): Promise<StoreProxy> {
  const { hostname, port, pathname } = new URL(target);
  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const body = await buffer(request);
    const forward = async (): Promise<() => void> => {
      // The Host header is signed, so it is passed on unchanged.
      const { method, url: path, headers } = request;
      const sent = send({ hostname, port, method, path, headers, agent: false }).end(body);
      const [answer] = (await once(sent, 'response')) as [IncomingMessage];
      const content = await buffer(answer);
      return () => void response.writeHead(answer.statusCode ?? 502, answer.headers).end(content);
    };
    await handle({ request, response, forward });
  };
  const server = createServer((request, response) => void serve(request, response).catch(() => response.destroy()));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}${pathname.replace(/\/$/, '')}`,
    async [Symbol.asyncDispose]() {
      server.close().closeAllConnections();
      await once(server, 'close');
    },
  };
}

export async function relay(exchange: Exchange): Promise<void> {
  (await exchange.forward())();
}

export function isHeadSwap({ request }: Exchange): boolean {
  return request.method === 'PUT' && request.url?.endsWith('/head.json') === true;
}

/** Answers with an error in the form that both S3 and Azure use. */
export function refuse({ response }: Exchange, status: number, code: string, reason = ''): void {
  response.writeHead(status, { 'content-type': 'application/xml', 'x-ms-error-code': code });
  response.end(`<Error><Code>${code}</Code><Message>${reason}</Message></Error>`);
}
