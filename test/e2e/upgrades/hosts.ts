/** @file Hosts with an installation, a node and an updater each, all as real processes. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import { join } from 'node:path';
import { connect, type Client } from '@hypersync/client';
import { publicKeyOf } from '../../../packages/runtime/server/src/configuration/signing-key.ts';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';
import { BackgroundProcess } from '../../harness/process.ts';
import { SHORT_SELF_TEST } from '../harness/node-flags.ts';
import { copyTree, run, type Run, type Vendor } from '../harness/vendor.ts';

const DID_NOT_STOP = 'service: the node did not stop within 60 s.';

/** A minimal service manager. The node holds `node.lock` for as long as it runs. */
const SERVICE = `#!/bin/sh
cd "$(dirname "$0")"
exec 8>service.lock 9>node.lock
flock 8
flock -n 9 || { kill -s "$2" "$(cat node.pid)"; flock -w 60 9; } ||
  { echo '${DID_NOT_STOP}' >>node.log; kill -s KILL "$(cat node.pid)"; flock 9; }
[ "$1" = restart ] || exit 0
unset NODE_OPTIONS
[ ! -e clock ] || export NODE_OPTIONS='--require ./clock.cjs'
[ ! -e throughput ] || export HYPERSYNC_OPTIMIZE=throughput
CRASH_AFTER_MS=$(cat crash 2>/dev/null) root/bin/hypersync serve --config "$(cat config)" >>node.log 2>&1 8>&- &
echo $! >node.pid
`;

/** Shifts a node's wall clock by the offset in the file `clock`, which may change while it runs. */
const CLOCK = `delete process.env.NODE_OPTIONS;
if (require('node:worker_threads').isMainThread) {
  const read = () => Number(require('node:fs').readFileSync(__dirname + '/clock', 'utf8'));
  const { now } = Date;
  let offset = read();
  setInterval(() => (offset = read()), 100).unref();
  Date.now = () => now() + offset;
}
`;

export class Host {
  readonly id: string;
  readonly folder: string;
  readonly config: string;
  #updater: BackgroundProcess | null = null;
  #updaterLog = '';
  /** The updater's flags that say where releases come from. */
  source: readonly string[];

  constructor(id: string, folder: string, config: string, source: readonly string[]) {
    this.id = id;
    this.folder = folder;
    this.config = config;
    this.source = source;
    writeFileSync(join(folder, 'service'), SERVICE, { mode: 0o755 });
    writeFileSync(join(folder, 'config'), config);
    writeFileSync(join(folder, 'clock.cjs'), CLOCK);
  }

  get nodeLog(): string {
    const path = join(this.folder, 'node.log');
    return existsSync(path) ? readFileSync(path, 'utf8') : '';
  }

  /** The lines of the node's log that say that a process did not end by itself after it was told to stop. */
  get uncleanStops(): string[] {
    return this.nodeLog.split('\n').filter((line) => line === DID_NOT_STOP || line.includes('resources still open'));
  }

  /** The process ID of the node that was started last. */
  get nodePid(): number {
    return Number(readFileSync(join(this.folder, 'node.pid'), 'utf8'));
  }

  get updaterLog(): string {
    return this.#updaterLog + (this.#updater?.output() ?? '');
  }

  /** Makes the fragile release crash on this host, after the given time or never. */
  crashAfter(ms: number | null): void {
    writeFileSync(join(this.folder, 'crash'), String(ms ?? ''));
  }

  /** Lets the node use more memory and less CPU time, from its next start on. */
  optimizeForThroughput(): void {
    writeFileSync(join(this.folder, 'throughput'), '');
  }

  /** Sets the node's clock ahead of the real time. The first call takes effect when the node next starts. */
  setClockAhead(ms: number): void {
    writeFileSync(join(this.folder, 'clock.new'), String(ms));
    renameSync(join(this.folder, 'clock.new'), join(this.folder, 'clock'));
  }

  /** Makes every write of a running process to a file fail, as on a full disk, or lets it succeed again. */
  async setDiskFull(process: 'node' | 'updater', isFull: boolean): Promise<void> {
    const pid = process === 'node' ? this.nodePid : this.#updater?.child.pid;
    const { code, stderr } = await run('prlimit', [`--pid=${Number(pid)}`, `--fsize=${isFull ? 0 : 'unlimited'}:`]);
    if (code !== 0) throw new Error(stderr);
  }

  /** Returns the value of a metric without labels; null if the node does not export it. */
  async metric(name: string): Promise<number | null> {
    const [, address] = /api_address: "(.+)"/.exec(readFileSync(this.config, 'utf8')) ?? [];
    const text = await (await fetch(`http://${address}/metrics`)).text();
    const [, value] = new RegExp(`^${name} (.+)$`, 'm').exec(text) ?? [];
    return value === undefined ? null : Number(value);
  }

  async startNode(): Promise<void> {
    await run(join(this.folder, 'service'), ['restart', 'TERM']);
  }

  async killNode(signal: 'KILL' | 'TERM' = 'KILL'): Promise<void> {
    await run(join(this.folder, 'service'), ['stop', signal]);
  }

  /** @param niceness Keeps the updater's self-tests from starving the nodes, which share this machine's cores. */
  startUpdater(niceness = 0): void {
    const flags = ['--node', this.config, '--restart', './service restart TERM', ...this.source];
    const selfTest = process.env['VITEST'] === undefined ? {} : SHORT_SELF_TEST;
    const options = { cwd: this.folder, env: { ...process.env, ...selfTest } };
    this.#updater = new BackgroundProcess(this.#program('hyper-install'), ['updater', ...flags], options);
    if (niceness > 0) setPriority(this.#updater.child.pid!, Math.min(19, getPriority() + niceness));
  }

  async killUpdater(): Promise<void> {
    this.#updater?.child.kill('SIGKILL');
    await this.#updater?.exited;
    this.#updaterLog = this.updaterLog;
    this.#updater = null;
  }

  async kill(): Promise<void> {
    await this.killUpdater();
    await this.killNode();
  }

  install(...args: string[]): Promise<Run> {
    return run(this.#program('hyper-install'), [...args, '--output', 'json']);
  }

  /** Runs `hypersync` against this host's node. */
  hypersync(...args: string[]): Promise<Run> {
    return run(this.#program('hypersync'), [...args, '--config', this.config, '--output', 'json']);
  }

  startCommand(...args: string[]): BackgroundProcess {
    return new BackgroundProcess(this.#program('hypersync'), [...args, '--config', this.config]);
  }

  #program(name: string): string {
    return join(this.folder, 'root/bin', name);
  }
}

export interface ClusterOptions {
  readonly name: string;
  readonly mechanism: string;
  readonly ids: readonly string[];
  readonly source: readonly string[];
}

/**
 * Starts hosts that have copies of the vendor's installation `root`. They form a cluster, or wait to be admitted if
 * there is one of that name.
 */
export async function startHosts(vendor: Vendor, { name, mechanism, ids, source }: ClusterOptions): Promise<Host[]> {
  const nodes = await Promise.all(ids.map(async (id) => `${id}=127.0.0.1:${await freePort()}`));
  const out = vendor.path(name);
  const flags = ['--nodes', nodes.join(), '--mechanism', mechanism, '--open-api'];
  const made = await vendor.runtime('root', 'certs', ...flags, '--out', out);
  const hosts: Host[] = [];
  for (const [i, id] of ids.entries()) {
    const config: string = made.json.configurations[i];
    let text = readFileSync(config, 'utf8');
    for (const key of ['client_address', 'api_address'])
      text = text.replace(new RegExp(`(?<=${key}: "127\\.0\\.0\\.1:)\\d+`), String(await freePort()));
    writeFileSync(config, text);
    const folder = vendor.path(`${name} host ${id}`);
    mkdirSync(join(folder, 'root'), { recursive: true });
    copyTree(vendor.path('root'), join(folder, 'root'));
    hosts.push(new Host(id, folder, config, source));
  }
  for (const host of hosts) host.startUpdater();
  await Promise.all(hosts.map((host) => host.startNode()));
  return hosts;
}

/** Connects a client that prefers one host and fails over to the others. */
export function clientOf(preferred: Host, hosts: readonly Host[]): Client {
  const addressOf = ({ config }: Host): string => /client_address: "(.+)"/.exec(readFileSync(config, 'utf8'))![1]!;
  const file = (name: string): string => readFileSync(join(preferred.config, '..', name), 'utf8');
  return connect({
    addresses: [preferred, ...hosts.filter((host) => host !== preferred)].map(addressOf),
    credentials: { ca: file('ca.crt'), certificate: file('node.crt'), key: file('node.key') },
  });
}

/** Admits the node of a host to the cluster of another. */
export function addMember(member: Host, added: Host): Promise<Run> {
  const [, address] = /bind_address: "(.+)"/.exec(readFileSync(added.config, 'utf8')) ?? [];
  const key = publicKeyOf(readFileSync(join(added.config, '../signing.key'), 'utf8'));
  return member.hypersync('members', 'add', `${added.id}=${address}`, '--public-key', key);
}
