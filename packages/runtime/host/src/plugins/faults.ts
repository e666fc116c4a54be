import { codes, isHyperSyncError } from '@hypersync/base';

const FAULTS: ReadonlySet<string> = new Set([
  codes.pluginLoadFailed,
  codes.pluginViolatedInterface,
  codes.pluginTimeout,
  codes.pluginTerminated,
]);

/** Whether an error shows that a plugin has thrown, hung, run out of memory or broken an invariant. */
export function isPluginFault(thrown: unknown): boolean {
  if (!isHyperSyncError(thrown)) return false;
  const { code, details, cause } = thrown;
  // A node wraps a broken invariant in its own report.
  return code === codes.invariantBroken ? 'plugin' in details || isPluginFault(cause) : FAULTS.has(code);
}
