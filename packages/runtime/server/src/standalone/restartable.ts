import { codes, HyperSyncError } from '@hypersync/base';
import type { Host, Node } from '@hypersync/host';

/**
 * Refuses a migration to a mechanism that has been uninstalled since the node started, because the node could not start
 * again. Returns a function that removes the check.
 */
export function keepRestartable(host: Host, node: Node): () => void {
  return node.epochChecks.add(async ({ mechanism }) => {
    // A cluster that already runs the mechanism must still be able to change its members.
    if (node.isMember && node.descriptor.id === mechanism) return;
    const active = host.activeGeneration?.() ?? null;
    if (active === null || active.mechanisms.includes(mechanism)) return;
    // If the plugin is quarantined, this throws an error that says more than the one below.
    await host.plugin(mechanism).assertLoadable?.();
    throw new HyperSyncError(
      codes.mechanismNotInstalled,
      `Generation ${active.id}, which is now installed, has no plugin for ${mechanism}, so the node could not restart with it.`,
      { hint: `Install a tier and release with ${mechanism} first.` },
    );
  });
}
