import { fileURLToPath } from 'node:url';
import { rolldown } from 'rolldown';
import type { SandboxCode } from '../src/sandbox/plugin-worker.ts';

const root = fileURLToPath(new URL('../../../..', import.meta.url));

/**
 * Bundles a self-contained module, as the publisher does. `replace` gives an absolute path and the text to use for that
 * file.
 */
export async function bundle(
  input: string,
  options: { platform?: 'neutral' | 'node'; replace?: readonly [path: string, text: string] } = {},
): Promise<string> {
  const [path, text] = options.replace ?? ['', ''];
  const build = await rolldown({
    input,
    cwd: root,
    platform: options.platform ?? 'neutral',
    tsconfig: false,
    logLevel: 'silent',
    plugins: [{ name: 'replace', load: (id) => (id === path ? text : null) }],
  });
  try {
    const { output } = await build.generate({ format: 'esm', codeSplitting: false });
    if (output.length !== 1) throw new Error(`${input}: ${output.length} files`);
    return output[0].code;
  } finally {
    await build.close();
  }
}

let parts: Promise<SandboxCode> | undefined;

/** Returns the source text of the worker and the prelude, bundled once per process. */
export function runtimeParts(): Promise<SandboxCode> {
  parts ??= Promise.all([
    bundle('packages/runtime/host/src/sandbox/worker.ts', { platform: 'node' }),
    bundle('packages/runtime/host/src/sandbox/prelude/index.ts'),
  ]).then(([worker, prelude]) => ({ worker, prelude }));
  return parts;
}
