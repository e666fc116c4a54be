import { NO_SESSION_ID, type Input, type NodeId } from '@hypersync/interface';
import {
  allMembers,
  decodeConfiguration,
  encodeConfiguration,
  fromMembership,
  hasId,
  isJoint,
  isVoter,
  membershipOf,
  sameVoters,
  stable,
  type Configuration,
} from './configuration.ts';
import { becomeFollower } from './election.ts';
import type { Entry } from './entry.ts';
import type { Change, Proposal } from './node-types.ts';
import { send, type RaftNode } from './node.ts';
import { newProgress } from './progress.ts';
import { CERTAIN_TO_COMMIT, enqueue, resolveCommitted } from './proposals.ts';
import { appendOwn } from './replication.ts';
import { beginTransfer, successor } from './transfer.ts';

/** Submits a membership change like a proposal. */
export function onReconfigure(node: RaftNode, input: Extract<Input<'total-order'>, { t: 'reconfigure' }>): void {
  const { ticket } = input;
  node.fx.open(ticket);
  const target = fromMembership(input.membership);
  if (target === null) return node.fx.reject(ticket, 'invalid');
  enqueue(node, { ticket, kind: 'config', session: NO_SESSION_ID, sequence: 0, value: encodeConfiguration(target) });
}

/**
 * Advances a membership change: new members catch up as learners (thesis 4.2.1), then the leader appends the joint
 * configuration, and then the final one. It first waits for an entry of its own term to commit, because otherwise an
 * older configuration could resurface (raft-dev mailing list, 2015).
 */
export function advanceChange(node: RaftNode): void {
  const { log, change } = node;
  if (change === null && !isJoint(log.configuration)) return;
  if (change !== null && node.now >= change.deadline) return abandon(node, change);
  if (log.termAt(node.commit) !== node.term) return;
  if (isJoint(log.configuration)) {
    if (log.configurationIndex <= node.commit) finishJoint(node, log.at(log.configurationIndex));
    return;
  }
  if (change === null || log.configurationIndex > node.commit) return;
  const newcomers = change.target.voters.filter(({ id }) => !hasId(change.before.voters, id)).map(({ id }) => id);
  if (change.goal === null) {
    change.goal = node.commit;
    const learners = [...new Set([...change.before.learners, ...newcomers])].sort();
    if (learners.length > change.before.learners.length)
      appendConfiguration(node, stable(change.before.voters, learners), null);
    return;
  }
  if (newcomers.some((id) => id !== node.self && (node.progress.get(id)?.match ?? 0) < change.goal!)) return;
  node.change = null;
  const { target, before, fields } = change;
  const outgoing = sameVoters(target, before) ? [] : before.voters;
  appendConfiguration(node, { ...target, outgoing }, fields);
}

/**
 * Aborts a change whose new members did not catch up in time, and removes them as learners if the current configuration
 * is committed. The request fails through its own timeout.
 */
function abandon(node: RaftNode, change: Change): void {
  node.change = null;
  const { configuration, configurationIndex } = node.log;
  if (configurationIndex <= node.commit && configuration.learners.length !== change.before.learners.length)
    appendConfiguration(node, change.before, null);
}

/** Appends the final configuration after the joint one commits, attributed to the original proposer. */
function finishJoint(node: RaftNode, entry: Entry | undefined): void {
  const { voters, learners } = node.log.configuration;
  appendConfiguration(node, stable(voters, learners), entry ?? null);
}

type Requester = Pick<Entry, 'proposer' | 'boot' | 'serial'>;

function appendConfiguration(node: RaftNode, configuration: Configuration, requester: Requester | null): void {
  const { proposer, boot, serial } = requester ?? { proposer: '', boot: 0, serial: 0 };
  const value = encodeConfiguration(configuration);
  appendOwn(node, { kind: 'config', proposer, boot, serial, session: NO_SESSION_ID, sequence: 0, value });
  trackNewMembers(node);
}

/** Starts replicating to new members. Departing members are kept until the change commits, so that they learn of it. */
export function trackNewMembers(node: RaftNode): void {
  for (const id of allMembers(node.log.configuration))
    if (id !== node.self && !node.progress.has(id))
      // Probing starts with the last entry, which finds where the logs match.
      node.progress.set(id, newProgress(id, node.log.lastIndex - 1, node.now));
}

/** Handles a committed `config` entry. */
export function onConfigurationCommitted(node: RaftNode, entry: Entry): void {
  const configuration = decodeConfiguration(entry.value)!;
  if (isJoint(configuration)) {
    keepWaiting(node, entry);
    return;
  }
  resolveCommitted(node, entry, node.decisions);
  if (node.role !== 'leader') return;
  untrackRemovedMembers(node, node.log.configuration);
  if (isVoter(node.log.configuration, node.self)) return;
  // The leader is not a voter in the new configuration (section 6), so it transfers leadership or steps down.
  const next = successor(node);
  if (next !== null && node.transfer === null) beginTransfer(node, next, null);
  else if (next === null) becomeFollower(node, node.term, null);
}

/** Stops resending a change whose joint configuration has committed. Any leader will now complete it. */
function keepWaiting(node: RaftNode, entry: Entry): void {
  if (entry.proposer !== node.self || entry.boot !== node.boot) return;
  const proposal: Proposal | undefined = node.proposals.get(entry.serial);
  if (proposal === undefined) return;
  proposal.term = CERTAIN_TO_COMMIT;
  node.unacked.delete(proposal.serial);
}

function untrackRemovedMembers(node: RaftNode, configuration: Configuration): void {
  const inside = new Set<NodeId>(allMembers(configuration));
  for (const [id, p] of node.progress) {
    if (inside.has(id)) continue;
    const commit = Math.min(node.commit, p.match);
    send(node, id, { type: 'commit', term: node.term, commit }, 'none');
    node.progress.delete(id);
  }
}

/** Reports a changed configuration to the driver, which connects to its members. */
export function announceMembers(node: RaftNode): void {
  const { configuration } = node.log;
  if (configuration === node.announced) return;
  node.announced = configuration;
  node.fx.membership(membershipOf(configuration));
}
