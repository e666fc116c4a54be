/** @file Runs the released and the current programs as processes. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { freePort } from '../../packages/runtime/network/src/index.ts';
import { run, type Run } from '../e2e/harness/vendor.ts';
import type { Checkout } from './checkout.ts';

export type Stop = (signal?: NodeJS.Signals) => Promise<void>;

/** Runs a program with `--output json` and returns its result. Throws if it fails. */
export async function output(script: string, ...args: readonly string[]): Promise<Run['json']> {
  const { code, json, stdout, stderr } = await run(process.execPath, [script, ...args, '--output', 'json']);
  if (code !== 0) throw new Error(`${script} ${args.join(' ')} exited with ${code}:\n${stdout}${stderr}`);
  return json;
}

/** Returns the `hypersync` program of an installation. */
export function runtimeOf(root: string): string {
  return join(root, 'current/runtime/runtime.mjs');
}

/** Starts a server and resolves once it has printed its first line. */
export async function startServer(script: string, ...args: readonly string[]): Promise<Stop> {
  const child = spawn(process.execPath, [script, ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
  let log = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (log += text));
  const closed = once(child, 'close');
  const [first] = await Promise.race([once(child.stdout, 'data'), closed]);
  if (!Buffer.isBuffer(first)) throw new Error(`${script} ${args.join(' ')} exited with ${first}:\n${log}`);
  return async (signal = 'SIGTERM') => {
    child.kill(signal);
    await closed;
  };
}

/** Serves a registry tree with the `hyper-registry` of a checkout while `use` runs. */
export async function withRegistry<T>(checkout: Checkout, tree: string, use: (url: string) => Promise<T>): Promise<T> {
  const port = String(await freePort());
  const url = `http://127.0.0.1:${port}`;
  const flags = ['--tree', tree, '--port', port, '--origin', url, '--log-level', 'silent'];
  const stop = await startServer(checkout.program('hyper-registry'), 'serve', ...flags);
  try {
    return await use(url);
  } finally {
    await stop();
  }
}
