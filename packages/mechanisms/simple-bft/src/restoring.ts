import { verifyPendingEvidence } from '@hypersync/governance';
import type { Token } from '@hypersync/interface';
import { snapshots } from './checkpointing.ts';
import type { Block } from './block.ts';
import { deliver } from './finalizing.ts';
import type { Restored } from './journal.ts';
import { sendStatus } from './timers.ts';
import type { State } from './state.ts';
import { signStatement } from './voting.ts';
import { NO_HASH, proposalStatement, voteStatement, type Vote } from './vote.ts';

/** The token of the state that was already durable at startup. */
const ALREADY_DURABLE: Token = 0;

/**
 * Restores the persistent state in the first step after a start, and resends statements that may not have been sent.
 */
export function restore(s: State): void {
  const { journal, image } = s.setup;
  const stored = journal.restore(image);
  if (stored.checkpoint !== null) {
    snapshots.restore(s, stored.checkpoint);
    verifyPendingEvidence(s);
  }
  replay(s, stored);
  for (const { height, ballot } of stored.ballots) {
    if (height > s.chain.tip.height) s.ballots.restore(height, ballot);
  }
  for (const block of stored.blocks) {
    s.chain.addBlock(block);
    if (s.ballots.at(block.height).notarized !== block.key) continue;
    for (const bundle of block.bundles) s.pool.add(bundle, s.ledger); // verified before we voted
  }
  for (const certificate of stored.certificates) s.chain.addCertificate(certificate);
  s.iteration = Math.max(s.chain.notarizedHeight + 1, ...s.ballots.heights);
  s.pool.prune(s.ledger);
  s.persistRunNumber();
  s.broken ||= stored.broken;
  if (!s.broken) resendStatements(s);
  sendStatus(s);
}

/** Replays the finalized chain and delivers the decisions that the application has not applied. */
function replay(s: State, { blocks, finals }: Restored): void {
  const known = new Map(blocks.map((block) => [block.key, block]));
  const run: Block[] = [];
  for (const { key, finalization } of finals) {
    const block = known.get(key);
    const below = run.at(-1) ?? s.chain.tip;
    if (block === undefined || block.parentHeight !== below.height) throw corrupt();
    run.push(block);
    if (finalization === null) continue;
    for (const one of run) {
      deliver(s, one);
      s.chain.finalize(one, one === block ? finalization : null, s.ledger.index);
    }
    run.length = 0;
  }
  if (run.length > 0) throw corrupt();
}

function corrupt(): RangeError {
  return new RangeError('simple-bft: the stored chain has a gap');
}

/** Signs and sends the stored statements again. They are identical to the originals, so this cannot equivocate. */
function resendStatements(s: State): void {
  for (const height of s.ballots.heights) {
    const ballot = s.ballots.at(height);
    const block = s.chain.block(ballot.proposed);
    if (block !== undefined && height === s.iteration)
      signStatement(s, proposalStatement(height, block.hash), ALREADY_DURABLE);
    const votes: Vote[] = [];
    const notarized = s.chain.block(ballot.notarized);
    if (notarized !== undefined) votes.push({ kind: 'notarize', height, hash: notarized.hash });
    if (ballot.dummy) votes.push({ kind: 'dummy', height, hash: NO_HASH });
    const finalized = s.chain.notarization(height);
    if (finalized?.key === ballot.finalized) votes.push({ kind: 'finalize', height, hash: finalized.hash });
    for (const vote of votes) signStatement(s, voteStatement(vote), ALREADY_DURABLE);
  }
}
