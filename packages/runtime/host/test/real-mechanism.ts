import type { PluginFixture } from './fixture-host.ts';
import { importPlugin } from './unsandboxed.ts';

/**
 * Returns one of this repository's mechanisms as a plugin that imports its sources. Unlike bundles, such plugins share
 * their libraries and so their compiled code. The real sandbox refuses them; see `bundledMechanism`.
 */
export async function realMechanism(id: string, profile: { minNodes?: number } = {}): Promise<PluginFixture> {
  // It is found by name, because the host imports no mechanism.
  const entry = new URL(`../../../mechanisms/${id}/src/index.ts`, import.meta.url);
  const source = `export { default } from ${JSON.stringify(entry.href)};`;
  return { source, descriptor: (await importPlugin(source)).descriptor, ...profile };
}
