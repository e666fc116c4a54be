import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import type { JsonValue } from '@hypersync/base';
import { connect, type Client } from '@hypersync/client';
import { run, type Run, type Vendor } from '../e2e/vendor.ts';
import { EVERYBODY, Lan } from './lan.ts';

const PEERS = 7000;
const CLIENTS = 7100;
/** Of the host with the smallest disk, MiB: several times what its log takes. */
const SMALL_DISK = 192;
const OWN_CLOCK = fileURLToPath(new URL('own-clock.mjs', import.meta.url));

export const hasSmallDisk = (_: string, i: number, all: readonly string[]): boolean => i === all.length - 1;

/** What a node says of itself and its cluster, as far as it is used here. */
interface Report {
  readonly epoch: number;
  readonly leader: string | null;
  readonly mechanism: { readonly id: string; readonly version: string };
  /** Why it takes part no more; null while it does. */
  readonly fault: { readonly code: string } | null;
  readonly members: readonly { readonly id: string; readonly peer: { readonly problem: string | null } | null }[];
}

/** Hosts with a network and an installation each, on which `hypersync serve` runs. */
export class HostCluster {
  readonly hosts: readonly string[];
  readonly lan: Lan;
  readonly #vendor: Vendor;
  readonly #processes = new Map<string, ChildProcess>();
  #mounted: string | null = null;

  constructor(vendor: Vendor, hosts: readonly string[]) {
    this.#vendor = vendor;
    this.hosts = hosts;
    this.lan = new Lan(hosts);
  }

  /** Everything installed, and raft running everywhere. */
  async found(): Promise<void> {
    const license = await this.#vendor.license('Advanced');
    for (const host of this.hosts) {
      const installed = await this.install(host, '--tier', 'Advanced', '--license', license);
      if (installed.code !== 0) throw new Error(installed.stderr);
    }
    await this.configure('raft');
    await Promise.all(this.hosts.map((host) => this.serve(host)));
  }

  install(host: string, ...args: string[]): Promise<Run> {
    return this.#vendor.install(`host-${host}`, ...args);
  }

  /** Certificates, keys and configurations, as an operator makes them; for hosts that have them, new certificates. */
  async configure(mechanism: string, hosts = this.hosts): Promise<void> {
    const nodes = hosts.map((host) => `${host}=${this.peerAddressOf(host)}`).join();
    const args = ['certs', '--nodes', nodes, '--mechanism', mechanism, '--out', this.#vendor.path('cluster')];
    const made = await this.#vendor.runtime(`host-${this.hosts[0]}`, ...args);
    if (made.code !== 0) throw new Error(made.stderr);
  }

  /** Gives the last host a disk that can be filled; before it serves. */
  mountSmallDisk(): void {
    const folder = this.dataOf(this.hosts.find(hasSmallDisk)!);
    mkdirSync(folder);
    execFileSync('mount', ['-t', 'tmpfs', '-o', `size=${SMALL_DISK}m`, 'tmpfs', folder]);
    this.#mounted = folder;
  }

  peerAddressOf(host: string): string {
    return `${this.lan.addressOf(host)}:${PEERS}`;
  }

  /** What the node of that host was given, and what it keeps. */
  fileOf(host: string, name: string): string {
    return this.#vendor.path('cluster', host, name);
  }

  dataOf(host: string): string {
    return this.#vendor.path(`data-${host}`);
  }

  /** `hypersync` there. */
  async command(host: string, ...args: string[]): Promise<Run> {
    const [command = '', ...space] = this.lan.on(host);
    return run(command, [...space, process.execPath, this.#programOf(host), ...args, '--output', 'json']);
  }

  /** Until the node says that it runs. `within`: what starts it, instead of the host itself. Throws what it said when it ends. */
  async serve(host: string, flags: readonly string[] = [], within: readonly string[] = []): Promise<void> {
    const address = this.lan.addressOf(host);
    const [command, ...space] = [...this.lan.on(host), ...within, process.execPath, '--import', OWN_CLOCK];
    const settings = {
      config: this.fileOf(host, 'node.yaml'),
      'data-dir': this.dataOf(host),
      'bind-address': this.peerAddressOf(host),
      'client-address': `${address}:${CLIENTS}`,
      discovery: `dns:${EVERYBODY}:${PEERS}`,
      output: 'json',
    };
    const args = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, value]);
    const child = spawn(command, [...space, this.#programOf(host), 'serve', ...args, ...flags], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    this.#processes.set(host, child);
    let said = '';
    for (const output of [child.stdout, child.stderr])
      output.setEncoding('utf8').on('data', (text: string) => (said = (said + text).slice(-4000)));
    const first = once(createInterface({ input: child.stdout }), 'line');
    const ended = once(child, 'exit').then(([code]) =>
      Promise.reject(new Error(`${host} ended with ${code}: ${said}`)),
    );
    const [line] = (await Promise.race([first, ended])) as [string];
    if ((JSON.parse(line) as { readonly kind: string }).kind === 'error') await ended;
    ended.catch(() => {});
  }

  async end(host: string, signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    const child = this.#processes.get(host);
    if (child === undefined) return;
    this.#processes.delete(host);
    if (child.exitCode !== null || child.signalCode !== null) return;
    const ended = once(child, 'exit');
    child.kill(signal);
    await ended;
  }

  signal(host: string, signal: 'SIGSTOP' | 'SIGCONT' | 'SIGHUP' | 'SIGUSR2'): void {
    this.#processes.get(host)?.kill(signal);
  }

  /** As that host itself sees it. */
  report(host: string): Promise<Report> {
    return this.#ask(host, async (client) => (await client.status()) as unknown as Report);
  }

  /** Asks that host itself: a client that may go on to another node can end at one that was asked already. */
  async migrate(host: string, target: JsonValue): Promise<void> {
    await this.#ask(host, (client) => client.admin('migrate', target));
  }

  /** Whom that host follows; an election may be under way. */
  async leading(host: string): Promise<string> {
    for (;;) {
      const { leader } = await this.report(host);
      if (leader !== null) return leader;
    }
  }

  /** What the node has in memory, MiB; throws when it has ended. */
  memoryOf(host: string): number {
    const status = readFileSync(`/proc/${this.#processes.get(host)?.pid}/status`, 'latin1');
    return Math.round(Number(/^VmRSS:\s+(\d+) kB$/m.exec(status)?.[1]) / 1024);
  }

  /** A client that prefers that host; every second one leaves it for the leader. */
  client(host: string): Client {
    return this.#connect(host, [host, ...this.hosts.filter((other) => other !== host)]);
  }

  /** Until that host itself answers a read for which it needs the others. Returns milliseconds. */
  async back(host: string): Promise<number> {
    const start = performance.now();
    await this.#ask(host, (client) => client.read('back', { timeoutMs: 60_000 }));
    return performance.now() - start;
  }

  async remove(): Promise<void> {
    for (const host of this.#processes.keys()) this.signal(host, 'SIGCONT');
    await Promise.all(this.hosts.map((host) => this.end(host, 'SIGKILL')));
    if (this.#mounted !== null) execFileSync('umount', [this.#mounted]);
    this.lan.remove();
  }

  #programOf(host: string): string {
    return this.#vendor.path(`host-${host}`, 'current/runtime/runtime.mjs');
  }

  async #ask<T>(host: string, question: (client: Client) => Promise<T>): Promise<T> {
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
      addresses: hosts.map((host) => `${this.lan.addressOf(host)}:${CLIENTS}`),
      followsLeader: this.hosts.indexOf(as) % 2 === 1,
      credentials: { ca: file('ca.crt'), certificate: file('node.crt'), key: file('node.key') },
    });
  }
}
