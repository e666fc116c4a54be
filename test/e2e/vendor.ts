import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { systemClock } from '@hypersync/base';
import { loadCatalog } from '@hypersync/manifest';
import { issueCertificates } from '@hypersync/network';
import { secretOf } from '@hypersync/registry-client';
import { freePort } from '../../packages/network/src/primitives/free-port.ts';
import { publish } from '../../packages/publisher/src/publish.ts';
import { openWorkspace } from '../../packages/publisher/src/workspace.ts';
import { madeOnce, removeTree } from './shared.ts';

const CHECKOUT = fileURLToPath(new URL('../..', import.meta.url));
const PASSPHRASE = 'a passphrase for one test run';

export interface Run {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly json: any;
}

/** Nothing of the tester's surroundings; what was compiled once need not be compiled by each process again. */
function bareEnvironment(): Record<string, string> {
  const { PATH = '', NODE_COMPILE_CACHE: compiled } = process.env;
  return { PATH, HOME: tmpdir(), ...(compiled === undefined ? {} : { NODE_COMPILE_CACHE: compiled }) };
}

/** A real process, to its end. */
export async function run(command: string, args: readonly string[], env: Record<string, string> = {}): Promise<Run> {
  const child = spawn(command, args, {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: { ...bareEnvironment(), ...env },
  });
  let [stdout, stderr] = ['', ''];
  child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text));
  const [code] = (await once(child, 'close')) as [number | null];
  let json: unknown = null;
  try {
    json = JSON.parse(stdout);
  } catch {
    // Text.
  }
  return { code, stdout, stderr, json };
}

/** With its links and modes as they are. */
export function copyTree(from: string, to: string): void {
  execFileSync('cp', ['-a', `${from}/.`, to]);
}

/** A vendor with everything published and its installer bundle; all by the real programs. */
export class Vendor {
  readonly folder: string;
  #server: ChildProcess | null = null;

  private constructor(folder: string) {
    this.folder = folder;
  }

  /** To do with it what one likes: a copy of the one that is built once for a run. Its registry does not run yet. */
  static async create(): Promise<Vendor> {
    const built = await madeOnce('vendor', (folder) => new Vendor(folder).#build());
    const vendor = new Vendor(mkdtempSync(join(tmpdir(), 'hypersync e2e ')));
    copyTree(built, vendor.folder);
    return vendor;
  }

  /** Of its registry, as it is compiled into its installer. */
  get address(): string {
    return (JSON.parse(readFileSync(this.path('vendor/vendor.json'), 'utf8')) as { registry: string }).registry;
  }

  /** What starts its installer. */
  get installer(): readonly [string, string] {
    return [process.execPath, this.path('hyper-install', 'hyper-install.mjs')];
  }

  path(...parts: string[]): string {
    return join(this.folder, ...parts);
  }

  async publish(...args: string[]): Promise<Run> {
    const program = join(CHECKOUT, 'packages/publisher/src/main.ts');
    const done = await run(process.execPath, [
      program,
      ...args,
      '-w',
      this.path('vendor'),
      '--passphrase-file',
      this.path('pass'),
    ]);
    if (done.code !== 0) throw new Error(`hyper-publish ${args.join(' ')} ended with ${done.code}:\n${done.stderr}`);
    return done;
  }

  /**
   * Publishes what is built, as a vendor whose tier Advanced has only these mechanisms. Each change of an installation ends with a
   * self-test of all its plugins, and that of twelve takes seconds.
   */
  async publishAdvancedWith(mechanisms: readonly string[]): Promise<void> {
    const all = loadCatalog();
    const tiers = all.tiers.map((tier) => (tier.id === 'advanced' ? { ...tier, mechanisms } : tier));
    const workspace = openWorkspace({ directory: this.path('vendor'), clock: systemClock });
    await publish(workspace, secretOf(PASSPHRASE), { catalog: { ...all, tiers } });
  }

  async license(tier: string): Promise<string> {
    const file = this.path(`${tier}.jwt`);
    await this.publish('license', 'issue', '--customer', 'Customer', '--tier', tier, '--out', file);
    return file;
  }

  /** The vendor's bundle, with JSON output, on one host. */
  install(root: string, ...args: string[]): Promise<Run> {
    const [node, bundle] = this.installer;
    return run(node, [bundle, ...args, '--root', this.path(root), '--output', 'json']);
  }

  runtime(root: string, ...args: string[]): Promise<Run> {
    return run(process.execPath, [this.path(root, 'current/runtime/runtime.mjs'), ...args, '--output', 'json']);
  }

  /** Its registry at its own address. All copies have the same, so this is for one file of a run; others use `serveAt`. */
  serve(): Promise<void> {
    return this.#serve('--port', new URL(this.address).port);
  }

  /** Its registry at another address of this machine, with TLS. Returns the flags that send an installer there. */
  async serveAt(host: string): Promise<readonly string[]> {
    const { authority, nodes } = issueCertificates({ nodes: [{ id: 'registry', hosts: [host] }] });
    const { certificate, key } = nodes.get('registry')!;
    const file = (name: string, text: string): string => {
      writeFileSync(this.path(name), text, { mode: 0o600 });
      return this.path(name);
    };
    const port = String(await freePort());
    const origin = `https://${host}:${port}`;
    const tls = ['--tls-cert', file('registry.crt', certificate), '--tls-key', file('registry.key', key)];
    await this.#serve('--host', host, '--port', port, '--origin', origin, ...tls);
    return ['--registry', origin, '--ca', file('registry-ca.crt', authority.certificate)];
  }

  /** No registry any more; who still knocks at its door is counted. */
  async withoutNetwork<T>(body: () => Promise<T>): Promise<{ readonly result: T; readonly knocks: number }> {
    await this.#stop();
    let knocks = 0;
    const door = createServer((socket) => {
      knocks++;
      socket.destroy();
    });
    door.listen(Number(new URL(this.address).port), '127.0.0.1');
    await once(door, 'listening');
    try {
      const result = await body();
      return { result, knocks };
    } finally {
      door.close();
      await once(door, 'close');
      await this.serve();
    }
  }

  async close(): Promise<void> {
    await this.#stop();
    removeTree(this.folder);
  }

  async #build(): Promise<void> {
    writeFileSync(this.path('pass'), `${PASSPHRASE}\n`, { mode: 0o600 });
    await this.publish('init', '--vendor', 'End to End', '--registry', `http://127.0.0.1:${await freePort()}`);
    await this.publish('build');
    await this.publish('publish');
    await this.publish('installer', '--out', this.folder);
  }

  async #serve(...where: readonly string[]): Promise<void> {
    const args = ['serve', '--tree', this.path('vendor', 'tree'), ...where, '--log-level', 'silent'];
    const server = spawn(process.execPath, [join(CHECKOUT, 'registry/src/main.ts'), ...args], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const [first] = await Promise.race([once(server.stdout, 'data'), once(server, 'exit')]);
    if (!Buffer.isBuffer(first)) throw new Error(`hyper-registry ended with ${first}`);
    this.#server = server;
  }

  async #stop(): Promise<void> {
    const server = this.#server;
    if (server === null) return;
    this.#server = null;
    server.kill();
    await once(server, 'close');
  }
}
