import { hashKey, type SignedBatch } from '@hypersync/consensus-kit';
import { decideAccusation } from '@hypersync/governance';
import { takeCheckpoint } from './checkpointing.ts';
import { restartTimers } from './request-timers.ts';
import type { Slot } from './slots.ts';
import type { State } from './state.ts';
import { extendChain, NULL_BATCH, NULL_KEY, type Batch } from './wire/batch.ts';
import type { Certificate, Commit } from './wire/statements.ts';

/**
 * Executes batches in sequence order while the next one is available and is committed or covered by the transfer plan.
 */
export function executeReady(s: State): void {
  for (;;) {
    const number = s.executed + 1;
    const slot = s.slots.peek(number);
    const batch = readyBatch(s, number, slot);
    if (batch === null) return;
    if (slot?.committed == null) execute(s, number, batch, s.plan?.commits[number - s.plan.first] ?? null);
    else {
      keepBody(s, slot, batch);
      execute(s, number, batch, slot.committed.commit);
    }
  }
}

function readyBatch(s: State, number: number, slot: Slot | undefined): Batch | null {
  if (slot?.committed != null) {
    if (slot.batch?.key === slot.committed.key) return slot.batch;
    return s.batches.get(slot.committed.key) ?? s.fetched.get(slot.committed.key) ?? null;
  }
  const digest = plannedDigest(s, number);
  if (digest === null) return null;
  const key = hashKey(digest);
  if (key === NULL_BATCH.key) return NULL_BATCH;
  return s.batches.get(key) ?? s.fetched.get(key) ?? null;
}

/** Returns the digest that the state transfer plan expects at `number`, or null. */
export function plannedDigest({ plan }: State, number: number): Uint8Array | null {
  return plan?.digests[number - plan.first] ?? null;
}

function execute(s: State, number: number, batch: Batch, commit: Certificate<Commit> | null): void {
  const chain = extendChain(s.log.chain, batch.digest);
  const sealedBefore = s.ledger.sealed !== null;
  const fresh = batch.bundles.filter((bundle) => !s.ledger.isDecided(bundle));
  deliver(s, batch);
  s.log.append({ number, batch, chain, endIndex: s.ledger.index, commit });
  s.savepoints.reached(s.ledger, () => s.savepoint());
  s.batches.hold(batch);
  s.fetched.delete(batch.key);
  if (s.slots.peek(number)?.bodies.has(batch.key) !== true) s.writes.push(...s.setup.journal.batch(number, batch));
  s.writes.push(s.setup.journal.executed(number, batch, commit));
  noteProgress(s, number, batch, fresh);
  const sealsNow = s.ledger.sealed !== null && !sealedBefore;
  if (number % s.setup.config.checkpointInterval === 0 || sealsNow) takeCheckpoint(s, number, chain);
}

/**
 * Records progress. Only `fresh` (not previously decided) requests count, or a primary could repeat old ones forever.
 */
function noteProgress(s: State, number: number, batch: Batch, fresh: readonly SignedBatch[]): void {
  for (const { key } of batch.bundles) s.inFlight.delete(key);
  restartTimers(s, fresh);
  if (fresh.length > 0) {
    s.pool.prune(s.ledger);
    if (s.active) s.attempts = 0;
    s.primaryMonitor.executed(s.now, fresh, s.plan === null);
  }
  s.flow.executed(number, s.now, s.pool.size - s.inFlight.size);
}

/** Delivers each operation of an executed batch to the application once, and resolves local clients' tickets. */
export function deliver(s: State, batch: Batch): void {
  for (const bundle of batch.bundles) {
    const results = s.deliver(bundle);
    for (const { operation, result } of results) {
      if (result === 'accused') decideAccusation(s, bundle.origin, operation.value);
    }
    if (bundle.origin === s.setup.self) s.flow.served(results.length, s.now);
  }
}

/** Keeps a slot's batch in memory and on disk, because a later view may need it. */
export function keepBody(s: State, slot: Slot, batch: Batch): void {
  if (slot.bodies.has(batch.key)) return;
  slot.bodies.add(batch.key);
  s.fetched.delete(batch.key);
  s.batches.hold(batch);
  s.writes.push(...s.setup.journal.batch(slot.number, batch));
}

/** Returns whether this replica has the batch with this key. */
export function hasBatch(s: State, key: string): boolean {
  return key === NULL_KEY || s.batches.get(key) !== undefined || s.fetched.has(key);
}
