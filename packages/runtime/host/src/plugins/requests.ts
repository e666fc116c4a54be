import type { OperationSpec } from '@hypersync/interface';
import type { AdmittedPlugin } from './admission.ts';

/** Whether the plugin's sandbox can decode `request` inputs. Its descriptor says which of them it accepts. */
export function acceptsRequests(plugin: AdmittedPlugin): boolean {
  return plugin.predatesRequests !== true;
}

/** Whether the plugin answers `get`, `scan`, `delete` and `import`. */
export function isKeyed(plugin: AdmittedPlugin): boolean {
  return acceptsRequests(plugin) && plugin.descriptor.capabilities.keyed !== undefined;
}

/** Whether the plugin answers `scan` and `import`. */
export function exportsState(plugin: AdmittedPlugin): boolean {
  return isKeyed(plugin) || (acceptsRequests(plugin) && plugin.descriptor.capabilities.exports === true);
}

/** Returns the plugin's own operations by name. */
export function operationsOf(plugin: AdmittedPlugin): Readonly<Record<string, OperationSpec>> {
  return acceptsRequests(plugin) ? (plugin.descriptor.api ?? {}) : {};
}
