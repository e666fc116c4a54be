/** @file Runs the released and the current programs as processes. */
import { join } from 'node:path';
import { freePort } from '../../packages/runtime/network/src/index.ts';
import { run, type Run } from '../e2e/harness/vendor.ts';
import { BackgroundProcess } from '../harness/process.ts';
import type { Checkout } from './checkout.ts';

export type Stop = (signal?: NodeJS.Signals) => Promise<void>;

/** Runs programs with additional environment variables. */
export class Shell {
  readonly env: Readonly<Record<string, string>>;

  constructor(env: Readonly<Record<string, string>> = {}) {
    this.env = env;
  }

  /** Returns a shell whose programs have a wall clock that is ahead by `offsetMs`. */
  static shiftedBy(offsetMs: number): Shell {
    return new Shell({ NODE_OPTIONS: `--import=${new URL(`clock.mjs?${offsetMs}`, import.meta.url).href}` });
  }

  /** Runs a program with `--output json` and returns its result. Throws if it fails. */
  async output(script: string, ...args: readonly string[]): Promise<Run['json']> {
    const line = [script, ...withFlags(args, ['--output', 'json'])];
    const { code, json, stdout, stderr } = await run(process.execPath, line, this.env);
    if (code !== 0) throw new Error(`${script} ${args.join(' ')} exited with ${code}:\n${stdout}${stderr}`);
    return json;
  }

  /** Starts a server and resolves once it has printed its first line. */
  async startServer(script: string, ...args: readonly string[]): Promise<Stop> {
    const env = { ...process.env, ...this.env };
    const server = new BackgroundProcess(process.execPath, [script, ...args], { env });
    await server.firstLine();
    return (signal) => server.stop(signal);
  }

  /** Serves a registry tree with the `hyper-registry` of a checkout while `use` runs. */
  async withRegistry<T>(checkout: Checkout, tree: string, use: (url: string) => Promise<T>): Promise<T> {
    const port = String(await freePort());
    const url = `http://127.0.0.1:${port}`;
    const flags = ['--tree', tree, '--port', port, '--origin', url, '--log-level', 'silent'];
    const stop = await this.startServer(checkout.program('hyper-registry'), 'serve', ...flags);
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
