import { Agent, request, type IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import { json, text } from 'node:stream/consumers';
import type { Entry, Page, StoreClient, Watcher } from './store-client.ts';

/** The largest `limit` of a list. */
const LARGEST_PAGE = 10_000;
const DATA = 'data: ';

interface RestEntry {
  readonly key: string;
  readonly value: string;
  readonly modRevision: number;
}

interface RestPage {
  readonly entries: readonly RestEntry[];
  readonly revision: number;
  readonly next: string | null;
}

/** HyperSync's REST API over HTTP/1.1. It opens a connection for each watch and each concurrent request. */
export class RestClient implements StoreClient {
  readonly #url: string;
  /** With a timeout, the agent closes an idle connection before the server does. */
  readonly #agent = new Agent({ keepAlive: true, timeout: 60_000 });

  constructor(url: string) {
    this.#url = url;
  }

  async put(key: string, value: string): Promise<number> {
    const response = await this.#request('PUT', `/v1/values/${key}`, { value });
    return ((await json(response)) as { readonly revision: number }).revision;
  }

  async putAll(pairs: readonly (readonly [string, string])[]): Promise<unknown> {
    const success = pairs.map(([key, value]) => ({ put: { key, value } }));
    return json(await this.#request('POST', '/v1/transactions', { success }));
  }

  async *pages(prefix: string, size = LARGEST_PAGE): AsyncGenerator<Page> {
    const query = new URLSearchParams({ prefix, limit: String(size) });
    for (;;) {
      const response = await this.#request('GET', `/v1/values?${query.toString()}`);
      const { entries, revision, next } = (await json(response)) as RestPage;
      yield { entries: entries.map(toEntry), revision };
      if (next === null) return;
      query.set('cursor', next);
    }
  }

  async watch(prefix: string, { onChange, onError }: Watcher): Promise<void> {
    const lines = createInterface(await this.#request('GET', `/v1/watch?prefix=${prefix}`));
    const confirmed = Promise.withResolvers<void>();
    const fail = (error: unknown): void => {
      confirmed.reject(error);
      onError(error);
    };
    lines.on('error', fail).on('close', () => fail(new Error('A watch has ended.')));
    lines.on('line', (line) => {
      if (line === 'event: progress') confirmed.resolve();
      if (!line.startsWith(DATA)) return;
      const { entry } = JSON.parse(line.slice(DATA.length)) as { readonly entry?: RestEntry };
      if (entry !== undefined) onChange(toEntry(entry));
    });
    return confirmed.promise;
  }

  close(): void {
    this.#agent.destroy();
  }

  async #request(method: string, path: string, body?: object): Promise<IncomingMessage> {
    const headers = body && { 'content-type': 'application/json' };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const sent = request(this.#url + path, { method, headers, agent: this.#agent }, resolve);
      sent.on('error', reject).end(body && JSON.stringify(body));
    });
    if (response.statusCode !== 200) throw new Error(`${method} ${path} failed: ${await text(response)}`);
    return response;
  }
}

const toEntry = ({ key, value, modRevision }: RestEntry): Entry => ({ key, value, revision: modRevision });
