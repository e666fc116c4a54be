import { hashKey } from '@hypersync/consensus-kit';
import { verifyPendingEvidence } from '@hypersync/governance';
import { deliver } from '../executing.ts';
import type { Restored, StoredSlot } from '../journal.ts';
import { isPrimaryVoteImplied } from '../normal-case.ts';
import { snapshots } from './snapshots.ts';
import type { State } from '../state.ts';
import { sendStatus } from './status.ts';
import { announceChange, startOf } from '../views/view-change-handlers.ts';
import { planOf } from '../views/view-change.ts';
import { extendChain, NULL_BATCH, NULL_KEY, type Batch } from '../wire/batch.ts';
import { NO_SIGNATURE } from '../wire/statements.ts';

/**
 * Restores the persistent state in the first step after a start, and resends statements that may not have been sent.
 */
export function restore(s: State): void {
  const { journal, image } = s.setup;
  const stored = journal.restore(image);
  const bodies = new Map(stored.batches.map(({ number, batch }) => [`${number}/${batch.key}`, batch]));
  const bodyAt = (number: number, key: string): Batch | null =>
    key === NULL_KEY ? NULL_BATCH : (bodies.get(`${number}/${key}`) ?? null);
  if (stored.snapshot !== null) {
    snapshots.restore(s, stored.snapshot);
    verifyPendingEvidence(s);
  }
  replay(s, stored, bodyAt);
  restoreStable(s, stored);
  for (const slot of stored.slots) restoreSlot(s, slot, bodyAt);
  restoreView(s, stored, bodyAt);
  for (const { member, count } of stored.readmissions) s.stragglers.startBackoff(s.now, member, count);
  s.broken = stored.broken;
  if (s.broken) s.outbox = [];
  s.pool.prune(s.ledger);
  s.persistRunNumber();
  sendStatus(s);
}

/** Replays the executed log and delivers the decisions that the application has not applied. */
function replay(s: State, { executed }: Restored, bodyAt: (number: number, key: string) => Batch | null): void {
  let sealed = s.ledger.sealed !== null;
  for (const { number, key, commit } of executed) {
    if (number <= s.executed) continue;
    const batch = bodyAt(number, key);
    if (number !== s.executed + 1 || batch === null)
      throw new RangeError(`pbft: the stored log is missing sequence number ${number}`);
    deliver(s, batch);
    s.batches.hold(batch);
    const chain = extendChain(s.log.chain, batch.digest);
    s.log.append({ number, batch, chain, endIndex: s.ledger.index, commit });
    const seals = s.ledger.sealed !== null && !sealed;
    sealed ||= seals;
    if (number % s.setup.config.checkpointInterval === 0 || seals)
      s.outbox.push({ t: 'CHECKPOINT', number, digest: chain });
  }
}

function restoreStable(s: State, { proofs }: Restored): void {
  for (const proof of proofs) s.log.addProof(proof);
  const last = proofs.at(-1);
  if (last === undefined) return;
  s.stable = last;
  const { number } = last.statement;
  s.slots.advance(number);
  s.outbox = s.outbox.filter((statement) => statement.t !== 'CHECKPOINT' || statement.number > number);
}

function restoreSlot(s: State, stored: StoredSlot, bodyAt: (number: number, key: string) => Batch | null): void {
  const slot = s.slots.ensure(stored.number);
  if (slot === null) return;
  for (const claim of stored.prePrepared) {
    slot.prePreparedClaims.set(claim.key, claim);
    const batch = bodyAt(slot.number, claim.key);
    if (batch === null) continue;
    slot.bodies.add(batch.key);
    s.batches.hold(batch);
  }
  slot.preparedClaim = stored.prepared;
  slot.prepareCertificate = stored.certificate;
  if (stored.prepared !== null) s.highestPrepared = Math.max(s.highestPrepared, slot.number);
}

/** Resumes the view or view change that was in progress. */
function restoreView(s: State, stored: Restored, bodyAt: (number: number, key: string) => Batch | null): void {
  const { view, active, attempts } = stored.view;
  s.view = view;
  s.active = active;
  s.attempts = attempts;
  s.assigned = Math.max(s.slots.low, s.executed);
  if (stored.newView?.view === view && active) {
    s.newView = stored.newView;
    s.newViews = [stored.newView];
    const plan = planOf(stored.newView, s.setup.shape);
    if (plan === null) throw new RangeError('pbft: the stored NEW-VIEW is invalid');
    s.viewStart = startOf(view, plan);
    s.newViewHigh = plan.stable.statement.number + plan.digests.length;
    s.assigned = Math.max(s.assigned, s.newViewHigh);
  }
  if (!active) return announceChange(s);
  for (const slot of stored.slots) resendSlot(s, slot, bodyAt);
}

/** Signs and sends a slot's stored statements again. They are identical to the originals, so this cannot equivocate. */
function resendSlot(
  s: State,
  { number, signature }: StoredSlot,
  bodyAt: (number: number, key: string) => Batch | null,
): void {
  const slot = s.slots.peek(number);
  const claim = [...(slot?.prePreparedClaims.values() ?? [])].find(({ view }) => view === s.view);
  if (slot === undefined || claim === undefined) return;
  const { view, digest, key } = claim;
  const batch = bodyAt(number, key);
  const ids = batch === null || number <= s.newViewHigh ? null : batch.bundles.map(({ id }) => id);
  slot.accepted = { view, digest, key, ids, signature };
  slot.batch = batch;
  s.assigned = Math.max(s.assigned, number);
  if (number > s.executed) for (const bundle of batch?.bundles ?? []) s.inFlight.add(bundle.key);
  if (s.isPrimary && isPrimaryVoteImplied(s, slot.accepted)) {
    if (ids !== null) s.outbox.push({ t: 'PRE-PREPARE', view, number, digest });
  } else {
    s.outbox.push({ t: 'PREPARE', view, number, digest });
    slot.prepares.set(s.setup.self, {
      view,
      digest,
      key: hashKey(digest),
      signature: NO_SIGNATURE,
      state: 'good',
    });
  }
  if (slot.preparedClaim?.view !== view) return;
  slot.prepared = true;
  s.outbox.push({ t: 'COMMIT', view, number, digest });
}
