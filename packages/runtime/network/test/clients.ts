import { createHash } from 'node:crypto';
import type { JsonValue } from '@hypersync/base';
import {
  connectClient,
  issueCertificates,
  openClientService,
  type ClientConnection,
  type ClientHandler,
  type ClientWatchEvent,
  type ClientOptions,
  type ClientService,
  type ClientServiceOptions,
  type LogPosition,
  type ProposeRequest,
} from '../src/index.ts';

const certificates = issueCertificates({
  nodes: [{ id: 'n1', hosts: [] }],
  clients: [
    { name: 'robot', role: 'write' },
    { name: 'eye', role: 'read' },
  ],
});
export const ca = certificates.authority.certificate;
export const nodeCredentials = { ca, ...certificates.nodes.get('n1')! };
export const clientCredentials = (name: string) => ({ ca, ...certificates.clients.get(name)! });

const sha256 = (token: string): string => createHash('sha256').update(token).digest('hex');
export const TOKENS = [
  { sha256: sha256('read-token'), name: 'reader', role: 'read' },
  { sha256: sha256('write-token'), name: 'writer', role: 'write' },
  { sha256: sha256('admin-token'), name: 'boss', role: 'admin' },
] as const;

export const positionAt = (index: number) => ({ class: 'total-order', epoch: 1, index }) as const;

/** A node that orders proposals as they come, and answers when a test lets it. */
export class FakeNode implements ClientHandler {
  readonly log: ProposeRequest[] = [];
  readonly asked: JsonValue[] = [];
  /** Resolves before each answer to a proposal. */
  gate: (request: ProposeRequest) => Promise<void> = () => Promise.resolve();
  /** Watches that are open, and what all were told. */
  watching = 0;
  told = 0;
  #waiters: (() => void)[] = [];

  async propose(request: ProposeRequest) {
    const index = this.log.push(request);
    for (const wake of this.#waiters.splice(0)) wake();
    await this.gate(request);
    return { position: positionAt(index), result: request.value, certificate: Uint8Array.of(9), node: 'n1' };
  }

  read({ key }: { readonly key: string }) {
    const values = this.log.filter((request) => request.key === key).map(({ value }) => value);
    return Promise.resolve({ position: positionAt(this.log.length), values, node: 'n1' });
  }

  watch(from: LogPosition | null): AsyncIterable<ClientWatchEvent> {
    let at = from?.index ?? this.log.length + 1;
    let ended = false;
    this.watching++;
    const next = async (): Promise<IteratorResult<ClientWatchEvent>> => {
      if (this.log.length < at) await new Promise<void>((resolve) => this.#waiters.push(resolve));
      const request = this.log[at - 1];
      if (ended || request === undefined) return { done: true, value: undefined };
      this.told++;
      const { key = '', value } = request;
      const certificate = new Uint8Array(0);
      return {
        done: false,
        value: { type: 'decision', position: positionAt(at++), proposer: 'n1', key, value, certificate, applied: true },
      };
    };
    const end = (): Promise<IteratorResult<ClientWatchEvent>> => {
      if (!ended) this.watching--;
      ended = true;
      for (const wake of this.#waiters.splice(0)) wake();
      return Promise.resolve({ done: true, value: undefined });
    };
    return { [Symbol.asyncIterator]: () => ({ next, return: end }) };
  }

  status(): Promise<JsonValue> {
    return Promise.resolve({ node: 'n1', decided: this.log.length });
  }

  admin(command: string, body: JsonValue): Promise<JsonValue> {
    this.asked.push([command, body]);
    return Promise.resolve(null);
  }
}

const services: ClientService[] = [];
const connections: ClientConnection[] = [];

export async function serve(
  handler: ClientHandler,
  options: Partial<ClientServiceOptions> = {},
): Promise<ClientService> {
  const secure = options.insecure === true ? {} : { credentials: nodeCredentials };
  const service = await openClientService({ listen: '127.0.0.1:0', tokens: TOKENS, handler, ...secure, ...options });
  services.push(service);
  return service;
}

export function client(
  service: ClientService,
  options: Partial<ClientOptions> = { token: 'write-token' },
): ClientConnection {
  const secure = options.insecure === true ? {} : { credentials: { ca } };
  const connection = connectClient({ addresses: [service.address], ...secure, ...options });
  connections.push(connection);
  return connection;
}

export async function closeAll(): Promise<void> {
  for (const connection of connections.splice(0)) connection.close();
  await Promise.all(services.splice(0).map((service) => service.close({ drainMs: 0 })));
}
