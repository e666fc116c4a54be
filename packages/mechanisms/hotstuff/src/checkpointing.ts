import {
  ByteReader,
  ByteWriter,
  coveredBy,
  hashKey,
  type CompactionMessage,
  type Snapshot,
} from '@hypersync/consensus-kit';
import { Snapshots, type SnapshotSource } from '@hypersync/consensus-kit/replica';
import { verifyPendingEvidence } from '@hypersync/governance';
import type { NodeId } from '@hypersync/interface';
import { tipOf } from './chain/block.ts';
import { advance, commitBy } from './committing.ts';
import { LeaderSchedule } from './leaders.ts';
import { encodeMessage } from './messages.ts';
import { makeGuard, type Savepoint, type State } from './state.ts';

type Claim = Extract<CompactionMessage, { t: 'claim' }>;

/** Size limit for the encoded accusations. It exceeds what an epoch's open accusations and proven faults can take. */
const MAX_DECIDED = 16 * 1024 * 1024;
/**
 * Number of members that collect the signatures for a snapshot. A constant keeps the message count linear. The
 * collectors rotate with the snapshot index.
 */
const COLLECTORS = 3;
/** A height below that of every snapshot. */
const BEFORE_GENESIS = -1;

/** In a HotStuff snapshot, the chain's state is the tip, the leader schedule and the committed accusations. */
class HotStuffSnapshots extends Snapshots<State, Savepoint> {
  protected readonly mechanism = 'hotstuff';

  protected encodeMessage(s: State, message: CompactionMessage): Uint8Array {
    return encodeMessage({ t: 'compaction', message }, s.setup.table);
  }

  protected replay(s: State, start: Savepoint, index: number): Pick<Snapshot, 'place' | 'chain' | 'ledger'> {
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
    const chain = new ByteWriter(256).varint(tip.round).raw(tip.id).raw(schedule.encode());
    return { place: tip.height, chain: chain.bytes(guard.encodeDecided()).finish(), ledger };
  }

  protected decode(s: State, { place, chain, ledger }: Snapshot): Savepoint | null {
    const reader = new ByteReader(chain);
    const round = reader.varint();
    const id = reader.raw(32);
    const schedule = LeaderSchedule.decode(reader, s.setup.table, s.setup.epoch);
    const decided = reader.bytes(MAX_DECIDED);
    const tip = { round, height: place, id, key: hashKey(id) };
    return reader.done() ? { ledger: ledger.clone(), tip, schedule, decided } : null;
  }

  protected mayInstall(s: State, { tip }: Savepoint): boolean {
    return tip.round > s.tree.tip.round;
  }

  protected restartAt(s: State, { tip, schedule }: Savepoint, source: SnapshotSource): void {
    const { journal } = s.setup;
    const lost = s.tree.reset(tip);
    s.commitment = null;
    s.schedule = schedule.clone();
    if (source === 'peer') s.fx.persist([journal.forgetCommit(), ...journal.forget(lost)], false);
  }

  protected truncate(s: State, { tip }: Savepoint, encoded: Uint8Array): void {
    s.tree.trim(tip.height);
    for (const round of s.justifications.keys()) if (round < tip.round) s.justifications.delete(round);
    s.fx.persist(s.setup.journal.checkpoint(tip.height, tip.round, encoded), false);
  }

  protected onInstalled(s: State): void {
    verifyPendingEvidence(s);
    commitBy(s, s.highQc);
  }

  /** Sends our signature only to the snapshot's collectors. */
  protected override sendClaim(s: State, claim: Claim): void {
    const bytes = this.encodeMessage(s, claim);
    for (const collector of collectorsOf(s, claim.index)) if (collector !== s.setup.self) s.fx.send(collector, bytes);
  }

  /** A collector broadcasts the snapshot's certificate as soon as the snapshot is stable. */
  protected override countClaim(s: State, signer: NodeId, claim: Claim): boolean {
    if (!super.countClaim(s, signer, claim)) return false;
    const certificate = s.compaction.offer(BEFORE_GENESIS);
    if (certificate !== null && collectorsOf(s, claim.index).includes(s.setup.self))
      s.fx.send('all', this.encodeMessage(s, certificate));
    return true;
  }

  /** Counts each signature in a collector's certificate as a claim of its signer. */
  override receive(s: State, from: NodeId, message: CompactionMessage): void {
    if (!isCertificate(message)) return super.receive(s, from, message);
    for (const { signer, signature } of s.compaction.statements(from, message))
      this.countClaim(s, signer, { ...message, t: 'claim', signature });
  }
}

/** Takes, sends, installs and restores the snapshots of every replica. */
export const snapshots = new HotStuffSnapshots();

function collectorsOf(s: State, index: number): NodeId[] {
  const { ids } = s.setup.table;
  return Array.from({ length: Math.min(COLLECTORS, ids.length) }, (_, i) => ids[(index + i) % ids.length]!);
}

/** Returns whether a message is a collector's snapshot certificate: an empty chunk that carries only the signatures. */
function isCertificate(message: CompactionMessage): message is Extract<CompactionMessage, { t: 'chunk' }> {
  return message.t === 'chunk' && message.bytes.length === 0;
}

/** Returns whether a compaction message is new to this replica, and so worth verifying. */
export function isCompactionWanted(s: State, message: CompactionMessage): boolean {
  if (isCertificate(message)) return message.index > s.compaction.stableIndex;
  return s.compaction.wants(message, s.ledger.index);
}
