import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { freePort } from '../../../packages/runtime/network/src/primitives/free-port.ts';
import { BackgroundProcess } from '../../harness/process.ts';
import { copyInstallation, linkInstallation } from './installation.ts';
import { NODE_FLAGS } from './node-flags.ts';
import { removeTree } from './shared.ts';
import { run, type Run } from './vendor.ts';

interface LogLine {
  readonly event: string;
  readonly [fact: string]: unknown;
}

export interface Served {
  readonly process: ChildProcess;
  /** The JSON that the node printed at startup. */
  readonly first: { readonly api: string; readonly members: readonly string[] };
  /** Its log so far, line by line. */
  readonly log: readonly LogLine[];
  /** Resolves when the log contains this event. */
  until(event: string): Promise<void>;
  end(signal: NodeJS.Signals): Promise<number | null>;
}

const SAVE_COMPILE_CACHE = `--import=${new URL('../../harness/save-compile-cache.ts', import.meta.url).href}`;

/** Flags that put the REST API on any free port. */
export const ANY_PORT = ['--api-address', '127.0.0.1:0'];

/** A host with an installation of this checkout, on which nodes are started as processes. */
export class NodeHost {
  readonly folder = mkdtempSync(join(tmpdir(), 'hypersync nodes '));
  readonly #served = new Set<Served>();
  readonly #program = join(this.folder, 'root/current/runtime/runtime.mjs');
  #hasServed = false;

  /** Creates a host that shares its installation with other tests, and must not change it. */
  static async create(): Promise<NodeHost> {
    const host = new NodeHost();
    await linkInstallation(join(host.folder, 'root'));
    return host;
  }

  static async withOwnInstallation(): Promise<NodeHost> {
    const host = new NodeHost();
    await copyInstallation(join(host.folder, 'root'));
    return host;
  }

  hypersync(...args: string[]): Promise<Run> {
    return run(process.execPath, [this.#program, ...args, '--output', 'json']);
  }

  /** Runs a command with text output and the given environment variables. */
  typed(args: readonly string[], env: Record<string, string>): Promise<Run> {
    return run(process.execPath, [this.#program, ...args], env);
  }

  /** Starts a command without waiting for it to exit. */
  start(args: readonly string[], env: Readonly<Record<string, string>> = {}): BackgroundProcess {
    // The first node fills the compile cache for the others.
    const isFirstNode = args[0] === 'serve' && !this.#hasServed;
    this.#hasServed ||= isFirstNode;
    const flags = isFirstNode ? [...NODE_FLAGS, SAVE_COMPILE_CACHE] : NODE_FLAGS;
    return new BackgroundProcess(process.execPath, [...flags, this.#program, ...args, '--output', 'json'], {
      env: { ...process.env, ...env },
    });
  }

  /** Certificates and configurations for nodes on free ports, and for a client `app`. Returns the configurations. */
  async configure(
    cluster: string,
    {
      ids = ['n1', 'n2', 'n3'],
      mechanism = 'raft',
      role = 'write',
    }: { readonly ids?: readonly string[]; readonly mechanism?: string; readonly role?: string | null } = {},
  ): Promise<readonly string[]> {
    const nodes = (await Promise.all(ids.map(async (id) => `${id}=127.0.0.1:${await freePort()}`))).join();
    const out = join(this.folder, cluster);
    const clients = role === null ? [] : ['--clients', `app=${role}`];
    const flags = ['--nodes', nodes, ...clients, '--mechanism', mechanism, '--open-api'];
    const made = await this.hypersync('certs', ...flags, '--out', out);
    const { configurations } = made.json as { readonly configurations: readonly string[] };
    // By default the client port is the peer port plus 100, which another test's cluster may be using.
    for (const path of configurations) {
      const port = await freePort();
      writeFileSync(path, readFileSync(path, 'utf8').replace(/(?<=client_address: "127\.0\.0\.1:)\d+/, `${port}`));
    }
    return configurations;
  }

  async serve(configuration: string, env: Readonly<Record<string, string>> = {}): Promise<Served> {
    const node = this.start(['serve', '--config', configuration, ...ANY_PORT], env);
    const { child } = node;
    const log: LogLine[] = [];
    const lines = createInterface({ input: child.stderr! });
    // Errors are printed as plain text even with JSON output.
    lines.on('line', (line) => log.push(line.startsWith('{') ? (JSON.parse(line) as LogLine) : { event: line }));
    const first = await node.firstLine();
    const served: Served = {
      process: child,
      first: JSON.parse(first) as Served['first'],
      log,
      until: async (event) => {
        while (!log.some((line) => line.event === event)) await once(lines, 'line');
      },
      end: async (signal) => {
        this.#served.delete(served);
        child.kill(signal);
        return (await node.exited).code;
      },
    };
    this.#served.add(served);
    return served;
  }

  async remove(): Promise<void> {
    await Promise.all([...this.#served].map((served) => served.end('SIGKILL')));
    removeTree(this.folder);
  }
}
