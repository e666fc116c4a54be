import { canonicalJson, type JsonValue } from '@hypersync/base';
import type { TierManifest } from '@hypersync/manifest';
import type { GenerationSummary } from '@hypersync/store';
import type { Context } from './context.ts';
import type { Plan } from './plan.ts';

const MAX_MANIFEST_BYTES = 1 << 22;

/**
 * Returns the mechanisms that the self-test of a planned generation must run, or null for all of them. A plugin is
 * skipped if the same bytes and settings passed in the base generation, with the same runtime and Node.js version.
 */
export function mechanismsToTest(
  context: Context,
  plan: Plan,
  manifest: TierManifest,
  base: GenerationSummary | undefined,
): readonly string[] | null {
  if (base?.health !== 'healthy' || base.testedWith !== context.environment.machine.node) return null;
  const kept = new Set(plan.changes.filter(({ action }) => action === 'keep').map(({ id }) => id));
  if (!kept.has('runtime')) return null;
  const tested = testedEntries(context, base.id);
  const planned = new Set(plan.changes.filter(({ action }) => action !== 'remove').map(({ id }) => id));
  const plugins = manifest.plugins.filter(({ mechanism }) => planned.has(mechanism.id));
  const changed = plugins.filter((entry) => !kept.has(entry.mechanism.id) || !tested.has(textOf(entry)));
  // Run at least one, which shows that the runtime can load the new generation.
  return (changed.length > 0 ? changed : plugins.slice(0, 1)).map(({ mechanism }) => mechanism.id);
}

/** The manifest entries of a generation. They include each plugin's default settings. */
function testedEntries({ environment, store }: Context, generation: number): ReadonlySet<string> {
  try {
    const bytes = environment.fs.readFile(`${store.root}/generations/${generation}/manifest.json`, MAX_MANIFEST_BYTES);
    return new Set((JSON.parse(Buffer.from(bytes).toString()) as TierManifest).plugins.map(textOf));
  } catch {
    // A damaged manifest proves nothing, so every plugin is tested.
    return new Set();
  }
}

const textOf = (entry: object): string => canonicalJson(entry as JsonValue);
