/**
 * @file Slots that follow messages. A slot ends when its block arrives, and `slotMs` only limits the wait for that. All
 * validators attest as a staking epoch's first slot ends. The later slots serve to include those attestations, so the
 * epoch ends with the block that justifies it. The rules of the chain and of slashing are those of slots by the clock.
 */
import type { Micros } from '@hypersync/interface';
import { isSupermajority, votingSets, type ChainState } from '../chain/chain-state.ts';
import { proposerOf } from '../chain/transition.ts';
import {
  attest,
  missProposer,
  openEpoch,
  openSlot,
  propose,
  requestExitOrActivation,
  resendBundles,
} from '../duties.ts';
import type { State } from '../state.ts';
import { sendStatus } from '../sync.ts';
import type { Pacemaker } from './pacemaker.ts';

/** Passes through all slots that are over, and performs their duties. */
export function followMessages(s: State, pacemaker: Pacemaker): void {
  for (let slot = nextSlot(s, pacemaker); slot > s.slot; slot = nextSlot(s, pacemaker)) enter(s, pacemaker, slot);
  resendIfDue(s, pacemaker);
}

/** Returns when `followMessages` next has work to do without a message, or null. */
export function messageDeadline(s: State, { slotBegan, resendAt }: Pacemaker): Micros | null {
  if (slotBegan === null) return resendAt;
  const halfway = slotBegan + proposerPatience(s);
  const timeout = s.now < halfway ? halfway : slotBegan + s.setup.slotMicros;
  return Math.min(timeout, resendAt ?? timeout);
}

/** A proposer leaves half of its slot for the block to travel. */
function proposerPatience(s: State): Micros {
  return Math.floor(s.setup.slotMicros / 2);
}

/** Performs the duties that are due in the current slot, and returns the slot in which the validator belongs now. */
function nextSlot(s: State, pacemaker: Pacemaker): number {
  const reached = reachedEpoch(s, pacemaker) * s.rules.slotsPerEpoch;
  if (reached > s.slot) return reached;
  if (!s.isActive) {
    pacemaker.slotBegan = null;
    return s.slot;
  }

  const { present } = s;
  pacemaker.slotBegan ??= pacemaker.commonEpoch(votingSets(present)) >= present.epoch ? s.now : null;
  const waited = pacemaker.slotBegan === null ? null : s.now - pacemaker.slotBegan;
  const proposer = proposerOf(present, s.slot, s.rules);
  const isBlockDue = (): boolean => (waited ?? 0) >= proposerPatience(s) || hasVotesToPropose(s, present);
  if (proposer === s.setup.self && s.proposerChecked < s.slot && s.isAnchored && isBlockDue()) propose(s);

  const block = s.tree.firstAt(s.slot, proposer);
  if (block !== undefined) s.fork.boosted = block.key;
  else if (waited === null) return s.slot;
  else if (waited >= s.setup.slotMicros) missProposer(s);
  else if (!pacemaker.unreachable.has(proposer) || !isBlockDue()) return s.slot;
  if (isFirstSlot(s) && s.isAnchored) attest(s);
  return s.slot + 1;
}

/**
 * Returns the latest staking epoch that is known to have begun: because a block justifies the previous one, or because
 * an honest validator has announced it. Genesis is the checkpoint of epoch 0, which is therefore justified from the
 * start.
 */
function reachedEpoch(s: State, pacemaker: Pacemaker): number {
  // After a restart, the validator has nothing left to do in an epoch in which it has attested.
  let finished = s.slot < 0 ? s.protection.record.target : 0;
  for (const { unrealized } of s.tree.nodes) finished = Math.max(finished, unrealized.justified.epoch);
  return Math.max(finished + 1, pacemaker.credibleEpoch(s.fork.stakes));
}

function isFirstSlot(s: State): boolean {
  return s.slot % s.rules.slotsPerEpoch === 0;
}

/**
 * Returns whether a proposer has all that it waits for. In the first slot, that is the block that justifies the
 * previous staking epoch, if a peer may have it. Later it is the attestations that justify this one.
 */
function hasVotesToPropose(s: State, present: ChainState): boolean {
  if (isFirstSlot(s)) return present.justified.epoch + 1 === present.epoch || s.wanted.size === 0;
  const voters = s.attestations
    .select(present, s.slot, s.rules)
    .flatMap(({ validator, data }) => (data.target.epoch === present.epoch ? [validator] : []));
  return isSupermajority(present, new Set([...present.currentVotes, ...voters]));
}

function enter(s: State, pacemaker: Pacemaker, slot: number): void {
  pacemaker.slotBegan = null;
  openSlot(s, slot);
  if (!isFirstSlot(s)) return;
  pacemaker.noteEntered(s.setup.self, s.epochAt(slot));
  openEpoch(s);
  sendStatus(s);
}

/** Repeats what the others need in order to join in, because no new staking epoch begins without them. */
function resendIfDue(s: State, pacemaker: Pacemaker): void {
  if (!s.isActive) {
    pacemaker.resendAt = null;
    return;
  }
  if (pacemaker.resendAt !== null) {
    if (s.now < pacemaker.resendAt) return;
    requestExitOrActivation(s);
    resendBundles(s);
    sendStatus(s);
  }
  pacemaker.resendAt = s.now + s.rules.slotsPerEpoch * s.setup.slotMicros;
}
