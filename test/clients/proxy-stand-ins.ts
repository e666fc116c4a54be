/** @file Caching npm proxies that ask their remote registry as Nexus and Artifactory do, by their sources. */
import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import type { Clock } from '@hypersync/base';

interface Answer {
  readonly status: number;
  readonly body: Buffer;
  /** Each header line, which `fetch` would join. */
  readonly headers: NodeJS.Dict<string[]>;
}

/** Fetches a URL of the remote registry. */
type Client = (url: string) => Promise<Answer>;

async function send(url: string, method: string, headers: Record<string, string>): Promise<Answer> {
  const request = http.request(url, { method, headers, agent: false }).end();
  const [response] = (await once(request, 'response')) as [http.IncomingMessage];
  const [location] = response.headersDistinct['location'] ?? [];
  const body = await buffer(response);
  // Both products follow a redirect with the same method, and without the credential.
  if (location !== undefined) return send(new URL(location, url).href, method, {});
  return { status: response.statusCode!, body, headers: response.headersDistinct };
}

const basic = (password: string): string => `Basic ${btoa(`proxy:${password}`)}`;

/**
 * Nexus sends a password only after a 401, and only with Digest or Basic (`ConfigurationCustomizer.java`). Apache
 * HttpClient 4 takes the first word of each header as its scheme (`AuthenticationStrategyImpl.getChallenges`).
 */
export function nexus(password: string | null): Client {
  const headers = { 'user-agent': 'Nexus/3.70.1-02 (OSS; Linux; 6.1.0; amd64; 17.0.12)' };
  return async (url) => {
    const first = await send(url, 'GET', headers);
    const schemes = (first.headers['www-authenticate'] ?? []).map((line) => line.split(' ')[0]!.toLowerCase());
    if (first.status !== 401 || password === null || !schemes.includes('basic')) return first;
    return send(url, 'GET', { ...headers, authorization: basic(password) });
  };
}

/** Artifactory asks with HEAD before it downloads a file, unless "Bypass HEAD Requests" is set. */
export function artifactory(password: string): Client {
  const headers = { 'user-agent': 'Artifactory/7.98.8', authorization: basic(password) };
  return async (url) => {
    const head = await send(url, 'HEAD', headers);
    if (head.status !== 200) return { ...head, status: 404 };
    const answer = await send(url, 'GET', headers);
    return head.headers['content-length']?.[0] === String(answer.body.length) ? answer : { ...answer, status: 502 };
  };
}

interface ProxyOptions {
  readonly remote: string;
  readonly client: Client;
  readonly clock: Clock;
  /** How long a packument is served from the cache. Tarballs stay for ever. */
  readonly maxMetadataAgeMs: number;
}

/** Starts a proxy that forwards only packuments and tarballs, and names itself in the URLs of tarballs. */
export async function startProxy({ remote, client, clock, maxMetadataAgeMs }: ProxyOptions) {
  const cache = new Map<string, { readonly body: Buffer | string; readonly until: number }>();
  const answer = async (path: string): Promise<{ readonly status: number; readonly body: Buffer | string }> => {
    if (!path.startsWith('/@')) return { status: 404, body: '{}' };
    const cached = cache.get(path);
    if (cached !== undefined && clock.now() < cached.until) return { status: 200, body: cached.body };
    const { status, body: bytes } = await client(remote + path);
    if (status !== 200) return { status: 404, body: '{}' };
    const isTarball = path.endsWith('.tgz');
    const body = isTarball ? bytes : bytes.toString().replaceAll(remote, address);
    cache.set(path, { body, until: isTarball ? Infinity : clock.now() + maxMetadataAgeMs });
    return { status, body };
  };
  const server = http.createServer((request, response) => {
    void answer(request.url!).then(({ status, body }) => response.writeHead(status).end(body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    address,
    async [Symbol.asyncDispose]() {
      server.closeAllConnections();
      await server[Symbol.asyncDispose]();
    },
  };
}
