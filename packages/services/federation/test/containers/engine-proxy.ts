import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, request as httpRequest, type IncomingMessage, type ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { engineAddressFrom } from '../../src/containers/engine-address.ts';

export type Verdict = 'forward' | 'refuse' | 'not-found' | 'lose-answer';

/** Stands between an agent and an engine, so that a test can act at any call. */
export class EngineProxy implements Disposable {
  readonly #folder = mkdtempSync(join(tmpdir(), 'proxy-'));
  readonly #socketPath = join(this.#folder, 'docker.sock');
  readonly address = engineAddressFrom({ DOCKER_HOST: `unix://${this.#socketPath}` });
  /** Decides on a call such as `POST /v1.41/containers/ID/stop?t=0`. */
  intercept: (call: string) => Verdict | Promise<Verdict> = () => 'forward';
  readonly #upstream: string;
  readonly #relays: Promise<unknown>[] = [];
  readonly #server = createServer((request, response) => {
    this.#relays.push(this.#relay(request, response).catch(() => response.destroy()));
  });

  constructor(host: string) {
    this.#upstream = host.replace('unix://', '');
    this.#server.listen(this.#socketPath);
  }

  /** Waits until the engine has answered the calls so far. */
  async idle(): Promise<void> {
    await Promise.all(this.#relays);
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  async #relay(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method, url: path, headers } = request;
    const body = await buffer(request);
    const verdict = await this.intercept(`${method} ${path}`);
    if (verdict === 'refuse') return void response.writeHead(500).end('{"message":"injected failure"}');
    if (verdict === 'not-found') return void response.writeHead(404).end('{"message":"no such object"}');
    const sent = httpRequest({ socketPath: this.#upstream, agent: false, method, path, headers }).end(body);
    const [answer] = (await once(sent, 'response')) as [IncomingMessage];
    const content = await buffer(answer);
    if (verdict === 'lose-answer') response.destroy();
    else response.writeHead(answer.statusCode ?? 500).end(content);
  }
}
