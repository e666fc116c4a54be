/**
 * @file Runs built plugins in the sandbox that hosts use. A plugin must not run in the publisher's own realm, which
 * holds the signing keys.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { codes, HyperSyncError } from '@hypersync/base';
import { DEFAULT_LIMITS, PluginWorker, type SandboxCode } from '@hypersync/sandbox';
import { ownCheckout } from '../own-checkout.ts';
import { bundle } from './bundle.ts';

/** The file with the `SandboxCode` of the npm package, relative to its root. A checkout bundles that code on demand. */
export const SANDBOX_FILE = 'deployment/dist/sandbox.json';

/** A check takes seconds. The limit only has to end an endless loop, even on a machine that is busy with builds. */
const LIMITS = { ...DEFAULT_LIMITS, loadTimeoutMs: 120_000, stepTimeoutMs: 20_000 };

/** Returns a worker that is running. */
export type OpenWorker = () => PluginWorker;

/** Bundles the sandbox of a checkout. */
export async function bundleSandbox(checkout: string): Promise<SandboxCode> {
  const textOf = async (path: string, kind: 'plugin' | 'program'): Promise<string> => {
    const entries = { code: join(checkout, 'packages/runtime/sandbox/src', path) };
    const { files } = await bundle({ checkout, entries, replace: new Map(), kind, chunks: false, readable: true });
    return files.get('code.mjs') ?? '';
  };
  const [worker, prelude] = await Promise.all([textOf('worker.ts', 'program'), textOf('prelude/index.ts', 'plugin')]);
  return { worker, prelude };
}

let ownCode: Promise<SandboxCode> | undefined;

async function readOwnCode(): Promise<SandboxCode> {
  if (import.meta.filename.endsWith('.ts')) return bundleSandbox(ownCheckout());
  // The publisher's own package contains this file, which holds the result of `bundleSandbox`.
  return JSON.parse(readFileSync(join(ownCheckout(), SANDBOX_FILE), 'utf8')) as SandboxCode;
}

/**
 * Calls `use` with access to a sandbox worker, and ends the worker afterwards. The worker starts when it is first
 * needed, and starts again if a plugin has ended it.
 */
export async function withSandbox<T>(use: (open: OpenWorker) => Promise<T>): Promise<T> {
  const code = await (ownCode ??= readOwnCode());
  const workers: PluginWorker[] = [];
  try {
    return await use(() => {
      if (workers.at(-1)?.ended !== null) workers.push(new PluginWorker(code, LIMITS));
      return workers.at(-1)!;
    });
  } finally {
    await workers.at(-1)?.terminate(new HyperSyncError(codes.clusterStopped, 'The checks have finished.'));
  }
}
