/** @file Runs the working tree's `hypersync` in the test's own process, which costs a fraction of a new process. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { systemClock, systemRandom } from '@hypersync/base';
import { openHost, type Host, type TrustAnchor } from '@hypersync/host';
import type { Environment } from '../../../packages/cli/src/environment.ts';
import { programWith, type Finished } from '../../../packages/cli/test/program.ts';
import { UNSANDBOXED } from '../../../packages/runtime/host/test/unsandboxed.ts';
import type { Cluster } from './cluster.ts';
import { OPEN_API, type Server } from './programs.ts';

/** Verifies and opens an installation with the trust anchor of its own runtime. Its plugins run on this thread. */
export async function openInstallation(root: string): Promise<Host> {
  const library = pathToFileURL(join(root, 'current/runtime/host.mjs')).href;
  const { anchor } = (await import(library)) as { readonly anchor: TrustAnchor };
  return openHost({ root, anchor, parts: UNSANDBOXED });
}

/** Runs a command with `--output json` and returns its result. Throws if it fails. */
export async function outputInProcess(host: Host, ...args: readonly string[]): Promise<unknown> {
  const { code, out, err } = await run(host, [...args, '--output', 'json']);
  if (code !== 0) throw new Error(`${args.join(' ')} exited with ${code}:\n${out}${err}`);
  return JSON.parse(out);
}

/** Starts nodes of a cluster with the plugins of `host`, and waits until each is ready. */
export function startInProcess(
  host: Host,
  cluster: Cluster,
  ids: readonly string[] = cluster.ids,
  ...settings: readonly string[]
): Promise<void> {
  return cluster.startWith(ids, (...args) => serveInProcess(host, ...args, ...settings));
}

/** Starts a server with the plugins of `host`, and resolves once it has printed its first line. */
export async function serveInProcess(host: Host, ...args: readonly string[]): Promise<Server> {
  const interrupted = new AbortController();
  const started = Promise.withResolvers<void>();
  let log = '';
  const stderr = { write: (text: string) => void (log += text) };
  const ended = run(host, args, {
    stderr,
    interrupted: interrupted.signal,
    stdout: { write: () => started.resolve() },
  });
  void ended.then(
    ({ code }) => started.reject(new Error(`${args.join(' ')} exited with ${code}:\n${log}`)),
    started.reject,
  );
  await started.promise;
  const stop = async (): Promise<void> => {
    interrupted.abort();
    await ended;
  };
  return { stop, output: () => log };
}

/** Runs a command line on the real clock. The commands share `host`, so none may close it. */
function run(host: Host, args: readonly string[], changes: Partial<Environment> = {}): Promise<Finished> {
  const shared = Promise.resolve({ ...host, close() {} });
  return programWith({ clock: systemClock, random: systemRandom, env: OPEN_API, ...changes }, shared, ...args);
}
