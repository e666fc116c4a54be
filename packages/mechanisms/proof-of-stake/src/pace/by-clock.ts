/** @file Slots that follow the wall clock, as in the Gasper paper. Each validator attests in its committee's slot. */
import type { Micros } from '@hypersync/interface';
import { attestingSlot } from '../chain/transition.ts';
import { attest, missProposer, openEpoch, openSlot, propose, resendBundles } from '../duties.ts';
import type { State } from '../state.ts';
import { sendStatus } from '../sync.ts';
import { checkAge } from '../weak-subjectivity.ts';

/** Advances to the current slot and staking epoch, then proposes or attests if that duty is due. */
export function followClock(s: State): void {
  const slot = s.clock.slotAt(s.now);
  if (slot > s.slot) enter(s, slot);
  if (s.slot < 0 || slot < 0 || !s.isActive || !s.isAnchored) return;
  if (s.proposerChecked < s.slot && s.now < s.clock.attestationTimeOf(s.slot)) propose(s);
  if (s.attesterChecked >= s.slot || s.now < s.clock.attestationTimeOf(s.slot)) return;
  s.attesterChecked = s.slot;
  if (attestingSlot(s.present, s.setup.self, s.rules) === s.slot) attest(s);
}

function enter(s: State, slot: number): void {
  const isNewEpoch = s.epochAt(slot) > s.epochAt(s.slot);
  if (s.slot < 0) checkAge(s, s.epochAt(slot));
  else if (s.isActive && s.proposerChecked >= s.slot) missProposer(s);
  openSlot(s, slot);
  if (!isNewEpoch) return;
  openEpoch(s);
  if (!s.isActive) return;
  resendBundles(s);
  sendStatus(s);
}

/** Returns when `followClock` next has work to do, or null. */
export function clockDeadline(s: State): Micros | null {
  if (!s.isActive) return null;
  if (s.slot < 0) return s.clock.isKnown ? s.clock.timeOf(0) : null;
  return s.isAnchored && s.attesterChecked < s.slot ? s.clock.attestationTimeOf(s.slot) : s.clock.timeOf(s.slot + 1);
}
