/** @file Runs the working tree's `hypersync` in the test's own process, which costs a fraction of a new process. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { systemClock, systemRandom } from '@hypersync/base';
import { openHost, type Host, type TrustAnchor } from '@hypersync/host';
import { programWith } from '../../packages/runtime/cli/test/program.ts';
import type { Stop } from './programs.ts';

/** Verifies and opens an installation with the trust anchor of its own runtime. */
export async function openInstallation(root: string): Promise<Host> {
  const library = pathToFileURL(join(root, 'current/runtime/host.mjs')).href;
  const { anchor } = (await import(library)) as { readonly anchor: TrustAnchor };
  return openHost({ root, anchor });
}

/** Starts a server with the plugins of `host`, and resolves once it has printed its first line. `host` stays open. */
export async function startInProcess(host: Host, ...args: readonly string[]): Promise<Stop> {
  const interrupted = new AbortController();
  const started = Promise.withResolvers<void>();
  const environment = {
    clock: systemClock,
    random: systemRandom,
    interrupted: interrupted.signal,
    stdout: { write: () => started.resolve() },
  };
  const ended = programWith(environment, Promise.resolve({ ...host, close() {} }), ...args);
  void ended.then(({ code, err }) => started.reject(new Error(`${args.join(' ')} exited with ${code}:\n${err}`)));
  await started.promise;
  return async () => {
    interrupted.abort();
    await ended;
  };
}
