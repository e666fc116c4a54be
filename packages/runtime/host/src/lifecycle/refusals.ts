/** @file What it means when peers refuse a node's calls because they do not list it as a member. */
import { codes } from '@hypersync/base';
import { parseNonMember } from '@hypersync/network';
import { includesHonestMember } from '../epoch/fault-model.ts';
import { clusterIdOf, knownClusterOf, lastEpochOf } from './knowledge.ts';
import type { Lifecycle, Link } from './state.ts';

/** Whether a peer has refused this node as a non-member of its own cluster. Another cluster cannot remove it. */
export function isRefusal(node: Lifecycle, link: Link): boolean {
  return link.problem?.startsWith(codes.peerNotAMember) === true && !isForeignRefusal(node, link);
}

export function isForeignRefusal(node: Lifecycle, link: Link): boolean {
  const [own, named] = [clusterIdOf(node), parseNonMember(link).clusterId];
  return own !== null && named !== null && named !== own;
}

/** Nodes that were removed together stay connected to each other, so one connection does not disprove a removal. */
export function isRefusedByLaterEpoch(node: Lifecycle, links = node.facts.links): boolean {
  const later = links.filter((link) => (parseNonMember(link).epoch ?? 0) > lastEpochOf(node));
  return isRefusedBy(node, later);
}

export function isRefusedBy(node: Lifecycle, links: readonly Link[]): boolean {
  const refusing = links.filter((link) => isRefusal(node, link)).map(({ id }) => id);
  return refusing.length > 0 && includesHonestMember(knownClusterOf(node), ({ id }) => refusing.includes(id));
}
