/** @file The rules that keep a node from voting with an incarnation that the cluster has not admitted. */
import { sha512Hex, toUtf8 } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { Epoch } from '../epoch/epoch.ts';
import { foundingEpochOf, hasIdentity, incarnationIn, withIdentity } from '../epoch/identity.ts';
import type { IdentityView } from './view.ts';

/** With `replaced`, another incarnation has taken the place of the one with which the node has been voting. */
type Entry = 'allowed' | 'refused' | 'replaced';

/**
 * Judges whether a node may enter a later epoch that lists it. This alone keeps a blank node from voting as its former
 * self. The peers check it too, but only those that have met the former incarnation.
 *
 * @param hasVoted Whether the node has taken part in its epoch with its present incarnation.
 */
export function judgeEntry(view: IdentityView, epoch: Epoch, hasVoted: boolean): Entry {
  const named = incarnationIn(epoch, view.node.self);
  if (hasVoted) return named === null || named === view.incarnation ? 'allowed' : 'replaced';

  const own = view.node.member()?.genesis.epoch;
  const keepsOwnWrites = view.standing === 'lost' && !view.awaitsAdmission && hasIdentity(own ?? {});
  if (keepsOwnWrites || epoch.number <= view.node.storage.storageIds.stateLostInEpoch) return 'refused';
  if (named !== null) return named === view.incarnation ? 'allowed' : 'refused';
  return hasUnusedPlace(view, epoch) ? 'allowed' : 'refused';
}

/** Whether an epoch takes any incarnation of this node, and none seems to have entered it. */
function hasUnusedPlace(view: IdentityView, epoch: Epoch): boolean {
  if (hasIdentity(epoch) && epoch.number !== foundingEpochOf(epoch)) return false;
  const objectors = view.reports.where((report) => report.epoch === epoch.number && view.isObjection(report));
  return epoch.number > view.lastEpoch && !view.isCredible(objectors);
}

/**
 * Adds the cluster's ID and the incarnations of new members to the request for the next epoch. A cluster without an ID
 * derives one from its members' random incarnations, so that the requests of several members are the same.
 */
export function identifyEpoch(view: IdentityView, current: Epoch, next: Epoch): Epoch {
  if (!hasIdentity(next)) return next;
  const reported = new Map<NodeId, string>();
  for (const { id } of next.members) {
    const incarnation = id === view.node.self ? view.incarnation : view.reports.of(id)?.incarnation;
    if (incarnation !== undefined) reported.set(id, incarnation);
  }
  const clusterId = view.clusterId ?? sha512Hex(toUtf8([...reported.values()].join())).slice(0, 32);
  if (hasIdentity(current)) for (const { id } of current.members) reported.delete(id);
  return withIdentity(next, { ...current, clusterId }, reported);
}
