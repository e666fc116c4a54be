/**
 * @file What a process does when its peers refuse it because another one has its name. Two processes that sign with one
 * key contradict each other, which costs the member its seat and its stake.
 */
import type { NodeId } from '@hypersync/interface';
import { parseDuplicate } from '@hypersync/network';
import { connectedOf, isCredible, isQuorum, knownClusterOf, othersOf } from './knowledge.ts';
import { peerOf } from './peer.ts';
import { votes, type Draft, type Lifecycle } from './state.ts';

/** Whether the node may send its mechanism's messages. */
export function maySign(node: Lifecycle): boolean {
  return votes(node) && node.contestedSince === null;
}

/**
 * Silences a member of a Byzantine mechanism from the first refusal as a duplicate until it is connected to a quorum.
 * The silence outlasts the refusal, because a peer that restarts accepts whichever process calls first. Two processes
 * cannot both reach a quorum, and the honest members are one, so a faulty member's refusal silences nobody for long.
 */
export function noteContest(node: Draft): void {
  const { facts, setup, contestedSince } = node;
  if (contestedSince === null && facts.links.every((link) => parseDuplicate(link) === null)) return;
  const applies = votes(node) && knownClusterOf(node).faults.model === 'byzantine';
  const isContested = applies && !isQuorum(node, [setup.self, ...connectedOf(node)]);
  node.contestedSince = isContested ? (contestedSince ?? facts.now) : null;
}

/** Returns the members that have proof that another process runs under this node's name. */
export function witnessesOfDuplicate(node: Lifecycle): readonly NodeId[] {
  const refusing = node.facts.links.filter((link) => parseDuplicate(link) === 'proven').map(({ id }) => id);
  return refusing.length === 0 ? [] : refusing.filter((id) => othersOf(node).includes(id));
}

/**
 * Whether this process is the one of two that must give up its votes. A credible set of peers must have proof that both
 * run. Under crash faults that is any one peer, which may have restarted and met the copy first. A peer that has once
 * accepted this process therefore counts only if the other members are no quorum.
 */
export function isProvenCopy(node: Lifecycle): boolean {
  const witnesses = witnessesOfDuplicate(node);
  if (!isCredible(node, witnesses)) return false;
  const strangers = witnesses.filter((id) => peerOf(node, id).introduction === null);
  const remaining = othersOf(node).filter((id) => !witnesses.includes(id));
  return isCredible(node, strangers) || !isQuorum(node, [node.setup.self, ...remaining]);
}
