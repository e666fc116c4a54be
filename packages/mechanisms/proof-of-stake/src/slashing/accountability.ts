import type { NodeId } from '@hypersync/interface';
import { encodeMessage } from '../messages.ts';
import { makeEvidence, type SignedStatement } from './offences.ts';
import type { State } from '../state.ts';

/** Limits for one testimony, in bytes and attestations. The newest attestations are included first. */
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
 */
export function sendTestimony(s: State, to: NodeId, wantsAnswer: boolean): void {
  const culprits = s.guard.provenEvidence().map(({ culprit }) => culprit);
  if (wantsAnswer && s.setup.votes.hasOneThird(culprits)) return; // Over 1/3 is already proven faulty.
  if (s.now - (s.testimonySentAt.get(to) ?? -Infinity) < PAUSE_SLOTS * s.setup.slotMicros) return;
  s.testimonySentAt.set(to, s.now);
  const attestations = s.slasher.newest(TESTIMONY_VOTES);
  const bytes = encodeMessage({ t: 'testimony', wantsAnswer, attestations }, s.setup.shape);
  if (bytes.length <= TESTIMONY_BYTES && s.served.spend(to, bytes.length, s.now))
    s.fx.send(to, bytes, { lane: 'bulk' });
}

/** Returns whether a peer's finalized block is missing from our finalized chain, although ours covers its slot. */
export function conflictsWithFinalized(s: State, slot: number, key: string): boolean {
  if (slot > s.tree.root.slot || key === s.tree.root.key || s.logKeys.has(key)) return false;
  // Blocks before the start of our log cannot be checked.
  return slot > s.savepoints.base.state.slot;
}
