/**
 * @file What a node does when it lacks votes that it has cast. It stops voting, takes a new storage ID, proves that
 * with its key, and waits for an epoch that names it. `readmitting.ts` has the part of the other members.
 */
import { toHex } from '@hypersync/base';
import { hasIdentity } from '../epoch/identity.ts';
import { isOldCopy } from './admission.ts';
import { restartCatchingUp } from './catching-up.ts';
import { stateLostError, waitingError } from './errors.ts';
import { isForeign, statusOf } from './knowledge.ts';
import { peerOf } from './peer.ts';
import { moveTo, updateIdentity, updateMemory, votes, type Draft, type Lifecycle } from './state.ts';

/** Call when the node turns out to lack votes. In other phases it casts none, or is leaving the epoch anyway. */
export function withdraw(node: Draft): void {
  const { phase } = node;
  const { kind } = phase;
  // An epoch that continues the log cannot be loaded if that is damaged, so the loss includes the stored epoch.
  const isStuck = kind === 'switching' && phase.step === 'failed' && votes(node);
  if (isStuck) updateIdentity(node, { lostIn: phase.to });
  // Such a node would vote again as soon as a peer accepts it.
  const mayReturn = kind === 'excluded' && phase.cause === 'presumed' && votes(node);
  if (isStuck || mayReturn || kind === 'founding' || kind === 'registering' || kind === 'voting' || kind === 'old-copy')
    moveTo(node, { kind: 'withdrawing', isInspecting: false });
}

/** A node takes a new storage ID only after it has made sure that it discards no write that only it has. */
export function inspectLog(node: Draft): void {
  if (node.setup.identity === null || !hasIdentity(node.epoch!.record)) return finishWithdrawal(node, false);
  moveTo(node, { kind: 'withdrawing', isInspecting: true });
  node.effects.push({ kind: 'inspect-log' });
}

export function finishWithdrawal(node: Draft, takesNewId: boolean): void {
  const { record } = node.epoch!;
  const last = isOldCopy(node, record) ? node.memory.cluster!.epoch : record.number;
  const lostIn = Math.max(last, node.memory.identity.lostIn);
  if (takesNewId) {
    updateIdentity(node, { lostIn, replacedIdIn: lostIn, storageId: toHex(node.randomId()) });
    node.seen = { ...node.seen, storageIds: {} };
  } else updateIdentity(node, { lostIn });
  waitAfterLoss(node);
  if (takesNewId) restartCatchingUp(node);
}

/** Puts a node that has stored the loss of its votes into the phase in which it waits. */
export function waitAfterLoss(node: Draft): void {
  const { self } = node.setup;
  const { identity, exclusion } = node.memory;
  if (identity.replacedIdIn === identity.lostIn && exclusion?.kind !== 'outdated') {
    moveTo(node, { kind: 'awaiting-admission' });
    if (statusOf(node) === 'lost')
      node.effects.push({ kind: 'report', error: stateLostError(self, identity.lostIn, true) });
    const reason = waitingError(`Node "${self}" has lost its data, and waits to rejoin its cluster.`, true);
    node.effects.push({ kind: 'retire', reason });
  } else {
    const error = stateLostError(self, exclusion?.epoch ?? identity.lostIn);
    if (exclusion === null) updateMemory(node, { exclusion: { kind: 'outdated', epoch: identity.lostIn } });
    moveTo(node, { kind: 'outdated', error });
    node.effects.push({ kind: 'retire', reason: error }, { kind: 'report', error });
  }
}

/** The node signs its storage ID once that is durable. Its reports then ask the members to readmit it. */
export function awaitAdmission(node: Draft): void {
  if (node.setup.identity === null) return;
  if (forgetIfAllBlank(node) && !node.setup.joins) node.effects.push({ kind: 'bootstrap' });
  const { storageId } = node.memory.identity;
  if (node.proof?.storageId === storageId || node.saved.identity.storageId !== storageId) return;
  node.proof = { storageId, signature: null };
  node.effects.push({ kind: 'sign', storageId });
}

/** Lets the node found a new cluster once all members of the remembered one are blank. Returns whether they are. */
export function forgetIfAllBlank(node: Draft): boolean {
  if (!areAllBlank(node)) return false;
  node.effects.push({ kind: 'log', change: { kind: 'all-blank', formerId: node.memory.cluster!.clusterId } });
  updateMemory(node, { cluster: null });
  return true;
}

function areAllBlank(node: Lifecycle): boolean {
  const { setup, epoch, memory } = node;
  if (memory.cluster === null || memory.cluster.storageId === memory.identity.storageId) return false;
  if (epoch !== null || statusOf(node) !== 'blank' || setup.identity?.refounds !== true) return false;
  return memory.cluster.members.every(
    ({ id }) => id === setup.self || peerOf(node, id).wasBlank || isForeign(node, id),
  );
}
