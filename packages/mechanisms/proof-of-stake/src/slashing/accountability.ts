import type { NodeId } from '@hypersync/interface';
import type { Attestation } from '../chain/attestation.ts';
import { encodeMessage } from '../messages.ts';
import { makeEvidence, type SignedStatement } from './offences.ts';
import type { State } from '../state.ts';

/** Limits for one testimony, in bytes and attestations. */
const TESTIMONY_BYTES = 1_000_000;
const TESTIMONY_VOTES = 2000;
/** Minimum number of slots between two testimonies to one peer. */
const PAUSE_SLOTS = 8;

/**
 * Reports two verified statements of one member as evidence if they conflict. One proof is kept per member and offense.
 */
export function accuse(s: State, culprit: NodeId, pair: readonly [SignedStatement, SignedStatement] | null): void {
  if (pair === null || culprit === s.setup.self) return;
  const offence = makeEvidence(culprit, ...pair)?.offence;
  const isKnown = s.guard.provenEvidence().some((known) => known.culprit === culprit && known.offence === offence);
  if (offence === undefined || isKnown || s.guard.contradiction(s.now, culprit, ...pair) === null) return;
  if (offence !== 'double-proposal') s.fork.discount(culprit);
}

/**
 * Sends our known attestations to a peer that finalized a conflicting block. By theorem 1 of Casper FFG, over 1/3 of
 * the stake has then violated a slashing condition, but each side of the fork holds only half of the evidence.
 *
 * @param conflictSlot The slot of that block, or null to answer the peer's testimony.
 */
export function sendTestimony(s: State, to: NodeId, conflictSlot: number | null): void {
  const wantsAnswer = conflictSlot !== null;
  const culprits = s.guard.provenEvidence().map(({ culprit }) => culprit);
  if (wantsAnswer && s.setup.votes.hasOneThird(culprits)) return; // Over 1/3 is already proven faulty.
  if (s.now - (s.testimonySentAt.get(to) ?? -Infinity) < PAUSE_SLOTS * s.setup.slotMicros) return;
  s.testimonySentAt.set(to, s.now);
  const logged = conflictSlot === null ? [] : loggedVotes(s, conflictSlot, TESTIMONY_VOTES / 2);
  const attestations = [...logged, ...s.slasher.newest(TESTIMONY_VOTES - logged.length)];
  const bytes = encodeMessage({ t: 'testimony', wantsAnswer, attestations }, s.setup.shape);
  if (bytes.length <= TESTIMONY_BYTES && s.served.spend(to, bytes.length, s.now))
    s.fx.send(to, bytes, { lane: 'bulk' });
}

/**
 * Returns the first attestations in our finalized chain from a slot on. They contradict those that finalized the peer's
 * block, and our side may since have passed through more staking epochs than the slasher remembers.
 */
function loggedVotes(s: State, slot: number, most: number): Attestation[] {
  const blocks = s.log.values().filter(({ signed }) => signed.block.slot >= slot);
  return [...blocks.flatMap(({ signed }) => signed.block.attestations).take(most)];
}

/** Returns whether a peer's finalized block is missing from our finalized chain, although ours covers its slot. */
export function conflictsWithFinalized(s: State, slot: number, key: string): boolean {
  if (slot > s.tree.root.slot || key === s.tree.root.key || s.logKeys.has(key)) return false;
  // Blocks before the start of our log cannot be checked.
  return slot > s.savepoints.base.state.slot;
}
