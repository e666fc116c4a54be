import { codes, HyperSyncError } from '@hypersync/base';
import type { CatalogEntry } from '@hypersync/manifest';

/** The members of a plugin that the publisher reads. The host validates the rest. */
export interface PluginModule {
  readonly descriptor: { readonly id: string; readonly interfaceVersion: string; readonly guarantee: string };
  readonly validateConfig?: (
    config: CatalogEntry['defaults'],
    nodes: number,
  ) => readonly { readonly key: string; readonly reason: string }[];
}

/**
 * Evaluates the bundle of the plugin whose source is `path`.
 * @throws HS-1708 if that fails.
 */
export async function loadPlugin(code: string, path: string): Promise<PluginModule> {
  try {
    const url = `data:text/javascript;base64,${Buffer.from(code).toString('base64')}`;
    return ((await import(url)) as { readonly default: PluginModule }).default;
  } catch (thrown) {
    // The cause is left out because its stack contains the whole bundle as a URL.
    throw new HyperSyncError(codes.packageNotSelfContained, `${path} fails when it is loaded: ${String(thrown)}`, {
      hint: 'Correct the code that runs at the top level of the module.',
    });
  }
}

/**
 * Checks a plugin against its catalog entry. A mismatch would fail the self-test of every installation of its tiers.
 * @throws HS-1713.
 */
export function checkCatalogEntry(plugin: PluginModule, entry: CatalogEntry, path: string): void {
  const refusal = (message: string): HyperSyncError =>
    new HyperSyncError(codes.invalidPackageSource, `${path} ${message}.`, {
      hint: 'Correct the plugin or its mechanism.yaml.',
    });
  const { guarantee } = plugin.descriptor;
  if (guarantee !== entry.guarantee)
    throw refusal(`declares the guarantee ${guarantee}, but its catalog entry says ${entry.guarantee}`);
  if (typeof plugin.validateConfig !== 'function') throw refusal('exports a plugin without validateConfig');
  const [problem] = plugin.validateConfig(entry.defaults, entry.profile.minNodes);
  if (problem !== undefined) throw refusal(`rejects ${problem.key} in the default configuration: ${problem.reason}`);
}
