import { renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { connect, type Client } from '@hypersync/client';
import { TestClient, tlsChannel } from '../../../packages/runtime/etcd-api/test/client.ts';
import type { Run } from '../harness/vendor.ts';
import type { Host } from '../upgrades/hosts.ts';
import { resultOf, tryCommand } from './command.ts';
import type { ClientName, Identity } from './identities.ts';
import { overEtcd, overGrpc, overRest, type Protocol, type Store } from './protocols.ts';
import { Rest } from './rest.ts';
import { until } from './wait.ts';

/** Where a member serves each protocol. */
export type Addresses = Readonly<Record<Protocol, string>>;

/** A member's host, and connections that lead to this member alone. */
export class Member {
  readonly id: string;
  readonly host: Host;
  readonly addresses: Addresses;
  readonly #identify: (name: ClientName) => Identity;
  readonly #connections = new Map<string, { close(): void }>();

  constructor(host: Host, addresses: Addresses, identify: (name: ClientName) => Identity) {
    this.id = host.id;
    this.host = host;
    this.addresses = addresses;
    this.#identify = identify;
  }

  /** Returns a path in the directory of the node's configuration. */
  path(...parts: string[]): string {
    return join(dirname(this.host.config), ...parts);
  }

  /** Replaces a file in that directory at once, so that the node never reads half of it. */
  writeFile(name: string, content: string): void {
    writeFileSync(this.path(`${name}.new`), content, { mode: 0o600 });
    renameSync(this.path(`${name}.new`), this.path(name));
  }

  signal(signal: NodeJS.Signals): void {
    process.kill(this.host.nodePid, signal);
  }

  /** Runs a command that reads only files of this host, and returns its result. */
  async offline(...args: string[]): Promise<Run['json']> {
    return resultOf(args, await tryCommand(this.#root, args));
  }

  /** Runs a command on this host as the client `operator`. */
  tryHypersync(...args: string[]): Promise<Run> {
    const operator = (name: string): string => this.path('../clients/operator', name);
    const access = ['--config', this.host.config, '--cert', operator('client.crt'), '--key', operator('client.key')];
    return tryCommand(this.#root, [...args, ...access]);
  }

  /** Like `tryHypersync`, but returns the command's result and throws if it fails. */
  async hypersync(...args: string[]): Promise<Run['json']> {
    return resultOf(['hypersync', ...args, `(on ${this.id})`], await this.tryHypersync(...args));
  }

  /** Gets a resource of the REST API as the client `operator`. */
  get(path: string): Promise<Run['json']> {
    return this.rest('operator').call('GET', path);
  }

  untilReady(): Promise<void> {
    return until(`"${this.id}" is ready`, () => this.get('/readyz'));
  }

  rest(name: ClientName): Rest {
    return this.#connection(`rest ${name}`, () => new Rest(this.addresses.rest, this.#identify(name)));
  }

  grpc(name: ClientName): Client {
    return this.#connection(`grpc ${name}`, () =>
      connect({ addresses: [this.addresses.grpc], ...this.#identify(name) }),
    );
  }

  store(protocol: Protocol, name: ClientName): Store {
    if (protocol === 'grpc') return overGrpc(this.grpc(name));
    if (protocol === 'rest') return overRest(this.rest(name));
    return this.#connection(`etcd ${name}`, () => this.#openEtcd(this.#identify(name)));
  }

  #openEtcd({ credentials, token }: Identity): Store & { close(): void } {
    // The library sends the host as the TLS server name, which must not be an IP address.
    const address = this.addresses.etcd.replace('127.0.0.1', 'localhost');
    const client = new TestClient(address, token === undefined ? {} : { token }, tlsChannel(credentials));
    return { ...overEtcd(client), close: () => client[Symbol.dispose]() };
  }

  /** Closes the connections. New ones are opened on demand, with the current credentials. */
  disconnect(kind = ''): void {
    for (const [key, connection] of this.#connections) {
      if (!key.startsWith(kind)) continue;
      connection.close();
      this.#connections.delete(key);
    }
  }

  get #root(): string {
    return join(this.host.folder, 'root');
  }

  #connection<T extends { close(): void }>(key: string, open: () => T): T {
    if (!this.#connections.has(key)) this.#connections.set(key, open());
    return this.#connections.get(key) as T;
  }
}
