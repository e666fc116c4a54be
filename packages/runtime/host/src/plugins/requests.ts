import type { AdmittedPlugin } from './admission.ts';

/** Whether the plugin's sandbox can decode `request` inputs. Its descriptor says which of them it accepts. */
export function acceptsRequests(plugin: AdmittedPlugin): boolean {
  return plugin.predatesRequests !== true;
}
