import type { NodeId } from '@hypersync/interface';
import type { EpochMember } from '../member/epoch-member.ts';

interface StoppingNode {
  readonly id: NodeId;
  readonly member: EpochMember;
  readonly leader: NodeId | null;
  until(condition: () => boolean, timeoutMs: number): Promise<boolean>;
}

/**
 * Hands the leadership over or announces the departure, and waits for pending requests. Each of the two waits lasts at
 * most `drainMs`.
 */
export async function drain(node: StoppingNode, drainMs: number): Promise<void> {
  const { driver, descriptor } = node.member;
  if (driver.ended !== null) return;
  const { leader: hasLeader, transfer, resign } = descriptor.capabilities;
  const shouldTransfer = !hasLeader || node.leader === node.id;
  if (shouldTransfer && node.member.genesis.epoch.members.length > 1 && (transfer === true || resign === true)) {
    void driver.transfer(null);
    await node.until(() => node.leader !== node.id, drainMs);
  }
  await node.until(() => driver.pendingRequests === 0, drainMs);
}
