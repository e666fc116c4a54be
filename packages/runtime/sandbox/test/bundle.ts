import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { rolldown } from 'rolldown';
import type { SandboxCode } from '../src/plugin-worker.ts';

const root = fileURLToPath(new URL('../../../..', import.meta.url));
const WORKER = 'packages/runtime/sandbox/src/worker.ts';
const PRELUDE = 'packages/runtime/sandbox/src/prelude';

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
  parts ??= Promise.all([bundle(WORKER, { platform: 'node' }), bundle(`${PRELUDE}/index.ts`)]).then(
    ([worker, prelude]) => ({ worker, prelude }),
  );
  return parts;
}

const NO_CHECKS =
  'export function checkEpoch() {}\nexport { checkEpoch as checkBuild, checkEpoch as checkSuccession, checkEpoch as checkUpgrade, checkEpoch as warmUp };';
let partsWithoutWarmUp: Promise<SandboxCode> | undefined;

/**
 * Returns the worker and a prelude that skips the check and warm-up before a migration, which costs more
 * than the few steps that a test takes afterwards.
 */
export function runtimePartsWithoutWarmUp(): Promise<SandboxCode> {
  const replace = [join(root, PRELUDE, 'check/scenarios.ts'), NO_CHECKS] as const;
  partsWithoutWarmUp ??= Promise.all([
    bundle(WORKER, { platform: 'node' }),
    bundle(`${PRELUDE}/index.ts`, { replace }),
  ]).then(([worker, prelude]) => ({ worker, prelude }));
  return partsWithoutWarmUp;
}
