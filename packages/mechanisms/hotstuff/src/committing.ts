import type { StoreOp } from '@hypersync/interface';
import { decideAccusation } from '@hypersync/governance';
import { culpritOf } from './faults/accountability.ts';
import type { Block, FullBlock } from './chain/block.ts';
import type { Committed } from './chain/block-tree.ts';
import type { QuorumCertificate } from './chain/certificate.ts';
import { onFork, forkRoundOf } from './faults/forensics.ts';
import type { LeaderSchedule } from './leaders.ts';
import type { State } from './state.ts';

/** Applies the commit rule to a QC, provided that the blocks below it are available. */
export function commitBy(s: State, qc: QuorumCertificate): void {
  if (s.isHalted || qc.round <= s.tree.tip.round) return;
  const found = s.tree.committedBy(qc, s.setup.config.chainLength);
  if (found === 'conflict') onFork(s, forkRoundOf(s, qc));
  else if (found !== null) commit(s, found);
}

function commit(s: State, committed: Committed): void {
  const { journal } = s.setup;
  const writes: StoreOp[] = [];
  for (const full of committed.path) {
    const isOpen = s.ledger.sealed === null; // Blocks after the end of the epoch decide nothing.
    for (const bundle of full.bundles) s.deliver(bundle);
    writes.push(...journal.forget(enter(s, full, isOpen)));
  }
  writes.push(journal.committedBy(committed.qc));
  s.fx.persist(writes, false);
  s.failures = 0;
  s.commitment = { above: committed.above, qc: committed.qc };
  s.pool.prune(s.ledger);
}

/** Advances the tip, log and leader schedule by one block, and commits its evidence. Returns the discarded blocks. */
function enter(s: State, full: FullBlock, isOpen: boolean): FullBlock[] {
  advance(s.schedule, full.block);
  if (isOpen) for (const proof of full.block.evidence) decideAccusation(s, full.block.author, proof);
  const lost = s.tree.commit(full, s.ledger.index);
  s.savepoints.reached(s.ledger, () => s.savepoint());
  return lost;
}

/**
 * Updates the leader schedule for a committed block: a success for its author, and exclusion for those it has evidence
 * against.
 */
export function advance(schedule: LeaderSchedule, { round, author, evidence }: Block): void {
  schedule.committed(round, author);
  for (const proof of evidence) {
    const culprit = culpritOf(proof);
    if (culprit !== null) schedule.convict(culprit);
  }
}
