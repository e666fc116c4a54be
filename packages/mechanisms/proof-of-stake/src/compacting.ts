import type { NodeId } from '@hypersync/interface';
import {
  coveredBy,
  decodeStable,
  encodeStable,
  invariant,
  type CompactionMessage,
  type Signed,
  type Snapshot,
} from '@hypersync/consensus-kit';
import { makeCheckpoint } from './chain/attestation.ts';
import { decodeChainState, encodeChainState, type ChainState } from './chain/chain-state.ts';
import { advanceFinality, convict } from './finality.ts';
import { encodeMessage } from './messages.ts';
import type { State } from './state.ts';
import { advance, applyBlock } from './chain/transition.ts';
import { BlockTree } from './tree.ts';
import { mayInstall, noteInstalled } from './weak-subjectivity.ts';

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
  let chain = start.state;
  const log = s.log.filter(({ signed }) => signed.block.slot > start.state.slot);
  for (const { signed } of coveredBy(index, ledger, log)) {
    for (const bundle of signed.block.bundles) ledger.apply(bundle);
    const next = applyBlock(chain, signed.block, s.rules);
    invariant(next.kind === 'valid', 'the finalized chain can be replayed', { slot: signed.block.slot });
    chain = next.state;
  }
  return { index, place: chain.slot + 1, chain: encodeChainState(chain, s.setup.table), ledger, state };
}

/** Handles the host's signature for one of our snapshots. Returns false if the statement is of another kind. */
export function snapshotSigned(s: State, statement: Signed): boolean {
  const message = s.compaction.signed(statement);
  if (message === null) return false;
  s.fx.send('all', encodeMessage({ t: 'compaction', message }, s.setup.shape));
  onCompaction(s, s.setup.self, message);
  return true;
}

/** Handles a compaction message with verified signatures. */
export function onCompaction(s: State, from: NodeId, message: CompactionMessage): void {
  if (message.t === 'claim') {
    const snapshot = s.compaction.claim(from, message);
    const state = snapshot === null ? null : stateOf(s, snapshot);
    if (snapshot !== null && state !== null) rebase(s, snapshot, state);
  } else if (message.t === 'fetch') sendSnapshotMessage(s, from, s.compaction.answer(message));
  else {
    const next = s.compaction.chunk(from, message, s.now);
    if (next !== null) s.fx.send(from, encodeMessage({ t: 'compaction', message: next }, s.setup.shape));
    installDownload(s);
  }
}

function stateOf(s: State, snapshot: Snapshot): ChainState | null {
  const state = decodeChainState(snapshot.chain, s.setup.table);
  return state !== null && state.slot + 1 === snapshot.place ? state : null;
}

/** Truncates the log at a stable snapshot, in memory and on disk. */
function rebase(s: State, snapshot: Snapshot, state: ChainState): void {
  s.savepoints.rebase({ ledger: snapshot.ledger.clone(), state });
  s.log = s.log.filter(({ signed }) => signed.block.slot > state.slot);
  s.logKeys = new Set(s.log.map(({ signed }) => signed.block.key));
  const { stable } = s.compaction;
  if (stable !== null) s.fx.persist(s.setup.journal.checkpoint(state.slot, encodeStable(stable)), false);
}

/** Starts sending the snapshot to a peer that is behind the start of our log. Returns whether it did. */
export function serveSnapshot(s: State, peer: NodeId, finalizedSlot: number): boolean {
  const piece = s.compaction.serve(finalizedSlot + 1);
  sendSnapshotMessage(s, peer, piece);
  return piece !== null;
}

export function offerSnapshot(s: State, peer: NodeId, finalizedSlot: number): void {
  sendSnapshotMessage(s, peer, s.compaction.offer(finalizedSlot + 1));
}

function sendSnapshotMessage(s: State, peer: NodeId, message: CompactionMessage | null): void {
  if (message === null) return;
  s.served.answer(s.fx, peer, s.now, () => encodeMessage({ t: 'compaction', message }, s.setup.shape));
}

/** Installs a fully downloaded snapshot. If this step has already delivered decisions, it waits for the next step. */
export function installDownload(s: State): void {
  if (!s.compaction.isComplete || s.delivered) return;
  const download = s.compaction.takeDownload();
  if (download === null) return;
  const { snapshot, stable } = download;
  const state = stateOf(s, snapshot);
  if (state === null || snapshot.index <= s.ledger.index || state.slot <= s.tree.root.slot) return;
  if (!mayInstall(s, state)) {
    s.malformed++;
    return;
  }
  s.compaction.settle(stable);
  adopt(s, snapshot, state);
  rebase(s, snapshot, state);
  noteInstalled(s, state);
  s.wanted.clear();
  s.pool.prune(s.ledger);
  s.pruneRequests();
  s.requestTracker.installed(s.fx, s.ledger);
  advanceFinality(s);
}

/** Replaces the chain and ledger with the snapshot, and passes its state to the application if that is behind. */
function adopt(s: State, snapshot: Snapshot, state: ChainState): void {
  startAt(s, state);
  for (const [member, verdict] of state.slashed) convict(s, member, verdict, new Uint8Array(0));
  s.ledger = snapshot.ledger.clone();
  if (snapshot.index <= s.floor) return;
  s.floor = snapshot.index;
  s.fx.install({ index: snapshot.index, state: snapshot.state });
}

/** Restarts the block tree and the fork choice at a finalized block. */
export function startAt(s: State, state: ChainState): void {
  const { slotsPerEpoch } = s.setup.config;
  const epoch = Math.ceil(Math.max(0, state.slot) / slotsPerEpoch);
  const checkpoint = makeCheckpoint(epoch, state.root);
  s.tree = new BlockTree(state);
  s.fork.restart(checkpoint, advance(state, epoch * slotsPerEpoch, s.rules).stakes);
}

/**
 * Restores the snapshot from local storage, without verifying its signatures.
 * @throws RangeError if it is corrupt.
 */
export function restoreStable(s: State, encoded: Uint8Array): void {
  const restored = decodeStable(encoded, s.setup.ledger);
  const state = restored === null ? null : stateOf(s, restored.snapshot);
  if (restored === null || state === null) throw new RangeError('proof-of-stake: the stored checkpoint is damaged');
  s.compaction.settle(restored.stable);
  s.savepoints.rebase({ ledger: restored.snapshot.ledger.clone(), state });
  adopt(s, restored.snapshot, state);
}
