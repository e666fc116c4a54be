/**
 * @file A sealed state has only the events that a read returns, and invalidates the subscribers' cursors. An epoch that
 * is too old to be continued by a majority therefore ends with a seal, which every member that stays takes part in, but
 * each then keeps its own log instead of importing the sealed state.
 */
import type { Epoch } from '../../epoch/epoch.ts';
import { canContinueWith, isContinuable } from '../../epoch/lineage.ts';
import type { EpochMember } from '../../member/epoch-member.ts';
import { hasEvents } from './losses.ts';

/** Whether the members can keep their logs, and so their events, in the raise to `next`. */
export function canKeepEvents(member: EpochMember, next: Epoch): boolean {
  const { genesis, descriptor } = member;
  if (!hasEvents(descriptor) || isContinuable(member)) return false;
  const raised = { ...genesis, epoch: { ...genesis.epoch, featureVersion: next.featureVersion! } };
  return canContinueWith({ genesis: raised, descriptor }, next);
}
