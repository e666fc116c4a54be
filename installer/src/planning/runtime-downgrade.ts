import { runtimeCapabilities, type Build } from '@hypersync/manifest/builds';

/**
 * Returns a warning if switching between these runtimes drops support for a feature version; otherwise null. It
 * covers the nodes whose data directories the installer cannot find.
 */
export function featureVersionWarning(from: Build | undefined, to: Build): string | null {
  const { featureVersion } = runtimeCapabilities(to);
  if (from === undefined || runtimeCapabilities(from).featureVersion <= featureVersion) return null;
  return `runtime ${to.version} cannot start a node whose cluster is at feature version ${featureVersion + 1} or later, as is every cluster that runtime ${from.version} has formed or raised; it refuses the data directory and leaves it unchanged. Check with hypersync status before you restart a node`;
}
