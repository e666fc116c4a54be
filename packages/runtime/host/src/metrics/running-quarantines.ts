import type { Node } from '../node/node.ts';
import type { Host } from '../plugins/host.ts';
import type { Quarantine } from '../plugins/quarantines.ts';

/** Returns the quarantined packages that a node is running. The node keeps running, but it could not start again. */
export async function runningQuarantines(host: Host, node: Node | null): Promise<readonly Quarantine[]> {
  if (node === null || !node.isMember) return [];
  return (await host.quarantines?.affecting(host.plugin(node.descriptor.id).entry)) ?? [];
}
