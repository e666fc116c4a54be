import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { JsonValue } from '@hypersync/base';
import { connect, type Client } from '@hypersync/client';
import type { Health } from '@hypersync/host';
import { copyInstallation } from '../e2e/harness/installation.ts';
import { NODE_FLAGS, SHORT_SELF_TEST } from '../e2e/harness/node-flags.ts';
import { run, type Run, type Vendor } from '../e2e/harness/vendor.ts';
import { HangingDisks } from '../harness/hanging-disk.ts';
import { BackgroundProcess } from '../harness/process.ts';
import type { Lan } from './network/lan.ts';

/** Size of the disk that the disk-full fault fills, in MiB. Several times the size of the log. */
const SMALL_DISK = 192;
const CLOCK_OFFSET = fileURLToPath(new URL('clock-offset.mjs', import.meta.url));

export const hasSmallDisk = (_: string, i: number, all: readonly string[]): boolean => i === all.length - 1;

/** The fields of a node's status that these tests use. */
interface Report {
  readonly epoch: number;
  readonly health: Health;
  readonly leader: string | null;
  readonly mechanism: { readonly id: string; readonly version: string };
  /** The error that stopped the node from participating, or null. */
  readonly fault: { readonly code: string } | null;
  readonly members: readonly { readonly id: string; readonly peer: { readonly problem: string | null } | null }[];
}

/** Simulated hosts, each with its own network and installation, that run `hypersync serve`. */
export class HostCluster {
  readonly lan: Lan;
  readonly #vendor: Vendor;
  readonly #hosts: string[] = [];
  readonly #processes = new Map<string, BackgroundProcess>();
  readonly #outputs = new Map<string, () => string>();
  /** Installer flags that select the registry. */
  #registry: Promise<readonly string[]> | null = null;
  #disks: HangingDisks | null = null;
  #mounted: string | null = null;

  constructor(vendor: Vendor, lan: Lan) {
    this.#vendor = vendor;
    this.lan = lan;
  }

  get hosts(): readonly string[] {
    return this.#hosts;
  }

  /** Adds hosts without an installation. */
  async add(...hosts: readonly string[]): Promise<void> {
    for (const host of hosts) {
      await this.lan.add(host);
      this.#hosts.push(host);
    }
  }

  /** Runs `hyper-install` on a host, against a TLS registry on its network. Throws with the output on failure. */
  async install(host: string, command: string, ...args: string[]): Promise<Run> {
    const registry = command === 'rollback' ? [] : await (this.#registry ??= this.#vendor.serveAt(this.lan.gateway));
    const line = [...this.#vendor.installer, command, ...args, ...registry, '--root', this.#rootOf(host)];
    return this.#runOn(host, line, SHORT_SELF_TEST);
  }

  /** Copies a prepared installation. Faster than `install` for tests that are not about installing. */
  async installImage(host: string): Promise<void> {
    await copyInstallation(this.#rootOf(host));
  }

  /** Runs `hypersync certs` to create keys and configurations. Hosts that already have them get new certificates. */
  async configure(mechanism: string, hosts = this.hosts): Promise<void> {
    const nodes = hosts.map((host) => `${host}=${this.peerAddressOf(host)}`).join();
    const args = [
      'certs',
      '--nodes',
      nodes,
      '--mechanism',
      mechanism,
      '--open-api',
      '--out',
      this.#vendor.path('cluster'),
    ];
    await this.#runOn(this.hosts[0]!, [process.execPath, this.#programOf(this.hosts[0]!), ...args]);
    for (const host of hosts) {
      const file = this.fileOf(host, 'node.yaml');
      const asReached = (line: string, peer: string): string =>
        peer === host ? line : `id: ${peer}, address: "${this.lan.addressBetween(host, peer)}"`;
      writeFileSync(file, readFileSync(file, 'utf8').replaceAll(/id: (\w+), address: "[^"]+"/g, asReached));
    }
  }

  /** Mounts a small tmpfs as the last host's data directory. Call it before the node starts. */
  mountSmallDisk(): void {
    const folder = this.dataOf(this.hosts.find(hasSmallDisk)!);
    mkdirSync(folder);
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${SMALL_DISK}m`, 'tmpfs', folder]);
    this.#mounted = folder;
  }

  /** Makes `hangDisk` possible. Call it before the nodes start. */
  useHangingDisks(): void {
    this.#disks = new HangingDisks();
  }

  /** Blocks the durable writes of a host's node until the returned function is called. */
  hangDisk(host: string): () => void {
    return this.#disks!.hang(host);
  }

  peerAddressOf(host: string): string {
    return this.lan.addressOf(host, 'peers');
  }

  /** The path of a file in the node's configuration directory. */
  fileOf(host: string, name: string): string {
    return this.#vendor.path('cluster', host, name);
  }

  dataOf(host: string): string {
    return this.#vendor.path(`data-${host}`);
  }

  /** Runs a `hypersync` command on a host, with its node's settings. Throws with the output on failure. */
  command(host: string, ...args: string[]): Promise<Run> {
    return this.#runOn(host, [process.execPath, this.#programOf(host), ...args]);
  }

  /** Adds the running node of `host` to the cluster, through the node of `member`. */
  async letIn(host: string, member: string): Promise<void> {
    const peers = readFileSync(this.fileOf(host, 'node.yaml'), 'utf8');
    const key = new RegExp(`id: ${host}, .*public_key: (\\w+)`).exec(peers)![1]!;
    await this.command(member, 'members', 'add', `${host}=${this.peerAddressOf(host)}`, '--public-key', key);
  }

  /**
   * Starts a node and waits until it is serving. Throws with its output if it exits first.
   * @param within A command prefix to start the node with.
   */
  async serve(host: string, flags: readonly string[] = [], within: readonly string[] = []): Promise<void> {
    const [command, ...space] = [
      ...this.lan.on(host),
      ...within,
      process.execPath,
      ...NODE_FLAGS,
      '--import',
      CLOCK_OFFSET,
    ];
    const args = [...space, this.#programOf(host), 'serve', '--output', 'json', ...flags];
    const env = { ...process.env, ...this.#settingsOf(host), ...this.#disks?.environmentOf(host) };
    const node = new BackgroundProcess(command, args, { env, maxOutputLength: 16_000 });
    this.#processes.set(host, node);
    this.#outputs.set(host, () => node.output());
    const { kind } = JSON.parse(await node.firstLine()) as { readonly kind: string };
    if (kind !== 'error') return;
    const { code } = await node.exited;
    throw new Error(`${host} ended with ${code}: ${node.output()}`);
  }

  /** The end of what the host's latest process has printed. */
  outputOf(host: string): string {
    return this.#outputs.get(host)!();
  }

  async end(host: string, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const node = this.#processes.get(host);
    if (node === undefined) return;
    this.#processes.delete(host);
    if (!node.isRunning) return;
    node.child.kill(signal);
    await node.exited;
  }

  /** Stops a node gracefully and starts it from the current installation. */
  async restart(host: string): Promise<void> {
    await this.end(host, 'SIGTERM');
    await this.serve(host);
  }

  signal(host: string, signal: 'SIGSTOP' | 'SIGCONT' | 'SIGHUP' | 'SIGUSR2'): void {
    this.#processes.get(host)?.child.kill(signal);
  }

  /** Returns the status that this host's node reports. */
  report(host: string): Promise<Report> {
    return this.ask(host, async (client) => (await client.status()) as unknown as Report);
  }

  /** Sends a migration request to this host only. With failover, it could reach a node that already has the request. */
  async migrate(host: string, target: JsonValue): Promise<void> {
    await this.ask(host, (client) => client.admin('migrate', target));
  }

  /** Polls a host until it reports a leader, since an election may be in progress. */
  async leading(host: string): Promise<string> {
    for (;;) {
      const { leader } = await this.report(host);
      if (leader !== null) return leader;
    }
  }

  /** The node's resident memory in MiB. Throws if it has exited. */
  memoryOf(host: string): number {
    const status = readFileSync(`/proc/${this.#processes.get(host)?.child.pid}/status`, 'latin1');
    return Math.round(Number(/^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1]) / 1024);
  }

  /** A client that prefers this host. Every second client switches to the leader. */
  client(host: string): Client {
    return this.#connect(host, [host, ...this.hosts.filter((other) => other !== host)]);
  }

  /** Waits until this host answers a read that needs a quorum. Returns the elapsed milliseconds. */
  async back(host: string): Promise<number> {
    const start = performance.now();
    await this.ask(host, (client) => client.read('back', { timeoutMs: 60_000 }));
    return performance.now() - start;
  }

  /** Writes through this host only and waits for the acknowledgment. */
  async writeAt(host: string): Promise<void> {
    await this.ask(host, (client) => client.propose('asked', host, { timeoutMs: 60_000 }));
  }

  async remove(): Promise<void> {
    for (const host of this.#processes.keys()) this.signal(host, 'SIGCONT');
    await Promise.all(this.hosts.map((host) => this.end(host, 'SIGKILL')));
    if (this.#mounted !== null) execFileSync('umount', [this.#mounted]);
    this.#disks?.[Symbol.dispose]();
    await this.lan.remove();
  }

  #rootOf(host: string): string {
    return this.#vendor.path(`host-${host}`);
  }

  #programOf(host: string): string {
    return `${this.#rootOf(host)}/current/runtime/runtime.mjs`;
  }

  /**
   * The node's environment. Its listen address differs from its advertised one behind a proxy, and changes when the
   * host moves.
   */
  #settingsOf(host: string): Record<string, string> {
    const { lan } = this;
    return {
      CONSENSUS_CONFIG: this.fileOf(host, 'node.yaml'),
      CONSENSUS_DATA_DIR: this.dataOf(host),
      CONSENSUS_BIND_ADDRESS: lan.listenAddressOf(host, 'peers'),
      CONSENSUS_CLIENT_ADDRESS: lan.listenAddressOf(host, 'clients'),
      CONSENSUS_API_ADDRESS: lan.listenAddressOf(host, 'api'),
      ...(lan.discovery === null ? {} : { CONSENSUS_DISCOVERY: lan.discovery }),
    };
  }

  async #runOn(host: string, program: readonly string[], env: Record<string, string> = {}): Promise<Run> {
    const [command = '', ...args] = [...this.lan.on(host), ...program];
    const done = await run(command, [...args, '--output', 'json'], { ...this.#settingsOf(host), ...env });
    if (done.code === 0) return done;
    throw new Error(`on ${host}, ${program.slice(1).join(' ')} ended with ${done.code}: ${done.stdout}${done.stderr}`);
  }

  /** Runs a function with a client that is connected to this host only. */
  async ask<T>(host: string, question: (client: Client) => Promise<T>): Promise<T> {
    const client = this.#connect(host, [host]);
    try {
      return await question(client);
    } finally {
      client.close();
    }
  }

  #connect(as: string, hosts: readonly string[]): Client {
    const file = (name: string): string => readFileSync(this.fileOf(as, name), 'utf8');
    return connect({
      addresses: hosts.map((host) => this.lan.addressOf(host, 'clients')),
      followsLeader: this.hosts.indexOf(as) % 2 === 1,
      credentials: { ca: file('ca.crt'), certificate: file('node.crt'), key: file('node.key') },
    });
  }
}
