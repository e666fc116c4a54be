import type { OperationSpec } from '@hypersync/interface';
import type { AdmittedPlugin } from './admission.ts';

/** Whether the plugin answers `get`, `scan`, `delete` and `import`. */
export function isKeyed(plugin: AdmittedPlugin): boolean {
  return plugin.descriptor.capabilities.keyed !== undefined;
}

/** Whether the plugin answers `scan` and `import`. */
export function exportsState(plugin: AdmittedPlugin): boolean {
  return isKeyed(plugin) || plugin.descriptor.capabilities.exports === true;
}

/** Returns the plugin's own operations by name. */
export function operationsOf(plugin: AdmittedPlugin): Readonly<Record<string, OperationSpec>> {
  return plugin.descriptor.api ?? {};
}
