import type { NodeId } from '@hypersync/interface';
import { encodeEvidence } from '@hypersync/governance';
import type { SignedBlock } from './chain/block.ts';
import type { Verdict } from './chain/chain-state.ts';
import { verdictOn } from './chain/transition.ts';
import type { State } from './state.ts';
import { mayFinalize, noteFinal } from './weak-subjectivity.ts';

/** Delivers the blocks up to the finalized checkpoint and prunes the competing branches. */
export function advanceFinality(s: State): void {
  const checkpoint = s.fork.finalized;
  const node = s.tree.get(checkpoint.key);
  if (node === undefined || node === s.tree.root || !mayFinalize(s, node)) return;
  const path = s.tree.pathTo(node.key).flatMap(({ signed, state }) => (signed === null ? [] : [{ signed, state }]));
  const blocks = path.map(({ signed }) => signed.block);
  for (const { signed, state } of path) {
    deliver(s, signed);
    s.savepoints.reached(s.ledger, () => s.savepoint(state));
  }
  noteFinal(s, node);
  const lost = s.tree.prune(node.key).flatMap(({ signed }) => (signed === null ? [] : [signed.block]));
  s.persistWithoutSync(s.setup.journal.finalized(blocks, lost, checkpoint));
  s.pool.prune(s.ledger);
  s.pruneRequests();
}

/**
 * Delivers each operation of a finalized block to the application once, resolves local clients' tickets, and appends
 * the block to the log. Members that the block has evidence against are also excluded from the cluster's next epoch,
 * unless the current one has already ended.
 */
export function deliver(s: State, signed: SignedBlock): void {
  const { block } = signed;
  if (s.ledger.sealed === null) {
    for (const evidence of block.evidence)
      convict(s, evidence.culprit, verdictOn(evidence, block.slot, s.rules), encodeEvidence(evidence));
  }
  for (const bundle of block.bundles) s.deliver(bundle);
  s.log.push({ signed, endIndex: s.ledger.index });
  s.logKeys.add(block.key);
}

/** Tells the guard that the finalized chain holds a proof of a member's misbehavior. */
export function convict(s: State, member: NodeId, { slot, ...verdict }: Verdict, proof: Uint8Array): void {
  s.guard.convict(s.now, { member, ...verdict, epoch: s.setup.epoch, index: slot }, proof);
}
