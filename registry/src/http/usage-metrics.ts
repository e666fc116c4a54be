import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { codes, HyperSyncError } from '@hypersync/base';
import { Counter, Registry } from '@prometheus-io/client';

/** The metrics that name customers and packages. They have their own listener, because `/-/metrics` is public. */
export class UsageMetrics {
  readonly #registry = new Registry();
  readonly #downloads = this.#counter('downloads_total', 'Tarballs served or redirected to.', 'customer', 'package');
  readonly #bytes = this.#counter('download_bytes_total', 'The size of those tarballs.', 'customer');
  readonly #limited = this.#counter('rate_limited_total', 'Requests refused by a rate limit.', 'customer');

  /** `customer` is null for a caller without a license. */
  downloaded(customer: string | null, name: string, bytes: number): void {
    this.#downloads.inc({ customer: customer ?? '', package: name });
    this.#bytes.inc({ customer: customer ?? '' }, bytes);
  }

  limited(customer: string): void {
    this.#limited.inc({ customer });
  }

  /**
   * Serves the metrics at `/metrics`, without authentication.
   *
   * @throws HS-1811 if it cannot listen.
   */
  async listen(host: string, port: number): Promise<{ readonly port: number } & AsyncDisposable> {
    const server = createServer((request, response) => {
      if (request.url?.split('?', 1)[0] !== '/metrics') return void response.writeHead(404).end();
      response.setHeader('content-type', this.#registry.contentType);
      void this.#registry.metrics().then((text) => response.end(text));
    });
    await once(server.listen(port, host), 'listening').catch((cause: NodeJS.ErrnoException) => {
      const message = `Cannot listen for usage metrics on ${host} port ${port}: ${cause.code}.`;
      throw new HyperSyncError(codes.registryListenFailed, message, { cause });
    });
    return { port: (server.address() as AddressInfo).port, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
  }

  #counter(name: string, help: string, ...labelNames: string[]): Counter<string> {
    return new Counter({ name: `hypersync_registry_${name}`, help, labelNames, registers: [this.#registry] });
  }
}
