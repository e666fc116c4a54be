import { hashKey } from '@hypersync/consensus-kit';
import { verifyPendingEvidence } from '@hypersync/governance';
import type { Token } from '@hypersync/interface';
import type { QuorumCertificate } from './chain/certificate.ts';
import { snapshots } from './checkpointing.ts';
import { commitBy } from './committing.ts';
import { onFork } from './faults/forensics.ts';
import type { Restored } from './journal.ts';
import type { State } from './state.ts';
import { sign } from './voting.ts';

/** The token for a statement that an earlier run persisted, so there is no write to wait for. */
const ALREADY_DURABLE: Token = 0;

/** Restores the persistent state in the first step after a start, and resends a vote that may not have been sent. */
export function restore(s: State): void {
  const { stored } = s;
  if (stored === null) return;
  s.stored = null;
  if (stored.checkpoint !== null) {
    snapshots.restore(s, stored.checkpoint);
    verifyPendingEvidence(s);
  }
  if (stored.safety !== null) s.safety.restore(stored.safety);
  s.highQc = highestQc(stored) ?? s.highQc;
  s.highTc = stored.highTc;
  s.saved = { qc: stored.highQc?.round ?? 0, tc: s.highTc?.round ?? 0 };
  for (const tc of stored.justifications) s.justifications.set(tc.round, tc);
  for (const full of stored.blocks) s.tree.add(full);
  for (const { block } of stored.blocks) if (block.qc.round > 0) s.recentQcs.set(block.qc.round, block.qc);
  for (const qc of [stored.committedBy, s.highQc]) {
    if (qc === null) continue;
    if (qc === stored.committedBy && hasGap(s, qc)) throw new RangeError('hotstuff: the stored chain has a gap');
    s.tree.certify(qc);
    s.recentQcs.set(qc.round, qc);
    commitBy(s, qc);
  }
  s.round = Math.max(s.highQc.round, s.highTc?.round ?? 0, s.tree.tip.round) + 1;
  // Stop only now, so that the blocks committed before the fork was detected are delivered first.
  if (stored.disputedFrom !== null) onFork(s, stored.disputedFrom);
  if (!s.broken) resendVote(s);
  s.pool.prune(s.ledger);
  s.persistRunNumber();
}

/**
 * Returns the highest stored QC. That of the last commit can be higher than the one stored with the last vote. So can
 * the QC in the voted block, if HotStuff 1.0.4 or older cast that vote right after a snapshot.
 */
function highestQc({ highQc, committedBy, blocks, safety }: Restored): QuorumCertificate | undefined {
  const voted = blocks.find(({ block }) => block.round === safety?.lastVote?.round)?.block.qc ?? null;
  return [highQc, committedBy, voted]
    .filter((qc) => qc !== null)
    .sort((a, b) => b.round - a.round)
    .at(0);
}

function hasGap(s: State, qc: QuorumCertificate): boolean {
  if (qc.round <= s.tree.tip.round) return false;
  const way = s.tree.pathTo(qc);
  return way === 'conflict' || 'missing' in way;
}

/** Signs the last vote again if it may still be needed. It is identical to the original, so this cannot equivocate. */
function resendVote(s: State): void {
  const { lastVote } = s.safety.record;
  if (lastVote === null || lastVote.round <= s.highQc.round) return;
  const full = s.tree.get(hashKey(lastVote.id));
  if (full === undefined) return;
  for (const bundle of full.bundles) s.pool.add(bundle, s.ledger); // verified before we voted
  sign(s, { kind: 'vote', ...lastVote }, ALREADY_DURABLE);
}
