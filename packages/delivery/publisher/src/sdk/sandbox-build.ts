/** @file Bundles an author's plugin with a source map, and runs it in the sandbox of a checkout. */
import { isBuiltin, SourceMap } from 'node:module';
import { join, relative, resolve, sep } from 'node:path';
import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { DEFAULT_LIMITS, PluginWorker, stackOf } from '@hypersync/sandbox';
import { rolldown } from 'rolldown';
import { Parser } from 'tar';
import { bundle } from '../build/bundle.ts';

/** The time limits only have to end an endless loop, even on a busy machine. */
const LIMITS = { ...DEFAULT_LIMITS, loadTimeoutMs: 120_000, stepTimeoutMs: 20_000 };

/** Lends `use` a worker thread, which starts again if a plugin has ended it. */
export async function withSandbox<T>(checkout: string, use: (open: () => PluginWorker) => Promise<T>): Promise<T> {
  const textOf = async (path: string, kind: 'plugin' | 'program'): Promise<string> => {
    const entries = { code: join(checkout, 'packages/runtime/sandbox/src', path) };
    const { files } = await bundle({ checkout, entries, replace: new Map(), kind, chunks: false, readable: true });
    return files.get('code.mjs') ?? '';
  };
  const code = { worker: await textOf('worker.ts', 'program'), prelude: await textOf('prelude/index.ts', 'plugin') };
  let worker: PluginWorker | undefined;
  try {
    return await use(() => (worker = worker?.ended === null ? worker : new PluginWorker(code, LIMITS)));
  } finally {
    await worker?.terminate(new HyperSyncError(codes.clusterStopped, 'The checks have finished.'));
  }
}

export interface MappedPlugin {
  readonly module: Uint8Array;
  /** Returns the innermost line of the author's own sources on an error's stack, such as `src/replica.ts:12`. */
  readonly placeOf: (error: HyperSyncError) => string | null;
}

/**
 * Bundles a mechanism's folder. As in a build, its imports of HyperSync come from the checkout.
 * @throws HS-1708 if that fails.
 */
export async function bundleWithMap(checkout: string, directory: string): Promise<MappedPlugin> {
  // This refuses the imports that a build refuses, but gives no source map.
  const entries = { plugin: join(directory, 'src/index.ts') };
  await bundle({ checkout, entries, replace: new Map(), kind: 'plugin', outside: true });
  await using build = await rolldown({
    cwd: directory,
    input: 'src/index.ts',
    platform: 'neutral',
    tsconfig: false,
    resolve: { mainFields: ['module', 'main'] },
    external: (id) => isBuiltin(id),
    logLevel: 'silent',
    plugins: {
      name: 'hypersync-imports',
      resolveId(id) {
        const isOurs = /^@hypersync\/(base|interface|consensus-kit|governance)(\/|$)/.test(id);
        return isOurs ? this.resolve(id, join(checkout, 'package.json')) : null;
      },
    },
  });
  const { output } = await build.generate({ dir: directory, format: 'esm', codeSplitting: false, sourcemap: 'hidden' });
  const map = new SourceMap(JSON.parse(String(output[0].map?.toString())));
  return {
    module: toUtf8(output[0].code),
    placeOf(error) {
      const places = stackOf(error).flatMap(({ line, column }) => {
        const entry = map.findEntry(line - 1, column - 1);
        if (!('originalSource' in entry)) return [];
        return [`${relative(directory, resolve(directory, entry.originalSource))}:${entry.originalLine + 1}`];
      });
      return places.find((place) => place.startsWith(`src${sep}`)) ?? places[0] ?? null;
    },
  };
}

/** Returns the `plugin.mjs` of a plugin's tarball, which is empty if there is none. */
export function pluginModuleIn(tarball: Uint8Array): Uint8Array {
  const chunks: Buffer[] = [];
  const parser = new Parser({
    filter: (path) => path === 'package/plugin.mjs',
    onReadEntry: (entry) => entry.on('data', (chunk) => chunks.push(chunk)),
  });
  parser.on('error', () => (chunks.length = 0));
  parser.end(Buffer.from(tarball));
  return Buffer.concat(chunks);
}
