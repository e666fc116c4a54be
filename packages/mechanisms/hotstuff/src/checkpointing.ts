import {
  ByteReader,
  ByteWriter,
  coveredBy,
  decodeStable,
  encodeStable,
  hashKey,
  type CompactionMessage,
  type Signed,
  type Snapshot,
} from '@hypersync/consensus-kit';
import { verifyPendingEvidence } from '@hypersync/governance';
import type { NodeId } from '@hypersync/interface';
import { tipOf, type FullBlock, type Tip } from './chain/block.ts';
import { advance, commitBy } from './committing.ts';
import { LeaderSchedule } from './leaders.ts';
import { encodeMessage } from './messages.ts';
import { makeGuard, type State } from './state.ts';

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
  const schedule = start.schedule.clone();
  const guard = makeGuard(s.setup);
  guard.restoreDecided(start.decided);
  let { tip } = start;
  for (const { block, bundles } of coveredBy(index, ledger, s.tree.log.slice(s.tree.firstAbove(tip.height)))) {
    const isOpen = ledger.sealed === null;
    for (const bundle of bundles) ledger.apply(bundle);
    advance(schedule, block);
    if (isOpen) for (const proof of block.evidence) guard.decide(s.now, ledger.index, block.author, proof);
    tip = tipOf(block);
  }
  const chain = encodeChain({ tip, schedule, decided: guard.encodeDecided() });
  return { index, place: tip.height, chain, ledger, state };
}

/** Size limit for the encoded accusations. It exceeds what an epoch's open accusations and convictions can take. */
const MAX_DECIDED = 16 * 1024 * 1024;

/** Encodes the protocol state in a snapshot: the tip, the leader schedule and the committed accusations. */
function encodeChain({ tip, schedule, decided }: ChainAt): Uint8Array {
  return new ByteWriter(256).varint(tip.round).raw(tip.id).raw(schedule.encode()).bytes(decided).finish();
}

function decodeChain(s: State, { place, chain }: Snapshot): ChainAt | null {
  const reader = new ByteReader(chain);
  const round = reader.varint();
  const id = reader.raw(32);
  const schedule = LeaderSchedule.decode(reader, s.setup.table, s.setup.epoch);
  const decided = reader.bytes(MAX_DECIDED);
  return reader.done() ? { tip: { round, height: place, id, key: hashKey(id) }, schedule, decided } : null;
}

/**
 * Number of members that collect the signatures for a snapshot. A constant keeps the message count linear. The
 * collectors rotate with the snapshot index.
 */
const COLLECTORS = 3;

function collectorsOf(s: State, index: number): NodeId[] {
  const { ids } = s.setup.table;
  return Array.from({ length: Math.min(COLLECTORS, ids.length) }, (_, i) => ids[(index + i) % ids.length]!);
}

/** Handles the host's signature for one of our snapshots. Returns false if the statement is of another kind. */
export function snapshotSigned(s: State, statement: Signed): boolean {
  const message = s.compaction.signed(statement);
  if (message === null) return false;
  const bytes = encodeMessage({ t: 'compaction', message }, s.setup.table);
  for (const collector of collectorsOf(s, message.index)) if (collector !== s.setup.self) s.fx.send(collector, bytes);
  onCompaction(s, s.setup.self, message);
  return true;
}

/** Returns whether a message is a collector's snapshot certificate: an empty chunk that carries only the signatures. */
function isCertificate(message: CompactionMessage): message is Extract<CompactionMessage, { t: 'chunk' }> {
  return message.t === 'chunk' && message.bytes.length === 0;
}

export function isCompactionWanted(s: State, message: CompactionMessage): boolean {
  if (isCertificate(message)) return message.index > s.compaction.stableIndex;
  return s.compaction.wants(message, s.ledger.index);
}

/** Handles a compaction message with verified signatures. */
export function onCompaction(s: State, from: NodeId, message: CompactionMessage): void {
  if (message.t === 'claim') claim(s, from, message);
  else if (message.t === 'fetch') sendSnapshotMessage(s, from, s.compaction.answer(message));
  else if (isCertificate(message)) {
    for (const { signer, signature } of s.compaction.statements(from, message)) {
      claim(s, signer, { ...message, t: 'claim', signature });
    }
  } else {
    const next = s.compaction.chunk(from, message, s.now);
    if (next !== null) s.fx.send(from, encodeMessage({ t: 'compaction', message: next }, s.setup.table));
    installDownload(s);
  }
}

/**
 * Counts a signature for a snapshot. At over 2/3 of the weight, the log is truncated and collectors broadcast the
 * certificate.
 */
function claim(s: State, signer: NodeId, message: Extract<CompactionMessage, { t: 'claim' }>): void {
  const snapshot = s.compaction.claim(signer, message);
  if (snapshot === null) return;
  rebase(s, snapshot);
  const certificate = s.compaction.offer(-1);
  if (certificate === null || !collectorsOf(s, snapshot.index).includes(s.setup.self)) return;
  s.fx.send('all', encodeMessage({ t: 'compaction', message: certificate }, s.setup.table));
}

/** Truncates the log at a stable snapshot, in memory and on disk. Does nothing if its protocol state is malformed. */
function rebase(s: State, snapshot: Snapshot): void {
  const chain = decodeChain(s, snapshot);
  if (chain === null) return;
  s.savepoints.rebase({ ledger: snapshot.ledger.clone(), ...chain });
  s.tree.trim(snapshot.place);
  for (const round of s.justifications.keys()) if (round < chain.tip.round) s.justifications.delete(round);
  const { stable } = s.compaction;
  if (stable !== null)
    s.fx.persist(s.setup.journal.checkpoint(stable.place, chain.tip.round, encodeStable(stable)), false);
}

/** Starts sending the snapshot to a peer that is behind the start of our log. Returns whether it did. */
export function serveSnapshot(s: State, peer: NodeId, height: number): boolean {
  const piece = s.compaction.serve(height);
  sendSnapshotMessage(s, peer, piece);
  return piece !== null;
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
  const chain = decodeChain(s, snapshot);
  if (chain === null || snapshot.index <= s.ledger.index || chain.tip.round <= s.tree.tip.round) return;
  if (!s.guard.restoreDecided(chain.decided)) return;
  s.compaction.settle(stable);
  const { journal } = s.setup;
  const lost = adopt(s, snapshot, chain);
  s.fx.persist([journal.forgetCommit(), ...journal.forget(lost)], false);
  rebase(s, snapshot);
  s.pool.prune(s.ledger);
  s.requestTracker.installed(s.fx, s.ledger);
  verifyPendingEvidence(s);
  commitBy(s, s.highQc);
}

interface ChainAt {
  readonly tip: Tip;
  readonly schedule: LeaderSchedule;
  readonly decided: Uint8Array;
}

/**
 * Replaces the chain and ledger with the snapshot, and passes its state to the application if that is behind. Returns
 * the discarded blocks.
 */
function adopt(s: State, snapshot: Snapshot, { tip, schedule }: ChainAt): FullBlock[] {
  const lost = s.tree.reset(tip);
  s.commitment = null;
  s.schedule = schedule.clone();
  s.ledger = snapshot.ledger.clone();
  if (snapshot.index > s.floor) {
    s.floor = snapshot.index;
    s.fx.install({ index: snapshot.index, state: snapshot.state });
  }
  return lost;
}

/**
 * Restores the snapshot from local storage, without verifying its signatures.
 * @throws RangeError if it is corrupt.
 */
export function restoreStable(s: State, encoded: Uint8Array): void {
  const restored = decodeStable(encoded, s.setup.ledger);
  const chain = restored === null ? null : decodeChain(s, restored.snapshot);
  if (restored === null || chain === null || !s.guard.restoreDecided(chain.decided))
    throw new RangeError('hotstuff: the stored checkpoint is damaged');
  s.compaction.settle(restored.stable);
  s.savepoints.rebase({ ledger: restored.snapshot.ledger.clone(), ...chain });
  adopt(s, restored.snapshot, chain);
  verifyPendingEvidence(s);
}
