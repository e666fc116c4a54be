import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { text } from 'node:stream/consumers';
import type { Run } from '../harness/vendor.ts';
import type { Identity } from './identities.ts';

/** A client of one member's REST API. A failed request throws an error with the `code` of its problem document. */
export class Rest {
  readonly #origin: string;
  readonly #agent: Agent;
  readonly #headers: Readonly<Record<string, string>>;

  constructor(address: string, { credentials, token }: Identity) {
    this.#origin = `https://${address}`;
    const { ca, certificate: cert, key } = credentials;
    this.#agent = new Agent({ keepAlive: true, timeout: 120_000, ca, cert, key });
    this.#headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
  }

  async call(method: string, path: string, body?: object): Promise<Run['json']> {
    const headers = { ...this.#headers, ...(body && { 'content-type': 'application/json' }) };
    const sent = request(this.#origin + path, { method, headers, agent: this.#agent });
    sent.end(body && JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    // The stream of the response reports a later loss of the connection.
    sent.on('error', () => {});
    const answer = JSON.parse(await text(response));
    if (response.statusCode! < 300) return answer;
    const error = new Error(`${method} ${this.#origin}${path}: ${answer.code} ${answer.detail}`);
    throw Object.assign(error, { code: answer.code });
  }

  close(): void {
    this.#agent.destroy();
  }
}
