import { fork, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { connect, type Client } from '@hypersync/client';
import { askProcess } from './ask-process.ts';
import type { Way } from './bare-streams.ts';
import { mustRun } from './lab.ts';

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

/** A raft cluster run from the installation in `root`. */
export function ours(root: string, folder: string, names = NODES): Contestant {
  const program = join(root, 'bin/hypersync');
  const nodes = names.map((node, i) => `${node}=127.0.0.1:${PORTS.peers + i}`).join();
  mustRun([program, 'certs', '--nodes', nodes, '--mechanism', 'raft', '--out', folder]);
  const apis = new Map<number, string>();
  return {
    kind: 'hypersync',
    processes: [],
    start: async (place) => {
      const node = names[place]!;
      const own = [
        '--data-dir',
        join(folder, `data-${node}`),
        '--client-address',
        `127.0.0.1:${PORTS.clients + place}`,
      ];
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
    target: (places) => [places.map((place) => `127.0.0.1:${PORTS.clients + place}`).join(), join(folder, 'n1')],
  };
}

/** Connects a HyperSync client with the certificate in a member's directory. */
export function clientOf(addresses: readonly string[], folder: string): Client {
  const file = (name: string): string => readFileSync(join(folder, name), 'utf8');
  const credentials = { ca: file('ca.crt'), certificate: file('node.crt'), key: file('node.key') };
  return connect({ addresses, credentials, timeoutMs: 30_000 });
}

export function etcd(folder: string): Contestant {
  const url = (port: number, i: number): string => `http://127.0.0.1:${port + i}`;
  const cluster = NODES.map((node, i) => `${node}=${url(PORTS.etcdPeers, i)}`).join();
  const status = async (
    place: number,
  ): Promise<{ readonly header: { member_id: string }; readonly leader: string }> => {
    const answer = await fetch(`${url(PORTS.etcdClients, place)}/v3/maintenance/status`, {
      method: 'POST',
      body: '{}',
    });
    return (await answer.json()) as Awaited<ReturnType<typeof status>>;
  };
  return {
    kind: 'etcd',
    processes: [],
    start: async (place) => {
      const [peer, client] = [url(PORTS.etcdPeers, place), url(PORTS.etcdClients, place)];
      const args = `--name ${NODES[place]} --listen-peer-urls ${peer} --initial-advertise-peer-urls ${peer}
        --listen-client-urls ${client} --advertise-client-urls ${client} --initial-cluster ${cluster}`.split(/\s+/);
      const child = spawn('etcd', [...args, '--data-dir', join(folder, NODES[place]!)], { stdio: 'ignore' });
      for (let tries = 0; ; tries++) {
        const leader = await status(place).then(
          (said) => said.leader,
          () => '0',
        );
        if (leader !== undefined && leader !== '0') return child;
        if (tries > 1000) throw new Error('etcd does not answer');
        await setTimeout(20);
      }
    },
    leader: async () => {
      const said = await Promise.all(NODES.map((_, place) => status(place)));
      return said.findIndex(({ header, leader }) => header.member_id === leader);
    },
    target: (places) => [`127.0.0.1:${PORTS.etcdClients + places[0]!}`, '-'],
  };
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

export type Order = Load | { readonly action: 'failover'; readonly pid: number };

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
    return (await this.#order(load, [await this.#cluster.leader()])) as Measured;
  }

  /**
   * Kills a member and returns the milliseconds until the others accept a write. This client cannot be reused
   * afterwards.
   */
  async failover(place: number): Promise<number> {
    const others = [...NODES.keys()].filter((other) => other !== place);
    return (await this.#order({ action: 'failover', pid: this.#cluster.processes[place]!.pid! }, others)) as number;
  }

  [Symbol.dispose](): void {
    this.#child.kill('SIGKILL');
  }

  #order(order: Order, places: readonly number[]): Promise<unknown> {
    return askProcess(this.#child, [order, this.#cluster.target(places)]);
  }
}
