/** @file What a build can do. Vendors choose the version numbers, so those say nothing about it. */
import { declaredCapabilities, type Build, type RuntimeCapabilities } from './declaration.ts';
import { releasedRuntime } from './released.ts';

export { capabilityPath, declaredFormats, formatFiles, type Build, type RuntimeCapabilities } from './declaration.ts';
export {
  isIdentifyingCall,
  isReleasedFeatureRefusal,
  releasedPeerFeatureVersion,
  releasedPluginFeatureVersion,
} from './released.ts';

/** Returns what a runtime declares, or else what the release that it was built from can do. */
export function runtimeCapabilities(build: Build): RuntimeCapabilities {
  return declaredCapabilities(build) ?? releasedRuntime(build);
}
