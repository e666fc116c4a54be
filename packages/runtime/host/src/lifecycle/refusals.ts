/** @file What it means when peers refuse a node's calls because they do not list it as a member. */
import { codes } from '@hypersync/base';
import { parseExpulsion, parseNonMember, type Expulsion } from '@hypersync/network';
import { includesHonestMember } from '../epoch/fault-model.ts';
import { refusalCodeOf } from '../primitives/link-problems.ts';
import { clusterIdOf, knownClusterOf, lastEpochOf } from './knowledge.ts';
import type { Lifecycle, Link } from './state.ts';

/**
 * Whether a peer has refused this node as a non-member of its own cluster. A refusal from another cluster does not
 * count.
 */
export function isRefusal(node: Lifecycle, link: Link): boolean {
  return refusalCodeOf(link.problem) === codes.peerNotAMember && !isForeignRefusal(node, link);
}

/** Whether a peer's refusal names another cluster than that of this node. */
export function isForeignRefusal(node: Lifecycle, link: Link): boolean {
  const [own, named] = [clusterIdOf(node), parseNonMember(link).clusterId];
  return own !== null && named !== null && named !== own;
}

/**
 * Whether enough members of a later epoch refuse this node. Open connections do not disprove that, because nodes that
 * were removed together stay connected to each other.
 */
export function isRefusedByLaterEpoch(node: Lifecycle, links = node.facts.links): boolean {
  const later = links.filter((link) => !link.connected && (parseNonMember(link).epoch ?? 0) > lastEpochOf(node));
  return isRefusedBy(node, later);
}

/** Whether so many members refuse this node on these links that at least one of them must be honest. */
export function isRefusedBy(node: Lifecycle, links: readonly Link[]): boolean {
  const refusing = links.filter((link) => isRefusal(node, link)).map(({ id }) => id);
  return refusing.length > 0 && includesHonestMember(knownClusterOf(node), ({ id }) => refusing.includes(id));
}

/** Returns the conviction in this node's last epoch or a later one that a credible set of refusals names, or null. */
export function confirmedExpulsionOf(node: Lifecycle): Expulsion | null {
  const groups = Map.groupBy(node.facts.links, (link) => JSON.stringify(parseExpulsion(link)));
  for (const links of groups.values()) {
    const expulsion = parseExpulsion(links[0]!);
    if (expulsion !== null && expulsion.epoch >= lastEpochOf(node) && isRefusedBy(node, links)) return expulsion;
  }
  return null;
}
