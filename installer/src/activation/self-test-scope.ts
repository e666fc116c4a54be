import { canonicalJson, type JsonValue } from '@hypersync/base';
import type { TierManifest } from '@hypersync/manifest';
import type { GenerationSummary } from '@hypersync/store';
import type { Context } from '../context.ts';
import { readManifest } from '../installed.ts';
import type { Plan } from '../planning/plan.ts';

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
  // A manifest entry includes the plugin's default settings.
  const tested = new Set(readManifest(context, `generations/${base.id}/manifest.json`)?.plugins.map(textOf));
  const planned = new Set(plan.changes.filter(({ action }) => action !== 'remove').map(({ id }) => id));
  const plugins = manifest.plugins.filter(({ mechanism }) => planned.has(mechanism.id));
  const changed = plugins.filter((entry) => !kept.has(entry.mechanism.id) || !tested.has(textOf(entry)));
  // Run at least one, which shows that the runtime can load the new generation.
  return (changed.length > 0 ? changed : plugins.slice(0, 1)).map(({ mechanism }) => mechanism.id);
}

const textOf = (entry: object): string => canonicalJson(entry as JsonValue);
