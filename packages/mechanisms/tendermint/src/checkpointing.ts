import type { NodeId } from '@hypersync/interface';
import {
  coveredBy,
  decodeStable,
  encodeStable,
  type CompactionMessage,
  type Signed,
  type Snapshot,
} from '@hypersync/consensus-kit';
import type { ChainState } from './chain/chain-state.ts';
import { DecidedLog } from './decided-log.ts';
import { moveTo } from './rounds/deciding.ts';
import { encodeMessage } from './messages.ts';
import type { State } from './state.ts';

/**
 * Proposes a snapshot of `state`, the application state at decision `index`. The log is truncated once a quorum signs
 * it.
 */
export function compact(s: State, index: number, state: Uint8Array): void {
  if (index <= s.compaction.stableIndex || index > s.ledger.index) return;
  const statement = s.compaction.propose(snapshotAt(s, index, state));
  if (statement !== null) s.authenticator.sign(s.fx, statement);
}

/** Builds the snapshot for decision `index` by replaying the log from the preceding savepoint. */
function snapshotAt(s: State, index: number, state: Uint8Array): Snapshot {
  const start = s.savepoints.before(index);
  const ledger = start.ledger.clone();
  let { chain } = start;
  for (const { block } of coveredBy(index, ledger, s.log.after(chain.height))) {
    for (const bundle of block.bundles) ledger.apply(bundle);
    chain = chain.apply(block);
  }
  return { index, place: chain.height, chain: chain.encode(), ledger, state };
}

/** Decodes the chain state in a snapshot, or returns null if it is invalid. */
function chainOf(s: State, { place, chain }: Snapshot): ChainState | null {
  const decoded = s.setup.genesis.decode(chain);
  return decoded?.height === place ? decoded : null;
}

/** Handles the host's signature for one of our snapshots. Returns false if the statement is of another kind. */
export function snapshotSigned(s: State, statement: Signed): boolean {
  const message = s.compaction.signed(statement);
  if (message === null) return false;
  s.fx.send('all', encodeMessage({ t: 'compaction', message }, s.setup.table));
  onCompaction(s, s.setup.self, message);
  return true;
}

/** Handles a compaction message with verified signatures. */
export function onCompaction(s: State, from: NodeId, message: CompactionMessage): void {
  if (message.t === 'claim') {
    const snapshot = s.compaction.claim(from, message);
    const chain = snapshot === null ? null : chainOf(s, snapshot);
    if (snapshot !== null && chain !== null) rebase(s, snapshot, chain);
  } else if (message.t === 'fetch') sendSnapshotMessage(s, from, s.compaction.answer(message));
  else {
    const next = s.compaction.chunk(from, message, s.now);
    if (next !== null) s.fx.send(from, encodeMessage({ t: 'compaction', message: next }, s.setup.table));
    installDownload(s);
  }
}

/** Truncates the log at a stable snapshot, in memory and on disk. */
function rebase(s: State, snapshot: Snapshot, chain: ChainState): void {
  s.savepoints.rebase({ ledger: snapshot.ledger.clone(), chain });
  s.log.trim(snapshot.place);
  const { stable } = s.compaction;
  if (stable !== null) s.fx.persist(s.setup.journal.checkpoint(stable.place, encodeStable(stable)), false);
}

export function offerSnapshot(s: State, peer: NodeId, height: number): void {
  sendSnapshotMessage(s, peer, s.compaction.offer(height));
}

function sendSnapshotMessage(s: State, peer: NodeId, message: CompactionMessage | null): void {
  if (message === null) return;
  s.served.answer(s.fx, peer, s.now, () => encodeMessage({ t: 'compaction', message }, s.setup.table));
}

/** Installs a fully downloaded snapshot. If this step has already delivered decisions, it waits for the next step. */
export function installDownload(s: State): void {
  if (!s.compaction.isComplete || s.delivered) return;
  const download = s.compaction.takeDownload();
  if (download === null) return;
  const { snapshot, stable } = download;
  const chain = chainOf(s, snapshot);
  if (chain === null || snapshot.index <= s.ledger.index || chain.height <= s.chain.height) return;
  s.compaction.settle(stable);
  adopt(s, snapshot, chain);
  rebase(s, snapshot, chain);
  s.past.clear();
  s.pool.prune(s.ledger);
  s.requestTracker.installed(s.fx, s.ledger);
}

/** Replaces the chain and ledger with the snapshot, and passes its state to the application if that is behind. */
function adopt(s: State, snapshot: Snapshot, chain: ChainState): void {
  s.log = new DecidedLog(chain.height);
  s.ledger = snapshot.ledger.clone();
  moveTo(s, chain);
  if (snapshot.index <= s.floor) return;
  s.floor = snapshot.index;
  s.fx.install({ index: snapshot.index, state: snapshot.state });
}

/**
 * Restores the snapshot from local storage, without verifying its signatures.
 * @throws RangeError if it is corrupt.
 */
export function restoreStable(s: State, encoded: Uint8Array): void {
  const restored = decodeStable(encoded, s.setup.ledger);
  const chain = restored === null ? null : chainOf(s, restored.snapshot);
  if (restored === null || chain === null) throw new RangeError('tendermint: the stored checkpoint is damaged');
  s.compaction.settle(restored.stable);
  s.savepoints.rebase({ ledger: restored.snapshot.ledger.clone(), chain });
  adopt(s, restored.snapshot, chain);
}
