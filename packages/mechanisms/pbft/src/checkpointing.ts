import { hashKey, type Signed } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { sendAccount } from './forensics.ts';
import { sendGated } from './sending.ts';
import type { Slot } from './slots.ts';
import type { State } from './state.ts';
import type { Message } from './wire/messages.ts';
import { encodeStatement, makeCertificate, type StableCheckpoint } from './wire/statements.ts';

type CheckpointMessage = Extract<Message, { t: 'CHECKPOINT' }>;

/**
 * Votes for a checkpoint or, if it is already the stable one, compares it with our log. Called every
 * `checkpointInterval` batches, at the end of the epoch, and at a snapshot if the log has grown large.
 */
export function takeCheckpoint(s: State, number: number, chain: Uint8Array): void {
  if (number > s.slots.low && s.maySign) s.outbox.push({ t: 'CHECKPOINT', number, digest: chain });
  else if (number === s.stable.statement.number) checkAgainstStable(s);
}

/** Returns whether a CHECKPOINT is new and between the watermarks. One above them is counted as dropped. */
export function isCheckpointWanted(s: State, from: NodeId, { number, digest }: CheckpointMessage): boolean {
  if (number <= s.slots.low) return false;
  if (!s.slots.isInWindow(number)) {
    s.drop('watermark', from);
    return false;
  }
  const earlier = s.checkpoints.get(number)?.get(from);
  return earlier === undefined || hashKey(earlier.digest) !== hashKey(digest);
}

/** Handles a CHECKPOINT with a verified signature. */
export function onCheckpoint(s: State, from: NodeId, message: CheckpointMessage): void {
  const known = s.log.chainAt(message.number);
  if (known !== undefined && hashKey(known) !== hashKey(message.digest)) sendAccount(s, from);
  const earlier = s.checkpoints.get(message.number)?.get(from);
  if (earlier === undefined) recordCheckpoint(s, from, message);
  else
    s.guard.contradiction(
      s.now,
      from,
      signedCheckpoint(from, message, earlier),
      signedCheckpoint(from, message, message),
    );
}

function signedCheckpoint(
  signer: NodeId,
  { number }: { readonly number: number },
  { digest, signature }: { readonly digest: Uint8Array; readonly signature: Uint8Array },
): Signed {
  return { signer, payload: encodeStatement({ t: 'CHECKPOINT', number, digest }), signature };
}

/** Counts a CHECKPOINT, and makes the checkpoint stable at a quorum. `token` is the write behind our own vote. */
export function recordCheckpoint(s: State, from: NodeId, message: Omit<CheckpointMessage, 't'>, token = 0): void {
  const { number, digest, signature } = message;
  if (!s.slots.isInWindow(number)) return;
  let votes = s.checkpoints.get(number);
  if (votes === undefined) s.checkpoints.set(number, (votes = new Map()));
  votes.set(from, { digest, signature, token });
  const key = hashKey(digest);
  const same = [...votes].filter(([, vote]) => hashKey(vote.digest) === key);
  const signatures = new Map(same.map(([id, vote]) => [id, vote.signature]));
  if (!s.setup.table.hasByzantineQuorum(signatures.keys())) return;
  becomeStable(s, makeCertificate({ t: 'CHECKPOINT', number, digest }, signatures));
}

/** Resends our CHECKPOINT messages that are not stable yet. */
export function resendCheckpoints(s: State, to: NodeId): void {
  for (const [number, votes] of s.checkpoints) {
    const own = votes.get(s.setup.self);
    if (own === undefined) continue;
    const { digest, signature, token } = own;
    sendGated(s, to, { t: 'CHECKPOINT', number, digest, signature }, token);
  }
}

/** Makes a checkpoint stable and advances the low watermark. `proof` holds signatures of over 2/3 of the weight. */
export function becomeStable(s: State, proof: StableCheckpoint): void {
  const { number } = proof.statement;
  if (number <= s.slots.low) return;
  s.stable = proof;
  s.log.addProof(proof);
  s.writes.push(...s.setup.journal.stable(proof));
  for (const slot of s.slots.advance(number)) forgetSlot(s, slot);
  for (const known of s.checkpoints.keys()) if (known <= number) s.checkpoints.delete(known);
  s.assigned = Math.max(s.assigned, number);
  checkAgainstStable(s);
}

/**
 * Discards a slot below the low watermark. Its batches are kept if they are in the log or may still have to be
 * executed.
 */
function forgetSlot(s: State, slot: Slot): void {
  s.awaiting.delete(slot.number);
  for (const key of slot.bodies) {
    const batch = s.batches.get(key);
    if (slot.number > s.executed && batch !== undefined) s.fetched.set(key, batch);
    s.batches.release(key);
    if (s.log.at(slot.number)?.batch.key !== key) s.writes.push(s.setup.journal.dropBatch(slot.number, key));
  }
}

/**
 * Stops signing if our log differs from the stable checkpoint, which means that over 1/3 of the weight or this replica
 * is faulty.
 */
export function checkAgainstStable(s: State): void {
  const { number, digest } = s.stable.statement;
  const own = s.log.chainAt(number);
  if (own !== undefined && hashKey(own) !== hashKey(digest)) s.stopSigning();
}
