import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { systemClock } from '@hypersync/base';
import { loadCatalog, type TierId } from '@hypersync/manifest';
import { issueCertificates } from '@hypersync/network';
import { secretOf } from '@hypersync/registry-client';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';
import { publish } from '../../../packages/delivery/publisher/src/publication/publish.ts';
import { openWorkspace } from '../../../packages/delivery/publisher/src/workspace.ts';
import { publisherInProcess, serveRegistryInProcess } from '../../harness/in-process.ts';
import { BackgroundProcess, runToCompletion } from '../../harness/process.ts';
import { NODE_FLAGS, SHORT_SELF_TEST } from './node-flags.ts';
import { madeOnce, removeTree } from './shared.ts';

const CHECKOUT = fileURLToPath(new URL('../../..', import.meta.url));
export const PASSPHRASE = 'a passphrase for one test run';

export interface Run {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly json: any;
}

/** A minimal environment that excludes the user's settings but keeps Node's compile cache. */
function bareEnvironment(): Record<string, string> {
  const { PATH = '', NODE_COMPILE_CACHE: compiled } = process.env;
  return { PATH, HOME: tmpdir(), ...(compiled === undefined ? {} : { NODE_COMPILE_CACHE: compiled }) };
}

/** Runs a process and waits for it to exit. */
export async function run(command: string, args: readonly string[], env: Record<string, string> = {}): Promise<Run> {
  const line = command === process.execPath ? [...NODE_FLAGS, ...args] : args;
  return withJson(await runToCompletion(command, line, { env: { ...bareEnvironment(), ...env } }));
}

function withJson({ code, stdout, stderr }: Omit<Run, 'json'>): Run {
  let json: unknown = null;
  try {
    json = JSON.parse(stdout);
  } catch {
    // The output is not JSON.
  }
  return { code, stdout, stderr, json };
}

/** Whether a command of `hyper-publish` bundles the installer or all packages, and not only those that it names. */
function isLargeBuild([command, first = '--']: readonly string[]): boolean {
  return command === 'installer' || (command === 'build' && first.startsWith('--'));
}

const quietlyAt = (port: string): string[] => ['--port', port, '--log-level', 'silent'];

/** Copies a tree, preserving links and modes. */
export function copyTree(from: string, to: string): void {
  execFileSync('cp', ['-a', `${from}/.`, to]);
}

/** A vendor with everything published and its installer bundle; all by the real programs. */
export class Vendor {
  readonly folder: string;
  #stopRegistry: (() => Promise<void>) | null = null;

  private constructor(folder: string) {
    this.folder = folder;
  }

  /** Creates a private copy of the vendor that is built once per run. Its registry is not started. */
  static async create(): Promise<Vendor> {
    return Vendor.copyOf(await madeOnce('vendor', (folder) => new Vendor(folder).#build()));
  }

  /** Creates a private copy of a vendor's folder. */
  static copyOf(built: string): Vendor {
    const vendor = new Vendor(mkdtempSync(join(tmpdir(), 'hypersync e2e ')));
    copyTree(built, vendor.folder);
    return vendor;
  }

  /** Creates a vendor that has a workspace, and has built nothing. */
  static async empty(): Promise<Vendor> {
    const vendor = new Vendor(mkdtempSync(join(tmpdir(), 'hypersync e2e ')));
    await vendor.#init();
    return vendor;
  }

  /** The registry address that is built into the installer. */
  get address(): string {
    return (JSON.parse(readFileSync(this.path('vendor/vendor.json'), 'utf8')) as { registry: string }).registry;
  }

  /** The command that runs the installer. */
  get installer(): readonly [string, string] {
    return [process.execPath, this.path('hyper-install', 'hyper-install.mjs')];
  }

  path(...parts: string[]): string {
    return join(this.folder, ...parts);
  }

  /** Runs `hyper-publish`. Large builds get a process, because the bundler would keep its memory. */
  async publish(...args: string[]): Promise<Run> {
    const line = [...args, '-w', this.path('vendor'), '--passphrase-file', this.path('pass')];
    const done = isLargeBuild(args)
      ? await run(process.execPath, [join(CHECKOUT, 'packages/delivery/publisher/src/main.ts'), ...line])
      : withJson(await publisherInProcess(line, { clock: systemClock, env: bareEnvironment() }));
    if (done.code !== 0) throw new Error(`hyper-publish ${args.join(' ')} ended with ${done.code}:\n${done.stderr}`);
    return done;
  }

  /**
   * Publishes with only these mechanisms in the Advanced tier. A smaller tier takes less time to install, to verify
   * and to self-test.
   */
  publishAdvancedWith(mechanisms: readonly string[]): Promise<void> {
    return this.publishTiers({ advanced: mechanisms });
  }

  /** Publishes with only the given mechanisms in these tiers. */
  async publishTiers(mechanisms: Partial<Record<TierId, readonly string[]>>): Promise<void> {
    const all = loadCatalog();
    const tiers = all.tiers.map((tier) => ({ ...tier, mechanisms: mechanisms[tier.id] ?? tier.mechanisms }));
    const workspace = openWorkspace({ directory: this.path('vendor'), clock: systemClock });
    await publish(workspace, secretOf(PASSPHRASE), { catalog: { ...all, tiers } });
  }

  async license(tier: string): Promise<string> {
    const file = this.path(`${tier}.jwt`);
    await this.publish('license', 'issue', '--customer', 'Customer', '--tier', tier, '--out', file);
    return file;
  }

  /** Runs the installer on `root` with JSON output. In a test, its self-test runs only one plugin. */
  install(root: string, ...args: string[]): Promise<Run> {
    return this.#install(root, args, process.env['VITEST'] === undefined ? {} : SHORT_SELF_TEST);
  }

  installWithFullSelfTest(root: string, ...args: string[]): Promise<Run> {
    return this.#install(root, args, {});
  }

  runtime(root: string, ...args: string[]): Promise<Run> {
    return run(process.execPath, [this.path(root, 'current/runtime/runtime.mjs'), ...args, '--output', 'json']);
  }

  /**
   * Starts the registry as a process at the built-in address. All copies share that address, so only one test file may
   * call this. Others use `serveAt`.
   */
  async serve(): Promise<void> {
    const args = [
      join(CHECKOUT, 'registry/src/main.ts'),
      'serve',
      '--tree',
      this.path('vendor', 'tree'),
      ...quietlyAt(new URL(this.address).port),
    ];
    const server = new BackgroundProcess(process.execPath, [...NODE_FLAGS, ...args], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    await server.firstLine();
    this.#stopRegistry = () => server.stop();
  }

  /**
   * Starts the registry with TLS at another local address. Returns the installer flags that select it. It runs in this
   * process, so do not wait for its clients synchronously.
   */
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
    const flags = [
      '--tree',
      this.path('vendor', 'tree'),
      ...quietlyAt(port),
      '--host',
      host,
      '--origin',
      origin,
      ...tls,
    ];
    this.#stopRegistry = await serveRegistryInProcess(flags, { clock: systemClock, env: bareEnvironment() });
    return ['--registry', origin, '--ca', file('registry-ca.crt', authority.certificate)];
  }

  /** Runs `body` with the registry stopped, and counts connection attempts to its port. */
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

  #install(root: string, args: readonly string[], env: Record<string, string>): Promise<Run> {
    const [node, bundle] = this.installer;
    return run(node, [bundle, ...args, '--root', this.path(root), '--output', 'json'], env);
  }

  async #init(): Promise<void> {
    writeFileSync(this.path('pass'), `${PASSPHRASE}\n`, { mode: 0o600 });
    await this.publish('init', '--vendor', 'End to End', '--registry', `http://127.0.0.1:${await freePort()}`);
  }

  async #build(): Promise<void> {
    await this.#init();
    await this.publish('build');
    await this.publish('publish');
    await this.publish('installer', '--out', this.folder);
  }

  async #stop(): Promise<void> {
    const stop = this.#stopRegistry;
    this.#stopRegistry = null;
    await stop?.();
  }
}
