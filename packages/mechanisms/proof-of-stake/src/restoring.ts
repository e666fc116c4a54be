import { snapshots, startAt } from './compacting.ts';
import { advanceFinality, deliver } from './finality.ts';
import type { SignedBlock } from './chain/block.ts';
import type { Restored } from './journal.ts';
import type { State } from './state.ts';
import { accuse } from './slashing/accountability.ts';
import { takeRequest } from './importing.ts';
import { sendStatus } from './sync.ts';
import { applyBlock } from './chain/transition.ts';
import { checkTrustedAtStart } from './weak-subjectivity.ts';

/** Restores the persistent state in the first step after a start. */
export function restore(s: State): void {
  const { journal, image } = s.setup;
  const stored = journal.restore(image);
  if (stored.protection !== null) s.protection.record = stored.protection;
  if (stored.checkpoint !== null) snapshots.restore(s, stored.checkpoint);
  replay(s, stored);
  checkTrustedAtStart(s, stored.reached);
  for (const signed of stored.blocks) restoreBlock(s, signed);
  for (const node of s.tree.nodes) {
    s.fork.raise(node.state.justified, node.state.finalized, ({ key }) => s.tree.get(key)?.state.stakes ?? null);
  }
  advanceFinality(s);
  s.pool.prune(s.ledger);
  s.persistRunNumber();
  sendStatus(s);
}

/** Replays the finalized chain and delivers the decisions that the application has not applied. */
function replay(s: State, { finals, blocks }: Restored): void {
  const known = new Map(blocks.map((signed) => [signed.block.key, signed]));
  let { state } = s.tree.root;
  for (const { key } of finals) {
    const signed = known.get(key);
    if (signed === undefined) throw corrupt();
    const next = applyBlock(state, signed.block, s.rules);
    if (next.kind === 'invalid') throw corrupt();
    state = next.state;
    feedSlasher(s, signed);
    deliver(s, signed);
  }
  if (finals.at(-1)?.isCheckpoint === false) throw corrupt();
  if (finals.length > 0) startAt(s, state);
}

function corrupt(): RangeError {
  return new RangeError('proof-of-stake: the stored chain has a gap');
}

/** Restores an unfinalized block. Its bundles were verified before it was stored. */
function restoreBlock(s: State, signed: SignedBlock): void {
  const { block } = signed;
  const parent = s.tree.get(block.parentKey);
  if (parent === undefined || block.slot <= s.tree.root.slot || s.tree.get(block.key) !== undefined) return;
  const next = applyBlock(parent.state, block, s.rules);
  if (next.kind === 'invalid') return;
  s.tree.add(signed, next.state);
  for (const bundle of block.bundles) s.pool.add(bundle, s.ledger);
  for (const attestation of block.attestations) s.fork.attest(attestation);
  feedSlasher(s, signed);
  for (const request of block.requests) takeRequest(s, request);
}

/** Passes the statements in a stored block to the slasher, for comparison with later ones. */
function feedSlasher(s: State, { block, signature }: SignedBlock): void {
  accuse(s, block.proposer, s.slasher.proposal(block.proposer, block.slot, block.root, signature));
  for (const vote of block.attestations) accuse(s, vote.validator, s.slasher.attestation(vote));
  for (const { culprit, statements } of block.evidence) accuse(s, culprit, statements);
}
