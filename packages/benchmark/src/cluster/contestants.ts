/** @file The clusters that the benchmarks compare: installed `hypersync serve` nodes, and Debian's etcd. */
import { execFile, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import { connect, type Client } from '@hypersync/client';
import { mustRun } from '../lab.ts';
import { freeAddresses, isRunning, startServer } from './processes.ts';

const NODES = ['n1', 'n2', 'n3'];
/** The index of the member that `join` adds. */
export const JOINER = 3;
const POLL_MS = 20;
const ELECTION_LIMIT_MS = 60_000;
/** etcd needs minutes to open a large state. */
const ETCD_START_LIMIT_MS = 300_000;

/** A cluster of processes on this machine. */
export interface Contestant {
  /** The protocol that its clients speak. */
  readonly kind: 'hypersync' | 'etcd' | 'rest';
  readonly processes: ChildProcess[];
  /** Starts the member with this index and waits until it responds. */
  readonly start: (memberIndex: number) => Promise<ChildProcess>;
  /** Waits until there is a leader, and returns its index. */
  readonly leader: () => Promise<number>;
  /** Returns these members' client addresses and the directory with the credentials, which is null without TLS. */
  readonly target: (memberIndexes: readonly number[]) => readonly [addresses: string, folder: string | null];
}

/** A cluster that can grow and be backed up. */
export interface ManagedCluster extends Contestant {
  /** Starts a member. Only etcd uses the `flags`. */
  readonly start: (memberIndex: number, flags?: readonly string[]) => Promise<ChildProcess>;
  /** Adds and starts a fourth member. */
  readonly join: () => Promise<ChildProcess>;
  /** Returns the URL of a member's HTTP API. */
  readonly api: (memberIndex: number) => string;
}

/** A cluster of `hypersync serve` processes. */
export interface HyperSyncCluster extends ManagedCluster {
  readonly target: (memberIndexes: readonly number[]) => readonly [addresses: string, folder: string];
  /** The same processes as etcd clients see them. This view needs the option `servesEtcdApi`. */
  readonly etcdApi: Contestant;
  /** The same processes as REST clients see them. An address is a URL without TLS. */
  readonly restApi: Contestant;
}

/** The options of `ours`. */
export interface OurOptions {
  /** @default Three members */
  readonly members?: readonly string[];
  /** @default 'raft' */
  readonly mechanism?: string;
  readonly servesEtcdApi?: boolean;
  /** The directory in which each member gets a directory for its CPU profiles. */
  readonly profiles?: string | undefined;
  /** Environment variables of the members. */
  readonly environment?: NodeJS.ProcessEnv | undefined;
}

/** Prepares a HyperSync cluster that runs from the installation in `root`, without starting its members. */
export async function ours(root: string, folder: string, options: OurOptions = {}): Promise<HyperSyncCluster> {
  const { members = NODES, mechanism = 'raft', servesEtcdApi = false, profiles, environment } = options;
  const names = [...members, 'joiner'];
  const peers = await freeAddresses(names.length);
  const clients = await freeAddresses(names.length);
  const etcdClients = await freeAddresses(names.length);
  const program = join(root, 'bin/hypersync');
  const nodes = members.map((node, i) => `${node}=${peers[i]}`).join();
  mustRun([program, 'certs', '--nodes', nodes, '--mechanism', mechanism, '--open-api', '--out', folder]);
  const credentials = join(folder, names[0]!);
  const apis = new Map<number, string>();
  const leaderAt = async (api: string): Promise<string | null> =>
    ((await (await fetch(`${api}/v1/cluster`)).json()) as { readonly leader?: string | null }).leader ?? null;
  // A member that has just restarted may still name an earlier leader.
  const leader = (): Promise<number> =>
    untilLeader(async () => {
      const named = await Promise.all([...apis.values()].map(leaderAt));
      return names.findIndex((name) => named.filter((one) => one === name).length > named.length / 2);
    });
  const start = (memberIndex: number): Promise<ChildProcess> => {
    const node = names[memberIndex]!;
    const command = [program, 'serve', '--config', join(folder, node, 'node.yaml'), '--output', 'json'];
    command.push('--data-dir', join(folder, `data-${node}`), '--client-address', clients[memberIndex]!);
    command.push(
      '--api-address',
      '127.0.0.1:0',
      ...(servesEtcdApi ? ['--etcd-address', etcdClients[memberIndex]!] : []),
    );
    const files = { log: join(folder, `${node}.log`), profiles: profiles && join(profiles, node) };
    return startServer(command, { ...files, environment }, async (child) => {
      const [line] = (await once(createInterface({ input: child.stdout! }), 'line')) as [string];
      const { api } = JSON.parse(line) as { readonly api?: string };
      if (api === undefined) throw new Error(`${node} did not start: ${line}`);
      apis.set(memberIndex, api);
    });
  };
  const shared = { processes: [], start, leader };
  return {
    ...shared,
    kind: 'hypersync',
    api: (memberIndex) => apis.get(memberIndex)!,
    async join() {
      const member = `joiner=${peers[JOINER]}`;
      const [, key] = /--public-key (\w+)/.exec(
        mustRun([program, 'certs', '--nodes', member, '--open-api', '--out', folder]),
      )!;
      const child = await start(JOINER);
      await promisify(execFile)(program, ['members', 'add', member, '--public-key', key!, '--api', apis.get(0)!]);
      return child;
    },
    target: (memberIndexes) => [memberIndexes.map((memberIndex) => clients[memberIndex]).join(), credentials],
    etcdApi: { ...shared, kind: 'etcd', target: (memberIndexes) => [etcdClients[memberIndexes[0]!]!, credentials] },
    restApi: { ...shared, kind: 'rest', target: (memberIndexes) => [apis.get(memberIndexes[0]!)!, null] },
  };
}

async function untilLeader(find: () => Promise<number>): Promise<number> {
  for (const deadline = performance.now() + ELECTION_LIMIT_MS; performance.now() < deadline;) {
    const memberIndex = await find();
    if (memberIndex >= 0) return memberIndex;
    await setTimeout(POLL_MS);
  }
  throw new Error('The cluster has no leader.');
}

/** Reads the certificate in a member's directory. */
export function credentialsIn(folder: string): Record<'ca' | 'certificate' | 'key', string> {
  const file = (name: string): string => readFileSync(join(folder, name), 'utf8');
  return { ca: file('ca.crt'), certificate: file('node.crt'), key: file('node.key') };
}

/** Connects a HyperSync client with the certificate in a member's directory. */
export function clientOf(addresses: readonly string[], folder: string): Client {
  return connect({ addresses, credentials: credentialsIn(folder), timeoutMs: 30_000 });
}

export const isEtcdInstalled = (): boolean => spawnSync('etcd', ['--version']).status === 0;

/** Returns etcd's flags for mutual TLS with peers and clients. */
function etcdTlsFlags(folder: string): readonly string[] {
  const files = { 'cert-file': 'node.crt', 'key-file': 'node.key', 'trusted-ca-file': 'ca.crt' };
  return ['', 'peer-'].flatMap((prefix) => [
    `--${prefix}client-cert-auth`,
    ...Object.entries(files).map(([flag, file]) => `--${prefix}${flag}=${join(folder, file)}`),
  ]);
}

export interface EtcdOptions {
  readonly flags?: readonly string[];
  /** The directory of a HyperSync member, whose certificate turns on mutual TLS with peers and clients. */
  readonly credentials?: string;
}

/** Prepares a cluster of Debian's etcd, without starting its members. */
export async function etcd(folder: string, { flags = [], credentials }: EtcdOptions = {}): Promise<ManagedCluster> {
  const names = [...NODES, 'joiner'];
  const [scheme, tls] = credentials === undefined ? ['http', []] : ['https', etcdTlsFlags(credentials)];
  const peers = (await freeAddresses(names.length)).map((address) => `${scheme}://${address}`);
  const clients = await freeAddresses(names.length);
  const metrics = await freeAddresses(names.length);
  const members = names.map((node, i) => `${node}=${peers[i]}`);
  const isSet = async (memberIndex: number, gauge: string): Promise<boolean> =>
    (await (await fetch(`http://${metrics[memberIndex]}/metrics`)).text()).includes(`\netcd_server_${gauge} 1\n`);
  mkdirSync(folder, { recursive: true });
  const cluster: ManagedCluster = {
    kind: 'etcd',
    processes: [],
    api: (memberIndex) => `${scheme}://${clients[memberIndex]}`,
    async join() {
      const body = JSON.stringify({ peerURLs: [peers[JOINER]] });
      const answer = await fetch(`${cluster.api(0)}/v3/cluster/member/add`, { method: 'POST', body });
      if (!answer.ok) throw new Error(await answer.text());
      return cluster.start(JOINER);
    },
    start: (memberIndex, more = []) => {
      const [name, peer, client] = [names[memberIndex]!, peers[memberIndex], cluster.api(memberIndex)];
      const [initial, state] = memberIndex === JOINER ? [members, 'existing'] : [members.slice(0, JOINER), 'new'];
      const args = `--name ${name} --listen-peer-urls ${peer} --initial-advertise-peer-urls ${peer}
        --listen-client-urls ${client} --advertise-client-urls ${client} --initial-cluster ${initial.join()}
        --initial-cluster-state ${state} --listen-metrics-urls http://${metrics[memberIndex]}`.split(/\s+/);
      const command = ['etcd', ...args, ...tls, ...flags, ...more, '--data-dir', join(folder, name)];
      return startServer(command, { log: join(folder, `${name}.log`) }, async (child) => {
        const deadline = performance.now() + ETCD_START_LIMIT_MS;
        // The request fails until etcd listens. The deadline ends the wait if the failure has another cause.
        while (isRunning(child) && !(await isSet(memberIndex, 'has_leader').catch(() => false))) {
          if (performance.now() > deadline) throw new Error('etcd does not answer.');
          await setTimeout(POLL_MS);
        }
      });
    },
    leader: () =>
      untilLeader(async () =>
        (await Promise.all(NODES.map((_, memberIndex) => isSet(memberIndex, 'is_leader')))).indexOf(true),
      ),
    target: (memberIndexes) => [clients[memberIndexes[0]!]!, credentials ?? null],
  };
  return cluster;
}
