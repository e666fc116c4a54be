import { invariant } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { recordProof } from '../evidence-pool.ts';
import { Instance } from '../instance.ts';
import type { Decided } from '../messages.ts';
import { remember } from '../past-heights.ts';
import { readEvidence } from '../evidence.ts';
import type { State } from '../state.ts';

/** Lines 51 to 53: decides a block. It must be the next valid block and have a verified commit. */
export function decide(s: State, decided: Decided): void {
  const { instance: i, chain } = s;
  const { block } = decided;
  const lost = [...i.stored].filter((key) => key !== block.key);
  const writes = i.stored.has(block.key) ? [] : [s.setup.journal.block(block)];
  writes.push(...s.setup.journal.decided(decided, lost));
  for (const proof of block.evidence) recordProof(s, proof);
  deliver(s, decided);
  s.fx.persist(writes, false);
  s.log.push({ ...decided, endIndex: s.ledger.index });
  remember(s, i.votes);
  s.guard.heard(i.proposer(i.round));
  moveTo(s, chain.apply(block));
  s.savepoints.reached(s.ledger, () => s.savepoint());
  s.restUntil = s.now + s.setup.config.timeoutCommitMs * 1000;
  s.pool.prune(s.ledger);
}

/**
 * Starts the height after `chain`. Convicts each proven offender that has left the validator set, and every proven
 * offender if the epoch has ended.
 */
export function moveTo(s: State, chain: State['chain']): void {
  invariant(chain.height >= s.chain.height, 'the decided height never falls', {
    from: s.chain.height,
    to: chain.height,
  });
  s.chain = chain;
  s.instance = new Instance(chain);
  s.fetch = null;
  const isOver = s.ledger.sealed !== null;
  for (const { member } of chain.verdicts) if (isOver || !chain.validators.has(member)) convict(s, member);
  for (const [culprit, proof] of s.evidence) if (!chain.isNewEvidence(proof)) s.evidence.delete(culprit);
}

/** Delivers each operation of a decided block to the application once, and resolves local clients' tickets. */
export function deliver(s: State, decided: Decided): void {
  for (const bundle of decided.block.bundles) s.deliver(bundle);
}

/**
 * Reports to the guard that committed evidence removed a member's vote. Includes the proof if its block is still in the
 * log.
 */
function convict(s: State, member: NodeId): void {
  const { offence, height, evidence } = s.chain.verdicts.find((verdict) => verdict.member === member)!;
  const proofs = s.log.at(height)?.block.evidence ?? [];
  const proof = proofs.find((one) => readEvidence(one)?.culprit === member) ?? new Uint8Array(0);
  s.guard.convict(
    s.now,
    { member, offence, epoch: s.setup.epoch, index: height, ...(evidence && { evidence }) },
    proof,
  );
}
