/**
 * @file What a node does when it has lost votes that it has cast. The node stops voting, takes a new storage ID, signs
 * that ID, and waits for an epoch that names the ID. `readmitting.ts` has the other members' side.
 */
import { toHex } from '@hypersync/base';
import { hasIdentity } from '../epoch/old-rules.ts';
import { isOldCopy } from './admission.ts';
import { restartCatchingUp } from './catching-up.ts';
import { stateLostError, waitingError } from './errors.ts';
import { statusOf } from './knowledge.ts';
import { moveTo, updateIdentity, updateMemory, votes, type Draft } from './state.ts';

/**
 * Makes a node stop voting because it has lost votes. Nothing happens in the phases in which the node casts no votes or
 * is leaving the epoch anyway.
 */
export function withdraw(node: Draft): void {
  const { phase } = node;
  const { kind } = phase;
  // The stored epoch cannot be loaded if it continues a damaged log, so that epoch counts as lost too.
  const isStuck = kind === 'switching' && phase.step === 'failed' && votes(node);
  if (isStuck) updateIdentity(node, { lostIn: phase.to });
  // A node that only presumes its removal would vote again as soon as a peer accepts it.
  const mayReturn = kind === 'excluded' && phase.cause === 'presumed' && votes(node);
  if (isStuck || mayReturn || kind === 'founding' || kind === 'registering' || kind === 'voting' || kind === 'old-copy')
    moveTo(node, { kind: 'withdrawing', isInspecting: false });
}

/**
 * Starts to look for writes that only this node has. The node must not take a new storage ID if that would discard such
 * a write.
 */
export function inspectLog(node: Draft): void {
  if (node.setup.identity === null || !hasIdentity(node.epoch!.record))
    return finishWithdrawal(node, { takesNewId: false });
  moveTo(node, { kind: 'withdrawing', isInspecting: true });
  node.effects.push({ kind: 'inspect-log' });
}

/**
 * Stores the loss of the node's votes. With `takesNewId`, the node also takes a new storage ID, so that it can be
 * readmitted.
 */
export function finishWithdrawal(node: Draft, { takesNewId }: { takesNewId: boolean }): void {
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
      node.effects.push({ kind: 'report', error: stateLostError(self, identity.lostIn, { rejoins: true }) });
    const reason = waitingError(`Node "${self}" has lost its data, and waits to rejoin its cluster.`, {
      isRejoining: true,
    });
    node.effects.push({ kind: 'retire', reason });
  } else {
    const error = stateLostError(self, exclusion?.epoch ?? identity.lostIn);
    if (exclusion === null) updateMemory(node, { exclusion: { kind: 'outdated', epoch: identity.lostIn } });
    moveTo(node, { kind: 'outdated', error });
    node.effects.push({ kind: 'retire', reason: error }, { kind: 'report', error });
  }
}

/** Has the node sign its storage ID once the ID is durable. The node's reports then ask the members to readmit it. */
export function awaitAdmission(node: Draft): void {
  if (node.setup.identity === null) return;
  const { storageId } = node.memory.identity;
  if (node.proof?.storageId === storageId || node.saved.identity.storageId !== storageId) return;
  node.proof = { storageId, signature: null };
  node.effects.push({ kind: 'sign', storageId });
}
