import { encodeEvidence, type Evidence } from '@hypersync/governance';
import type { NodeId } from '@hypersync/interface';
import { sameCheckpoint, type Attestation } from './attestation.ts';
import type { Block } from './block.ts';
import {
  FINALIZED_HISTORY,
  isSupermajority,
  makeAnchor,
  STAKE_UNITS,
  stakesOf,
  type Anchor,
  type ChainState,
  type Dynasty,
  type FinalizedCheckpoint,
  type Rules,
  type Verdict,
  type Weights,
} from './chain-state.ts';
import { isRegistered, isRequestDue, isValidating, schedule } from './registry.ts';
import { committees, proposerAt, seedOf } from './schedule.ts';
import { cappedWeights, genesisParticipation, scoreEpoch } from './participation.ts';

/** Returns the state of the chain before its first block. */
export function genesisState(rules: Rules): ChainState {
  const root = rules.genesis;
  const participation = genesisParticipation(rules.table);
  const genesis = makeAnchor(0, root, -1, participation);
  const [slashed, leaked, registry] = [new Map<NodeId, Verdict>(), new Map<NodeId, number>(), new Map()];
  const weights = weightsFrom({ slashed, registry, finalized: genesis, epoch: 0 }, rules);
  return {
    slot: -1,
    root,
    key: genesis.key,
    epoch: 0,
    active: false,
    previousActive: false,
    seed: seedOf(0, root),
    current: genesis,
    previous: genesis,
    currentVotes: new Set(),
    previousVotes: new Set(),
    justified: genesis,
    previousJustified: genesis,
    finalized: genesis,
    justifiedBits: [false, false, false, false],
    slashed,
    dynasty: rules.hasDynasties ? { epoch: 0, forward: weights, rear: weights } : null,
    stakes: stakesOf(weights, leaked),
    stalled: 0,
    leaked,
    participation,
    registry,
    finalizedHistory: [],
  };
}

/** Returns the staking epoch that contains a slot. */
export function epochOf(slot: number, slotsPerEpoch: number): number {
  return Math.max(0, Math.floor(slot / slotsPerEpoch));
}

/**
 * After this many empty staking epochs, no vote can count and no justification bit is set, so further ones can be
 * skipped.
 */
const MEMORY_EPOCHS = 4;

/** Advances a state through empty slots to `slot`. */
export function advance(state: ChainState, slot: number, rules: Rules): ChainState {
  const target = epochOf(slot, rules.slotsPerEpoch);
  if (state.epoch >= target) return state;
  const known = rules.memo.get(state);
  if (known?.epoch === target) return known;
  const advanced = endEpochs(state, target, rules);
  rules.memo.set(state, advanced);
  return advanced;
}

function endEpochs(state: ChainState, target: number, rules: Rules): ChainState {
  let at = state;
  for (let i = 0; i < MEMORY_EPOCHS && at.epoch < target; i++) at = endEpoch(at, rules);
  if (at.epoch >= target) return at;
  const idle = makeAnchor(target - 1, at.root, at.slot, at.participation);
  const none = new Set<NodeId>();
  return endEpoch({ ...at, epoch: target - 1, current: idle, currentVotes: none, previousVotes: none }, rules);
}

/** Applies Casper FFG's justification and finalization rules to the included votes. */
export function justify(
  state: ChainState,
): Pick<ChainState, 'justified' | 'previousJustified' | 'finalized' | 'justifiedBits'> {
  const { epoch, current, previous } = state;
  const [b0, b1, b2] = state.justifiedBits;
  let justified = state.justified;
  const bits: [boolean, boolean, boolean, boolean] = [b0, b1, b2, state.justifiedBits[3]];
  if (previous.epoch < current.epoch && isSupermajority(state, state.previousVotes)) {
    bits[1] = true;
    if (previous.epoch > justified.epoch) justified = previous;
  }
  if (isSupermajority(state, state.currentVotes)) {
    bits[0] = true;
    if (current.epoch > justified.epoch) justified = current;
  }
  return {
    justified,
    previousJustified: state.justified,
    justifiedBits: bits,
    finalized: newlyFinalized(state, bits, epoch),
  };
}

/**
 * Returns the finalized checkpoint. A justified checkpoint is finalized by a link to the next staking epoch, or by a
 * link over two epochs if the checkpoint in between is justified (k = 1 and k = 2 in Gasper, section 4.6).
 */
function newlyFinalized(state: ChainState, bits: readonly boolean[], epoch: number): Anchor {
  const { justified: source, previousJustified: older } = state;
  let best = state.finalized;
  const finalize = (anchor: Anchor): void => {
    if (anchor.epoch > best.epoch) best = anchor;
  };
  if (bits[1] && bits[2] && bits[3] && older.epoch + 3 === epoch) finalize(older);
  if (bits[1] && bits[2] && older.epoch + 2 === epoch) finalize(older);
  if (bits[0] && bits[1] && bits[2] && source.epoch + 2 === epoch) finalize(source);
  if (bits[0] && bits[1] && source.epoch + 1 === epoch) finalize(source);
  return best;
}

function checkpointOf({ epoch, root, key, slot }: Anchor): FinalizedCheckpoint {
  return { epoch, root, key, slot };
}

/** Processes the transition to the next staking epoch. */
function endEpoch(state: ChainState, rules: Rules): ChainState {
  const decided = justify(state);
  const moved = decided.finalized.epoch > state.finalized.epoch;
  const stalled = moved ? 0 : state.stalled + (state.active ? 1 : 0);
  const leaked = leak(state, stalled, rules);
  const epoch = state.epoch + 1;
  const { finalized } = decided;
  const registry = state.active ? schedule(state.registry, finalized.slot, epoch, rules) : state.registry;
  // The previous epoch's votes are complete now. An epoch next to an idle one is not scored, because not all had to
  // vote.
  const isScored = state.active && state.previousActive;
  const participation = isScored
    ? scoreEpoch(state.participation, state.previousVotes, rules.table)
    : state.participation;
  const basis = { slashed: state.slashed, registry, finalized, epoch };
  const dynasty = state.dynasty && nextDynasty(state.dynasty, basis, rules);
  const [b0, b1, b2] = decided.justifiedBits;
  return {
    ...state,
    ...decided,
    epoch,
    active: false,
    previousActive: state.active,
    justifiedBits: [false, b0, b1, b2],
    seed: seedOf(epoch, rules.genesis),
    previous: state.current,
    current: makeAnchor(epoch, state.root, state.slot, participation),
    previousVotes: state.currentVotes,
    currentVotes: new Set(),
    stalled,
    leaked,
    participation,
    registry,
    finalizedHistory: moved
      ? [...state.finalizedHistory, checkpointOf(finalized)].slice(-FINALIZED_HISTORY)
      : state.finalizedHistory,
    dynasty,
    stakes: stakesOf(dynasty?.forward ?? weightsFrom(basis, rules), leaked),
  };
}

/** What determines the weights at the start of a staking epoch. */
type Basis = Pick<ChainState, 'slashed' | 'registry' | 'finalized' | 'epoch'>;

/** Returns the dynasty of the staking epoch that begins. Every change of weights but the leak takes effect here. */
function nextDynasty(dynasty: Dynasty, basis: Basis, rules: Rules): Dynasty {
  if (basis.finalized.epoch < dynasty.epoch) return dynasty;
  return { epoch: basis.epoch, forward: weightsFrom(basis, rules), rear: dynasty.forward };
}

/**
 * A simple inactivity leak. Once finality has stalled for more than `leakAfterEpochs` active staking epochs, a
 * validator that does not attest loses 1/16 of its stake per epoch. One that attests regains 1/16 per epoch.
 */
function leak(state: ChainState, stalled: number, { leakAfterEpochs, table }: Rules): ReadonlyMap<NodeId, number> {
  if (leakAfterEpochs === 0 || !state.active) return state.leaked;
  const leaking = stalled > leakAfterEpochs;
  const next = new Map<NodeId, number>();
  for (const id of table.ids) {
    const before = state.leaked.get(id) ?? 0;
    const absent = !state.currentVotes.has(id) && !state.previousVotes.has(id);
    const after = absent ? before + (leaking ? 1 : 0) : before - 1;
    if (after > 0) next.set(id, Math.min(STAKE_UNITS, after));
  }
  return next;
}

/**
 * Derives the weights from finalized data: the participation at the finalized checkpoint, and the evidence and requests
 * in finalized blocks.
 */
function weightsFrom({ slashed, registry, finalized, epoch }: Basis, rules: Rules): Weights {
  const isConvicted = (id: NodeId): boolean => (slashed.get(id)?.slot ?? Infinity) <= finalized.slot;
  const present = rules.table.members.filter(({ id }) => isRegistered(registry, id, epoch));
  const eligible = present.filter(({ id }) => !isConvicted(id));
  const capped = rules.weighting === 'capped' ? cappedWeights(finalized.participation, eligible) : null;
  return new Map(present.map(({ id, weight }) => [id, isConvicted(id) ? 0 : (capped?.get(id) ?? weight)]));
}

/** Returns the verdict that follows from the evidence in a slot's block. */
export function verdictOn(evidence: Evidence, slot: number, { keepsProofs }: Rules): Verdict {
  return { offence: evidence.offence, slot, ...(keepsProofs && { evidence: encodeEvidence(evidence) }) };
}

/** Returns the members whose slashing is in a block that was finalized when the staking epoch began. */
export function convictedIn({ slashed, finalized }: ChainState): NodeId[] {
  return [...slashed].flatMap(([id, { slot }]) => (slot <= finalized.slot ? [id] : [])).sort();
}

/** Returns the proposer of `slot`. `state` must have been advanced to that slot. */
export function proposerOf(state: ChainState, slot: number, { slotsPerEpoch }: Rules): NodeId {
  return proposerAt(state.seed, slot % slotsPerEpoch, state.stakes);
}

/** Returns the slot of the state's staking epoch in which a member attests. */
export function attestingSlot(state: ChainState, id: NodeId, { slotsPerEpoch }: Rules): number {
  const place = committees(state.seed, slotsPerEpoch, state.stakes).get(id) ?? 0;
  return state.epoch * slotsPerEpoch + place;
}

/** Returns whether a block at `slot` on this branch may include an attestation. */
export function isIncludable(state: ChainState, { data, validator }: Attestation, slot: number, rules: Rules): boolean {
  const { target, source } = data;
  const isCurrent = target.epoch === state.epoch;
  if (!isCurrent && target.epoch !== state.epoch - 1) return false;
  if (data.slot >= slot || epochOf(data.slot, rules.slotsPerEpoch) !== target.epoch) return false;
  const votes = isCurrent ? state.currentVotes : state.previousVotes;
  if (votes.has(validator) || !rules.table.has(validator)) return false;
  if (!isValidating(state, validator, target.epoch)) return false;
  const expectedTarget = isCurrent ? state.current : state.previous;
  const expectedSource = isCurrent ? state.justified : state.previousJustified;
  return sameCheckpoint(target, expectedTarget) && sameCheckpoint(source, expectedSource);
}

/** The rule of the chain that a block breaks. */
export type BlockFault =
  | 'stale-slot'
  | 'wrong-parent'
  | 'wrong-proposer'
  | 'bad-attestation'
  | 'bad-evidence'
  | 'bad-request';

/** The result of applying a block. */
export type Transition =
  | { readonly kind: 'valid'; readonly state: ChainState }
  | { readonly kind: 'invalid'; readonly fault: BlockFault };

function invalid(fault: BlockFault): Transition {
  return { kind: 'invalid', fault };
}

/** Returns the state after a block, or the reason why the block is invalid. Signatures are not verified here. */
export function applyBlock(parent: ChainState, block: Block, rules: Rules): Transition {
  if (block.slot <= parent.slot) return invalid('stale-slot');
  if (block.parentKey !== parent.key) return invalid('wrong-parent');
  const state = advance(parent, block.slot, rules);
  if (proposerOf(state, block.slot, rules) !== block.proposer) return invalid('wrong-proposer');
  const currentVotes = new Set(state.currentVotes);
  const previousVotes = new Set(state.previousVotes);
  for (const attestation of block.attestations) {
    const soFar = { ...state, currentVotes, previousVotes };
    if (!isIncludable(soFar, attestation, block.slot, rules)) return invalid('bad-attestation');
    (attestation.data.target.epoch === state.epoch ? currentVotes : previousVotes).add(attestation.validator);
  }
  const slashed = new Map(state.slashed);
  for (const evidence of block.evidence) {
    const { culprit } = evidence;
    if (slashed.has(culprit) || !rules.table.has(culprit)) return invalid('bad-evidence');
    slashed.set(culprit, verdictOn(evidence, block.slot, rules));
  }
  const registry = new Map(state.registry);
  for (const request of block.requests) {
    if (!isRequestDue({ ...state, registry, slashed }, request, rules)) return invalid('bad-request');
    registry.set(request.validator, { sequence: request.sequence, slot: block.slot, due: null });
  }
  const opensEpoch = block.slot % rules.slotsPerEpoch === 0;
  const next: ChainState = {
    ...state,
    slot: block.slot,
    root: block.root,
    key: block.key,
    active: true,
    current: opensEpoch ? makeAnchor(state.epoch, block.root, block.slot, state.participation) : state.current,
    currentVotes,
    previousVotes,
    slashed,
    registry,
  };
  return { kind: 'valid', state: next };
}
