/**
 * @file Tells what a build can do. A version number says nothing about that, because each vendor chooses its own
 * numbers.
 */
import { declaredCapabilities, type Build, type RuntimeCapabilities } from './declaration.ts';
import { releasedRuntime } from './released.ts';

export {
  capabilityPath,
  declaredFormats,
  downtimeOf,
  formatFiles,
  hasSafeDefaults,
  hasSetupDryRun,
  oldestServedVersion,
  type Build,
  type RuntimeCapabilities,
} from './declaration.ts';
export { releasedPluginFeatureVersion } from './released.ts';

/** Returns what a runtime declares, or else what the release that it was built from can do. */
export function runtimeCapabilities(build: Build): RuntimeCapabilities {
  return declaredCapabilities(build) ?? releasedRuntime(build);
}
