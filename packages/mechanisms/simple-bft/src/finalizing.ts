import { decideAccusation } from '@hypersync/governance';
import type { Block } from './block.ts';
import { EVIDENCE_DEPTH } from './evidence.ts';
import { WITHOUT_SYNC } from './journal.ts';
import type { State } from './state.ts';
import type { Certificate } from './vote.ts';

/** Finalizes the chain up to a verified finalization, by default the highest, once all its blocks are available. */
export function finalizeChain(s: State, finalization: Certificate | null = s.chain.finalization): void {
  if (finalization === null || s.ledger.sealed !== null) return;
  const way = s.chain.pathTo(finalization);
  if (way === 'conflict') return s.stopSigning();
  if ('missing' in way) return;
  const ballots = s.ballots.heights.filter((height) => height <= finalization.height);
  const certificates = s.chain.certificatesAbove(s.chain.tip.height).filter((one) => one.height <= finalization.height);
  const writes = s.setup.journal.forget(ballots, certificates);
  for (const block of way.path) {
    const own = block.key === finalization.key ? finalization : null;
    deliver(s, block);
    const lost = s.chain.finalize(block, own, s.ledger.index);
    s.savepoints.reached(s.ledger, () => s.savepoint());
    writes.push(...s.setup.journal.finalized(block, own, lost));
  }
  s.fx.persist(writes, WITHOUT_SYNC);
  s.ballots.forgetUpTo(s.chain.tip.height);
  s.votes.forgetUpTo(s.chain.tip.height - EVIDENCE_DEPTH);
  s.unverified.forgetUpTo(s.chain.tip.height - EVIDENCE_DEPTH);
  s.pool.prune(s.ledger);
}

/** Delivers each operation of a finalized block to the application once, and resolves local clients' tickets. */
export function deliver(s: State, block: Block): void {
  for (const bundle of block.bundles) {
    for (const { operation, result } of s.deliver(bundle)) {
      if (result === 'accused') decideAccusation(s, bundle.origin, operation.value);
    }
  }
}
