/** @file Runs the released and the current programs. */
import { join } from 'node:path';
import { freePort } from '../../../packages/runtime/network/src/index.ts';
import { NODE_FLAGS } from '../../e2e/harness/node-flags.ts';
import { run, type Run } from '../../e2e/harness/vendor.ts';
import {
  publisherInProcess,
  registryInProcess,
  serveRegistryInProcess,
  type Surroundings,
} from '../../harness/in-process.ts';
import { BackgroundProcess } from '../../harness/process.ts';
import { CURRENT, type Checkout } from './checkout.ts';

export interface Server {
  readonly stop: (signal?: NodeJS.Signals) => Promise<void>;
  /** Returns what it has printed so far. */
  readonly output: () => string;
}

/** Keeps a REST API on loopback open. It is a variable, because the releases refuse an unknown key in `node.yaml`. */
export const OPEN_API = { CONSENSUS_OPEN_API: 'true' };

const IN_PROCESS = { 'hyper-publish': publisherInProcess, 'hyper-registry': registryInProcess };

/** Runs programs with additional environment variables, and with a wall clock that is ahead by `offsetMs`. */
export class Shell {
  readonly #offsetMs: number;
  readonly #surroundings: Surroundings;

  constructor(env: Readonly<Record<string, string>> = {}, offsetMs = 0) {
    this.#offsetMs = offsetMs;
    this.#surroundings = { env: { ...OPEN_API, ...env }, clock: { now: () => Date.now() + offsetMs } };
  }

  /**
   * Returns a shell whose programs have a wall clock that is ahead by `offsetMs`.
   * @param preloads The names of further modules in this folder that each program loads first.
   */
  static shiftedBy(offsetMs: number, ...preloads: readonly string[]): Shell {
    const flags = [`clock.mjs?${offsetMs}`, ...preloads].map(
      (name) => `--import=${new URL(name, import.meta.url).href}`,
    );
    return new Shell({ NODE_OPTIONS: flags.join(' ') }, offsetMs);
  }

  /** Returns a shell with the same clock and further environment variables. */
  with(env: Readonly<Record<string, string>>): Shell {
    return new Shell({ ...this.#surroundings.env, ...env }, this.#offsetMs);
  }

  /** The time of this shell's programs. */
  get now(): Date {
    return new Date(Date.now() + this.#offsetMs);
  }

  /** Like `output`, for a program of the working tree, which runs in this process. */
  async outputInProcess(program: keyof typeof IN_PROCESS, ...args: readonly string[]): Promise<Run['json']> {
    const { code, stdout, stderr } = await IN_PROCESS[program](
      withFlags(args, ['--output', 'json']),
      this.#surroundings,
    );
    if (code !== 0) throw new Error(`${program} ${args.join(' ')} exited with ${code}:\n${stdout}${stderr}`);
    return JSON.parse(stdout);
  }

  /** Runs an executable, and resolves whatever its exit code is. */
  run(program: string, ...args: readonly string[]): Promise<Run> {
    return run(program, args, this.#surroundings.env);
  }

  /** Runs a program with `--output json` and returns its result. Throws if it fails. */
  async output(script: string, ...args: readonly string[]): Promise<Run['json']> {
    const line = [script, ...withFlags(args, ['--output', 'json'])];
    const { code, json, stdout, stderr } = await run(process.execPath, line, this.#surroundings.env);
    if (code !== 0) throw new Error(`${script} ${args.join(' ')} exited with ${code}:\n${stdout}${stderr}`);
    return json;
  }

  /** Starts a server and resolves once it has printed its first line. */
  async startServer(script: string, ...args: readonly string[]): Promise<Server> {
    const env = { ...process.env, ...this.#surroundings.env };
    const server = new BackgroundProcess(process.execPath, [...NODE_FLAGS, script, ...args], { env });
    await server.firstLine();
    return { stop: (signal) => server.stop(signal), output: () => server.output() };
  }

  /** Serves a registry tree with the `hyper-registry` of a checkout while `use` runs. */
  async withRegistry<T>(checkout: Checkout, tree: string, use: (url: string) => Promise<T>): Promise<T> {
    const port = String(await freePort());
    const url = `http://127.0.0.1:${port}`;
    const flags = ['--port', port, '--origin', url, '--log-level', 'silent'];
    const stop =
      checkout === CURRENT
        ? await serveRegistryInProcess(['--tree', tree, ...flags], this.#surroundings)
        : (await this.startServer(checkout.program('hyper-registry'), 'serve', '--tree', tree, ...flags)).stop;
    try {
      return await use(url);
    } finally {
      await stop();
    }
  }
}

/** Runs a program on the real clock. See `Shell.output`. */
export function output(script: string, ...args: readonly string[]): Promise<Run['json']> {
  return new Shell().output(script, ...args);
}

/** Returns the `hypersync` program of an installation. */
export function runtimeOf(root: string): string {
  return join(root, 'current/runtime/runtime.mjs');
}

/** Adds flags to a command line, before its `--` if it has one. */
export function withFlags(args: readonly string[], flags: readonly string[]): readonly string[] {
  return args.toSpliced(args.includes('--') ? args.indexOf('--') : args.length, 0, ...flags);
}
