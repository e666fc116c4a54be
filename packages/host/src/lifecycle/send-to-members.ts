import type { Lane, NodeId } from '@hypersync/interface';
import type { Transport } from '@hypersync/network';
import type { Epoch } from '../epoch/epoch.ts';

/** To one member of an epoch, or to all others. */
export function sendToMembers(
  transport: Transport | null,
  { number, members }: Epoch,
  to: NodeId,
  bytes: Uint8Array,
  lane: Lane,
): void {
  if (transport === null) return;
  if (to !== 'all') return void transport.send(to, number, bytes, lane);
  for (const { id } of members) if (id !== transport.self) transport.send(id, number, bytes, lane);
}
