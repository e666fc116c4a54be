/** @file Log compaction: taking, sending and installing snapshots of the application state. */
import { ByteWriter, coveredBy, type CompactionMessage, type Snapshot } from '@hypersync/consensus-kit';
import { Snapshots, type SnapshotSource } from '@hypersync/consensus-kit/replica';
import { verifyPendingEvidence } from '@hypersync/governance';
import { checkAgainstStable, takeCheckpoint } from '../checkpointing.ts';
import { executeReady } from '../executing.ts';
import type { Savepoint } from '../log.ts';
import { makeGuard } from '../setup.ts';
import type { State } from '../state.ts';
import { encodeMessage } from '../wire/messages.ts';

/** The most that a checkpoint interval keeps in memory after a snapshot, however few batches that is. */
const INTERVAL_BYTES = 3 * 1024 * 1024;
const HASH_BYTES = 32;

/** In a PBFT snapshot, the chain's state is the log's hash chain, followed by the committed accusations. */
class PbftSnapshots extends Snapshots<State, Savepoint> {
  protected readonly mechanism = 'pbft';

  protected encodeMessage(s: State, message: CompactionMessage): Uint8Array {
    return encodeMessage({ t: 'SNAPSHOT', message }, s.setup.shape);
  }

  protected replay(s: State, start: Savepoint, index: number): Pick<Snapshot, 'place' | 'chain' | 'ledger'> {
    const ledger = start.ledger.clone();
    const guard = makeGuard(s.setup);
    guard.restoreDecided(start.decided);
    let { number, chain } = start;
    for (const entry of coveredBy(index, ledger, s.log.after(number))) {
      for (const bundle of entry.batch.bundles) {
        for (const { operation, result } of ledger.apply(bundle))
          if (result === 'accused') guard.decide(s.now, ledger.index, bundle.origin, operation.value);
      }
      ({ number, chain } = entry);
    }
    return { place: number, chain: new ByteWriter(64).raw(chain).raw(guard.encodeDecided()).finish(), ledger };
  }

  protected decode(_s: State, { place, chain, ledger }: Snapshot): Savepoint {
    return {
      number: place,
      ledger: ledger.clone(),
      chain: chain.slice(0, HASH_BYTES),
      decided: chain.slice(HASH_BYTES),
    };
  }

  protected mayInstall(s: State, { number }: Savepoint): boolean {
    return number > s.executed;
  }

  protected restartAt(s: State, { number, chain }: Savepoint, source: SnapshotSource): void {
    for (const { batch } of s.log.reset(number, chain)) s.batches.release(batch.key);
    if (source === 'peer') s.writes.push(...s.setup.journal.replaced(number, s.slots.low));
  }

  /** Keeps `checkpointRetention` intervals of the log below the snapshot, for peers that are only a little behind. */
  protected truncate(s: State, { number }: Savepoint, encoded: Uint8Array): void {
    const {
      journal,
      config: { checkpointRetention, checkpointInterval },
    } = s.setup;
    s.writes.push(journal.snapshot(encoded));
    const byCount = Math.min(number, s.slots.low) - checkpointRetention * checkpointInterval;
    const bySize = Math.min(s.log.reachBack(number, checkpointRetention * INTERVAL_BYTES), s.slots.low);
    const last = Math.max(byCount, bySize);
    const gone = s.log.trim(last);
    for (const { batch } of gone) s.batches.release(batch.key);
    if (gone.length > 0) s.writes.push(...journal.trim(last, s.stable.statement.number));
  }

  protected onInstalled(s: State): void {
    s.inFlight.clear();
    // The timers measured this replica's absence, and say nothing about the primary.
    s.requestTimers.clear();
    s.forwardedAt.clear();
    s.fetched.clear();
    verifyPendingEvidence(s);
    checkAgainstStable(s);
    executeReady(s);
  }

  /**
   * Also takes a checkpoint at the snapshot if the log has grown large, because batches stay in memory until a
   * checkpoint is stable. All replicas take the same snapshots, so they agree on the checkpoint's sequence number.
   */
  override compact(s: State, index: number, state: Uint8Array): Snapshot | null {
    const snapshot = s.maySign ? super.compact(s, index, state) : null;
    if (snapshot !== null && s.log.reachBack(snapshot.place, INTERVAL_BYTES) > s.slots.low)
      takeCheckpoint(s, snapshot.place, snapshot.chain.slice(0, HASH_BYTES));
    return snapshot;
  }
}

/** Takes, sends, installs and restores the snapshots of every replica. */
export const snapshots = new PbftSnapshots();
