/** @file Creates, lists and watches one kind of Kubernetes object, with the retries that client-go would make. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { createInterface } from 'node:readline';
import { json, text } from 'node:stream/consumers';
import { eventually, type ControlPlane } from './control-plane.ts';

interface Metadata {
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly continue?: string;
}

interface List {
  readonly metadata: Metadata;
  readonly items: readonly { readonly metadata: Metadata }[];
}

const PAGE_SIZE = 5;
/** Leaves the content of large objects out of a response. */
const METADATA_ONLY = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1';

export class KubernetesClient {
  /** Each event of the watch as `TYPE name`. An error is recorded whole, and ends the watch. */
  readonly events: string[] = [];
  readonly #url: string;
  readonly #token: string;
  readonly #agent: Agent;
  readonly #closed = new AbortController();

  /** @param resource The plural name of a core resource, such as `configmaps`. */
  constructor(plane: ControlPlane, namespace: string, resource: string) {
    this.#url = `${plane.address}/api/v1/namespaces/${namespace}/${resource}`;
    this.#token = plane.token;
    this.#agent = new Agent({ ca: readFileSync(plane.certificate), keepAlive: true });
  }

  /** A conflict means that an earlier attempt took effect, although its outcome was unknown. */
  async create(name: string, content: object = {}): Promise<void> {
    await this.#call('POST', '', [201, 409], { metadata: { name }, ...content });
  }

  /** Returns the name, the UID and the resource version of each object. */
  async identities(): Promise<string[]> {
    const list = async () => json(await this.#send('GET', '', [200], { accept: METADATA_ONLY }));
    const { items } = (await eventually(list)) as { readonly items: List['items'] | null };
    return (items ?? []).map(({ metadata: { name, uid, resourceVersion } }) => `${name} ${uid} ${resourceVersion}`);
  }

  async delete(name: string): Promise<void> {
    await this.#call('DELETE', `/${name}`, [200, 404]);
  }

  /** Returns the names of all objects, read in pages. */
  async list(): Promise<string[]> {
    const names: string[] = [];
    let next = '';
    do {
      const { metadata, items } = (await this.#call('GET', `?limit=${PAGE_SIZE}&continue=${next}`, [200])) as List;
      names.push(...items.map((item) => item.metadata.name));
      next = metadata.continue ?? '';
    } while (next !== '');
    return names;
  }

  /** Records all changes from now on in `events`. */
  async startWatch(): Promise<void> {
    const { metadata } = (await this.#call('GET', '', [200])) as List;
    this.#follow(metadata.resourceVersion).catch((error: Error) => this.events.push(error.message));
  }

  /** Returns the API server's metrics in the Prometheus text format. */
  async metrics(): Promise<string> {
    return text(await this.#send('GET', '/metrics', [200], { base: new URL(this.#url).origin }));
  }

  close(): void {
    this.#closed.abort();
    this.#agent.destroy();
  }

  async #follow(start: string): Promise<void> {
    for (let version = start; !this.#closed.signal.aborted;) {
      const input = await this.#send('GET', `?watch=true&resourceVersion=${version}`, [200]);
      for await (const line of createInterface({ input })) {
        const { type, object } = JSON.parse(line) as { type: string; object: { metadata: Metadata } };
        if (type === 'ERROR') throw new Error(line);
        this.events.push(`${type} ${object.metadata.name}`);
        version = object.metadata.resourceVersion;
      }
    }
  }

  #call(method: string, path: string, statuses: readonly number[], body?: object): Promise<unknown> {
    return eventually(async () => json(await this.#send(method, path, statuses, { body })));
  }

  async #send(
    method: string,
    path: string,
    statuses: readonly number[],
    { body, base = this.#url, accept = '*/*' }: { body?: object | undefined; base?: string; accept?: string } = {},
  ): Promise<IncomingMessage> {
    const headers = { authorization: `Bearer ${this.#token}`, 'content-type': 'application/json', accept };
    const sent = request(base + path, { method, headers, agent: this.#agent }).end(JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    if (!statuses.includes(response.statusCode!)) throw new Error(JSON.stringify(await json(response)));
    return response;
  }
}
