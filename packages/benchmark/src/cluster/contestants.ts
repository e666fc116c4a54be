import { execFile, fork, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { connect, type Client } from '@hypersync/client';
import { askProcess } from '../ask-process.ts';
import type { Way } from './bare-streams.ts';
import { mustRun } from '../lab.ts';

const LOAD = fileURLToPath(new URL('cluster-load.ts', import.meta.url));
const BARE = fileURLToPath(new URL('bare-replica.ts', import.meta.url));
const PORTS = {
  peers: 17_001,
  clients: 17_011,
  etcdPeers: 17_021,
  etcdClients: 17_031,
  bareTcp: 17_041,
  bareGrpc: 17_051,
};
const NODES = ['n1', 'n2', 'n3'];
/** The place of the member that `join` adds. */
export const JOINER = 3;

/** A cluster of processes on this machine. */
export interface Contestant {
  readonly kind: 'hypersync' | 'etcd' | 'bare';
  readonly processes: ChildProcess[];
  /** Starts the member with this index and waits until it responds. */
  readonly start: (place: number) => Promise<ChildProcess>;
  /** Returns the leader's index. */
  readonly leader: () => Promise<number>;
  /** Returns these members' client addresses and the directory with the credentials. */
  readonly target: (places: readonly number[]) => readonly [addresses: string, folder: string];
}

/** A cluster that can grow and be backed up. */
export interface Store extends Contestant {
  /** `flags` are for etcd. */
  readonly start: (place: number, flags?: readonly string[]) => Promise<ChildProcess>;
  /** Adds and starts a fourth member. */
  readonly join: () => Promise<ChildProcess>;
  /** Returns the URL of a member's HTTP API. */
  readonly api: (place: number) => string;
}

/** A raft cluster run from the installation in `root`. A second one needs a `portOffset`. */
export function ours(root: string, folder: string, members = NODES, portOffset = 0): Store {
  const names = [...members, 'joiner'];
  const [peers, clients] = [PORTS.peers + portOffset, PORTS.clients + portOffset];
  const program = join(root, 'bin/hypersync');
  const nodes = members.map((node, i) => `${node}=127.0.0.1:${peers + i}`).join();
  mustRun([program, 'certs', '--nodes', nodes, '--mechanism', 'raft', '--out', folder]);
  const apis = new Map<number, string>();
  const cluster: Store = {
    kind: 'hypersync',
    processes: [],
    api: (place) => apis.get(place)!,
    async join() {
      const member = `joiner=127.0.0.1:${peers + JOINER}`;
      const [, key] = /--public-key (\w+)/.exec(mustRun([program, 'certs', '--nodes', member, '--out', folder]))!;
      const child = await cluster.start(JOINER);
      await promisify(execFile)(program, ['members', 'add', member, '--public-key', key!, '--api', cluster.api(0)]);
      return child;
    },
    start: async (place) => {
      const node = names[place]!;
      const own = ['--data-dir', join(folder, `data-${node}`), '--client-address', `127.0.0.1:${clients + place}`];
      const args = ['serve', '--config', join(folder, node, 'node.yaml'), ...own, '--api-address', '127.0.0.1:0'];
      const child = spawn(program, [...args, '--output', 'json'], { stdio: ['ignore', 'pipe', 'ignore'] });
      const [line] = (await once(createInterface({ input: child.stdout }), 'line')) as [string];
      apis.set(place, (JSON.parse(line) as { readonly api: string }).api);
      return child;
    },
    leader: async () => {
      const answer = await fetch(`${apis.get(0)}/v1/cluster`);
      return names.indexOf(((await answer.json()) as { readonly leader: string }).leader);
    },
    target: (places) => [places.map((place) => `127.0.0.1:${clients + place}`).join(), join(folder, 'n1')],
  };
  return cluster;
}

/** Connects a HyperSync client with the certificate in a member's directory. */
export function clientOf(addresses: readonly string[], folder: string): Client {
  const file = (name: string): string => readFileSync(join(folder, name), 'utf8');
  const credentials = { ca: file('ca.crt'), certificate: file('node.crt'), key: file('node.key') };
  return connect({ addresses, credentials, timeoutMs: 30_000 });
}

export function etcd(folder: string, flags: readonly string[] = []): Store {
  const names = [...NODES, 'joiner'];
  const url = (port: number, i: number): string => `http://127.0.0.1:${port + i}`;
  const members = names.map((node, i) => `${node}=${url(PORTS.etcdPeers, i)}`);
  const status = async (
    place: number,
  ): Promise<{ readonly header: { member_id: string }; readonly leader: string }> => {
    const answer = await fetch(`${url(PORTS.etcdClients, place)}/v3/maintenance/status`, {
      method: 'POST',
      body: '{}',
    });
    return (await answer.json()) as Awaited<ReturnType<typeof status>>;
  };
  const cluster: Store = {
    kind: 'etcd',
    processes: [],
    api: (place) => url(PORTS.etcdClients, place),
    async join() {
      const body = JSON.stringify({ peerURLs: [url(PORTS.etcdPeers, JOINER)] });
      const answer = await fetch(`${cluster.api(0)}/v3/cluster/member/add`, { method: 'POST', body });
      if (!answer.ok) throw new Error(await answer.text());
      return cluster.start(JOINER);
    },
    start: async (place, more = []) => {
      const [peer, client] = [url(PORTS.etcdPeers, place), url(PORTS.etcdClients, place)];
      const [initial, state] = place === JOINER ? [members, 'existing'] : [members.slice(0, JOINER), 'new'];
      const args = `--name ${names[place]} --listen-peer-urls ${peer} --initial-advertise-peer-urls ${peer}
        --listen-client-urls ${client} --advertise-client-urls ${client} --initial-cluster ${initial.join()}
        --initial-cluster-state ${state}`.split(/\s+/);
      const child = spawn('etcd', [...args, ...flags, ...more, '--data-dir', join(folder, names[place]!)], {
        stdio: 'ignore',
      });
      for (let tries = 0; ; tries++) {
        const leader = await status(place).then(
          (said) => said.leader,
          () => '0',
        );
        if (leader !== undefined && leader !== '0') return child;
        if (tries > 15_000) throw new Error('etcd does not answer');
        await setTimeout(20);
      }
    },
    leader: async () => {
      const said = await Promise.all(NODES.map((_, place) => status(place)));
      return said.findIndex(({ header, leader }) => header.member_id === leader);
    },
    target: (places) => [`127.0.0.1:${PORTS.etcdClients + places[0]!}`, '-'],
  };
  return cluster;
}

/** The bare replication baseline. The last member is the leader and must be started last. */
export function bare(folder: string, way: Way): Contestant {
  const last = NODES.length - 1;
  const first = way === '-' ? PORTS.bareTcp : PORTS.bareGrpc;
  return {
    kind: 'bare',
    processes: [],
    start: async (place) => {
      const ports = (place === last ? [place, 0, 1] : [place]).map((one) => String(first + one));
      const args = [BARE, join(folder, `bare-${first + place}.log`), way, ...ports];
      const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
      await once(child.stdout, 'data');
      return child;
    },
    leader: async () => last,
    target: () => [`127.0.0.1:${first + last}`, way],
  };
}

/** Keeps `depth` requests of 256 bytes in flight for `ms` milliseconds. Reads are linearizable. */
export interface Load {
  readonly action: 'write' | 'read';
  readonly depth: number;
  readonly ms: number;
}

export type Order =
  | Load
  | { readonly action: 'failover'; readonly pid: number }
  /** Writes this many keys with values of 1 KiB. */
  | { readonly action: 'fill'; readonly keys: number }
  /** Starts to overwrite those keys in the background. */
  | { readonly action: 'keep-writing'; readonly keys: number; readonly depth: number }
  /** Returns the longest time in ms without an acknowledged background write, since the last such order. */
  | { readonly action: 'gap' };

export interface Measured {
  /** Per second. */
  readonly rate: number;
  /** Milliseconds. */
  readonly p99: number;
  readonly requests: number;
}

/** One `cluster-load.ts`. */
export class ClientProcess implements Disposable {
  readonly #cluster: Contestant;
  readonly #child: ChildProcess;

  constructor(cluster: Contestant) {
    this.#cluster = cluster;
    this.#child = fork(LOAD, [cluster.kind]);
  }

  /** Sends the load to the leader, so that neither system pays for forwarding. */
  async measure(load: Load): Promise<Measured> {
    return (await this.order(load, [await this.#cluster.leader()])) as Measured;
  }

  /**
   * Kills a member and returns the milliseconds until the others accept a write. This client cannot be reused
   * afterwards.
   */
  async failover(place: number): Promise<number> {
    const others = [...NODES.keys()].filter((other) => other !== place);
    return (await this.order({ action: 'failover', pid: this.#cluster.processes[place]!.pid! }, others)) as number;
  }

  [Symbol.dispose](): void {
    this.#child.kill('SIGKILL');
  }

  order(order: Order, places: readonly number[]): Promise<unknown> {
    return askProcess(this.#child, [order, this.#cluster.target(places)]);
  }
}
