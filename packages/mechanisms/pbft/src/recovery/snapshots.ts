/** @file Log compaction: taking, sending and installing snapshots of the application state. */
import {
  ByteWriter,
  coveredBy,
  decodeStable,
  encodeStable,
  type CompactionMessage,
  type Signed,
  type Snapshot,
} from '@hypersync/consensus-kit';
import { verifyPendingEvidence } from '@hypersync/governance';
import type { NodeId } from '@hypersync/interface';
import { checkAgainstStable, takeCheckpoint } from '../checkpointing.ts';
import { executeReady } from '../executing.ts';
import { makeGuard } from '../setup.ts';
import type { State } from '../state.ts';
import { encodeMessage } from '../wire/messages.ts';

/** The most that a checkpoint interval keeps in memory after a snapshot, however few batches that is. */
const INTERVAL_BYTES = 3 * 1024 * 1024;

/**
 * Proposes a snapshot of `state`, the application state at decision `index`. The log is truncated once a quorum signs
 * it.
 */
export function compact(s: State, index: number, state: Uint8Array): void {
  if (index <= s.compaction.stableIndex || index > s.ledger.index || !s.maySign) return;
  const snapshot = snapshotAt(s, index, state);
  const statement = s.compaction.propose(snapshot);
  if (statement === null) return;
  s.authenticator.sign(s.fx, statement);

  // Batches stay until a checkpoint is stable. All replicas take the same snapshots, so they can agree on one here.
  const { place } = snapshot;
  if (s.log.reachBack(place, INTERVAL_BYTES) > s.slots.low) takeCheckpoint(s, place, metaOf(snapshot).chain);
}

/** Builds the snapshot for decision `index` by replaying the log from the preceding savepoint. */
function snapshotAt(s: State, index: number, state: Uint8Array): Snapshot {
  const start = s.savepoints.before(index);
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
  return { index, place: number, chain: encodeMeta({ chain, decided: guard.encodeDecided() }), ledger, state };
}

/** Protocol state in a snapshot: the log's hash chain and the committed accusations. */
interface SnapshotMeta {
  readonly chain: Uint8Array;
  readonly decided: Uint8Array;
}

function encodeMeta({ chain, decided }: SnapshotMeta): Uint8Array {
  return new ByteWriter(64).raw(chain).raw(decided).finish();
}

function metaOf({ chain }: Snapshot): SnapshotMeta {
  return { chain: chain.slice(0, 32), decided: chain.slice(32) };
}

/** Handles the host's signature for one of our snapshots. Returns false if the statement is of another kind. */
export function snapshotSigned(s: State, statement: Signed): boolean {
  const message = s.compaction.signed(statement);
  if (message === null) return false;
  s.fx.send('all', encodeMessage({ t: 'SNAPSHOT', message }, s.setup.shape));
  onSnapshot(s, s.setup.self, message);
  return true;
}

/** Handles a SNAPSHOT message with verified signatures. */
export function onSnapshot(s: State, from: NodeId, message: CompactionMessage): void {
  if (message.t === 'claim') {
    const snapshot = s.compaction.claim(from, message);
    if (snapshot !== null) rebase(s, snapshot);
  } else if (message.t === 'fetch') sendSnapshotMessage(s, from, s.compaction.answer(message));
  else {
    const next = s.compaction.chunk(from, message, s.now);
    if (next !== null) s.fx.send(from, encodeMessage({ t: 'SNAPSHOT', message: next }, s.setup.shape));
    installDownload(s);
  }
}

/** Makes a stable snapshot the base for later ones and truncates the log, keeping `checkpointRetention` intervals. */
function rebase(s: State, snapshot: Snapshot): void {
  const { place: number, ledger } = snapshot;
  s.savepoints.rebase({ number, ledger: ledger.clone(), ...metaOf(snapshot) });
  const { stable } = s.compaction;
  if (stable === null) return;
  s.writes.push(s.setup.journal.snapshot(encodeStable(stable)));
  const { checkpointRetention, checkpointInterval } = s.setup.config;
  const byCount = Math.min(number, s.slots.low) - checkpointRetention * checkpointInterval;
  const bySize = Math.min(s.log.reachBack(number, checkpointRetention * INTERVAL_BYTES), s.slots.low);
  forgetLog(s, Math.max(byCount, bySize));
}

function forgetLog(s: State, number: number): void {
  const gone = s.log.trim(number);
  for (const { batch } of gone) s.batches.release(batch.key);
  if (gone.length > 0) s.writes.push(...s.setup.journal.trim(number, s.stable.statement.number));
}

/** Offers the snapshot to a peer that is behind the start of our log. */
export function offerSnapshot(s: State, peer: NodeId, executed: number): void {
  sendSnapshotMessage(s, peer, s.compaction.offer(executed));
}

function sendSnapshotMessage(s: State, peer: NodeId, message: CompactionMessage | null): void {
  if (message === null) return;
  s.served.answer(s.fx, peer, s.now, () => encodeMessage({ t: 'SNAPSHOT', message }, s.setup.shape));
}

/** Installs a fully downloaded snapshot. If this step has already delivered decisions, it waits for the next step. */
export function installDownload(s: State): void {
  if (!s.compaction.isComplete || s.delivered) return;
  const download = s.compaction.takeDownload();
  if (download === null) return;
  const { snapshot, stable } = download;
  if (snapshot.index <= s.ledger.index || snapshot.place <= s.executed) return;
  if (!s.guard.restoreDecided(metaOf(snapshot).decided)) return;
  s.compaction.settle(stable);
  adopt(s, snapshot);
  s.writes.push(...s.setup.journal.replaced(snapshot.place, s.slots.low));
  rebase(s, snapshot);
  s.inFlight.clear();
  s.forwardedAt.clear();
  s.fetched.clear();
  s.pool.prune(s.ledger);
  s.requestTracker.installed(s.fx, s.ledger);
  verifyPendingEvidence(s);
  checkAgainstStable(s);
  executeReady(s);
}

/** Replaces the log and ledger with the snapshot, and passes its state to the application if that is behind. */
function adopt(s: State, snapshot: Snapshot): void {
  for (const { batch } of s.log.reset(snapshot.place, metaOf(snapshot).chain)) s.batches.release(batch.key);
  s.ledger = snapshot.ledger.clone();
  if (snapshot.index <= s.floor) return;
  s.floor = snapshot.index;
  s.fx.install({ index: snapshot.index, state: snapshot.state });
}

/**
 * Restores the snapshot from local storage, without verifying its signatures.
 * @throws RangeError if it is corrupt.
 */
export function restoreSnapshot(s: State, encoded: Uint8Array): void {
  const restored = decodeStable(encoded, s.setup.ledger);
  const meta = restored === null ? null : metaOf(restored.snapshot);
  if (restored === null || meta === null || !s.guard.restoreDecided(meta.decided))
    throw new RangeError('pbft: the stored snapshot is damaged');
  s.compaction.settle(restored.stable);
  const { place: number, ledger } = restored.snapshot;
  s.savepoints.rebase({ number, ledger: ledger.clone(), ...meta });
  adopt(s, restored.snapshot);
  verifyPendingEvidence(s);
}
