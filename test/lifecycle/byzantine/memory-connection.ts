/** @file The default client's connection over calls in memory, because sockets would not repeat from a seed. */
import { codes, HyperSyncError, type JsonValue } from '@hypersync/base';
import type { Prng } from '@hypersync/consensus-kit';
import type { KeyWatchBatch, KeyWatchRequest } from '@hypersync/kv-model';
import type { ClientIdentity } from '@hypersync/network';
import { ConfirmedConnection } from '../../../packages/runtime/client/src/trust/confirmed-connection.ts';
import { Routes, type Connection } from '../../../packages/runtime/client/src/trust/routes.ts';
import type { Node } from '../../../packages/runtime/host/src/node/node.ts';
import { clientHandler } from '../../../packages/runtime/host/src/service/client-handler.ts';
import type { Site } from '../site.ts';
import type { Service } from './traitor.ts';

const CLIENT: ClientIdentity = { name: 'application', role: 'write' };

/** Returns the service with which a host answers, given its honest one. */
export type Serve = (host: string, honest: Service) => Service;

const handlers = new WeakMap<Node, Service>();

const lost = (): HyperSyncError => new HyperSyncError(codes.connectionLost, 'The connection was lost.');

export function connectInMemory(site: Site, hosts: readonly string[], serve: Serve, prng: Prng): ConfirmedConnection {
  const connect = (some: readonly string[]) => new MemoryConnection(site, some, serve) as unknown as Connection;
  const routes = new Routes(hosts, connect);
  const random = { bytes: (length: number) => Uint8Array.from({ length }, () => prng.nextInt(256)) };
  return new ConfirmedConnection(routes.first, routes, () => routes.first, random);
}

type Calls = 'propose' | 'read' | 'execute' | 'confirm' | 'describeEpoch' | 'watchKeys';
type Used = Calls | 'address' | 'node' | 'release' | 'close';

/** Stays with one node until that stops, and then turns to the next host. Faults of the network do not affect it. */
class MemoryConnection implements Pick<Connection, Used> {
  readonly #site: Site;
  readonly #hosts: readonly string[];
  readonly #serve: Serve;
  #peer: { readonly host: string; readonly node: Node } | null = null;
  #next = 0;
  #isClosed = false;

  constructor(site: Site, hosts: readonly string[], serve: Serve) {
    this.#site = site;
    this.#hosts = hosts;
    this.#serve = serve;
  }

  get address(): string | null {
    return this.#peer?.host ?? null;
  }

  get node(): string | null {
    return this.#peer?.node.id ?? null;
  }

  readonly propose: Connection['propose'] = (request) => this.#call((service) => service.propose(request, CLIENT));

  readonly read: Connection['read'] = (request) => this.#call((service) => service.read(request, CLIENT));

  readonly execute: Connection['execute'] = (request, options = {}) =>
    this.#call((service) => service.execute(request, options, CLIENT));

  readonly confirm: Connection['confirm'] = (claims) => {
    const { length } = (JSON.parse(Buffer.from(claims).toString()) as { claims: unknown[] }).claims;
    return this.#call(({ epochs }) => epochs.confirm(claims, length, undefined));
  };

  readonly describeEpoch: Connection['describeEpoch'] = (outdated) =>
    this.#call(async ({ epochs }) => {
      const stop = epochs.onChange(() => {
        stop();
        outdated?.();
      });
      return epochs.viewFor(CLIENT) as unknown as JsonValue;
    });

  watchKeys(request: KeyWatchRequest): AsyncIterableIterator<KeyWatchBatch> {
    let source: AsyncIterator<KeyWatchBatch> | undefined;
    let watched: Node | undefined;
    const next = (service: Service, node: Node): Promise<IteratorResult<KeyWatchBatch>> => {
      if ((watched ??= node) !== node) throw lost();
      return (source ??= service.watchKeys(request, CLIENT)[Symbol.asyncIterator]()).next();
    };
    return {
      [Symbol.asyncIterator]() {
        return this;
      },
      next: () => this.#call(next),
      return: async () => {
        // A Byzantine member's generator ends only after its pending read, which may fail like any other.
        source?.return?.().catch(() => undefined);
        return { done: true, value: undefined };
      },
    };
  }

  release(): void {
    this.close();
  }

  close(): void {
    this.#isClosed = true;
  }

  async #call<T>(request: (service: Service, node: Node) => Promise<T>): Promise<T> {
    const { simulation } = this.#site.world;
    await simulation.take('message');
    const { host, node } = this.#connect();
    const honest = handlers.getOrInsertComputed(node, () => clientHandler(node) as Service);
    const [result] = await Promise.allSettled([(async () => request(this.#serve(host, honest), node))()]);
    await simulation.take('message');
    if (this.#site.nodeOf(host) !== node) throw lost();
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  }

  #connect(): { readonly host: string; readonly node: Node } {
    if (this.#isClosed) throw lost();
    const serves = (node: Node | null): node is Node => node?.isMember === true && node.ended === null;
    if (this.#peer !== null && this.#site.nodeOf(this.#peer.host) === this.#peer.node && serves(this.#peer.node))
      return this.#peer;
    this.#peer = null;
    for (const _ of this.#hosts) {
      const host = this.#hosts[this.#next++ % this.#hosts.length]!;
      const node = this.#site.nodeOf(host);
      if (serves(node)) return (this.#peer = { host, node });
    }
    throw lost();
  }
}
