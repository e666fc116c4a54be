import { hashKey } from '@hypersync/consensus-kit';
import type { Micros, NodeId } from '@hypersync/interface';
import type { Attestation, Checkpoint } from './chain/attestation.ts';
import type { SignedBlock } from './chain/block.ts';
import type { ChainState } from './chain/chain-state.ts';
import type { Request } from './chain/registry.ts';
import type { Stakes } from './chain/schedule.ts';
import { advance, applyBlock } from './chain/transition.ts';
import { advanceFinality } from './finality.ts';
import { accuse } from './slashing/accountability.ts';
import type { State } from './state.ts';
import type { TreeNode } from './tree.ts';
import { conflictsWithTrusted } from './weak-subjectivity.ts';

/**
 * Number of distinct blocks per proposer and slot accepted by gossip. Others are accepted only in a chain we requested.
 */
const MAX_VERSIONS = 2;
/** Blocks older than this many staking epochs are accepted only in a chain we requested. */
const GOSSIP_EPOCHS = 2;
/**
 * Limits on the number and size of unfinalized blocks. Beyond them, stale branches are evicted and only the head may be
 * extended.
 */
const MAX_TREE = 4096;
const MAX_TREE_BYTES = 64 * 1024 * 1024;
/** Multiplied by the number of members, this limits `waitingVotes`. The limit applies to the total. */
const WAITING_VOTES_PER_MEMBER = 4;

/** How a block arrived: unrequested, as this member's own blocks do too, or in a chain that this member requested. */
export type BlockSource = 'gossip' | 'sync';

/**
 * The outcome of an import.
 * - `imported`: the block was added to the tree.
 * - `redundant`: the tree has the block, or its slot is already final.
 * - `orphaned`: its parent is unknown, and will be fetched.
 * - `ignored`: it exceeds a limit on gossip or on the tree, and may be imported later.
 * - `invalid`: it breaks a rule of the chain or conflicts with the trusted checkpoint.
 */
export type ImportOutcome = 'imported' | 'redundant' | 'orphaned' | 'ignored' | 'invalid';

/** Imports a block with verified signatures. */
export function importBlock(s: State, signed: SignedBlock, from: NodeId, source: BlockSource): ImportOutcome {
  const { block, signature } = signed;
  accuse(s, block.proposer, s.slasher.proposal(block.proposer, block.slot, block.root, signature));
  const outcome = admitBlock(s, signed, source);
  if (outcome === 'orphaned') want(s, block.parentRoot, from);
  if (outcome === 'invalid') s.refused++;
  return outcome;
}

/** Adds a block to the tree if it is new, valid and within the limits. */
function admitBlock(s: State, signed: SignedBlock, source: BlockSource): ImportOutcome {
  const { block } = signed;
  if (s.tree.get(block.key) !== undefined || block.slot <= s.tree.root.slot) return 'redundant';
  const parent = s.tree.get(block.parentKey);
  if (parent === undefined) return 'orphaned';
  if (source === 'gossip' && !isFitForGossip(s, signed)) return 'ignored';
  if (conflictsWithTrusted(s, parent, block.slot)) return 'invalid';
  if (!ensureCapacity(s, parent)) return 'ignored';

  const next = applyBlock(parent.state, block, s.rules);
  if (next.kind === 'invalid') return 'invalid';
  storeBlock(s, signed, next.state);
  return 'imported';
}

/** Stores a valid block, and passes its contents to the pools and the fork choice. */
function storeBlock(s: State, signed: SignedBlock, state: ChainState): void {
  const { block } = signed;
  const node = s.tree.add(signed, state);
  s.persistWithoutSync([s.setup.journal.block(signed)]);
  for (const bundle of block.bundles) s.pool.add(bundle, s.ledger);
  for (const { culprit, statements } of block.evidence) {
    accuse(s, culprit, statements);
    s.fork.discount(culprit);
  }
  for (const attestation of block.attestations) takeAttestation(s, attestation);
  for (const request of block.requests) takeRequest(s, request);
  if (isTimely(s, block.slot)) s.fork.boosted ??= block.key;
  raiseCheckpoints(s, node);
  s.wanted.delete(block.key);
}

function isFitForGossip(s: State, { block }: SignedBlock): boolean {
  if (block.slot < s.slot - GOSSIP_EPOCHS * s.setup.config.slotsPerEpoch) return false;
  return s.tree.countAt(block.slot, block.proposer) < MAX_VERSIONS;
}

/**
 * Returns whether a child of `parent` fits in the tree, evicting stale branches if necessary. A Byzantine member could
 * otherwise exhaust memory with blocks for all its past slots.
 */
function ensureCapacity(s: State, parent: TreeNode): boolean {
  const isFull = (): boolean => s.tree.size >= MAX_TREE || s.tree.bytes >= MAX_TREE_BYTES;
  if (!isFull()) return true;
  const head = s.fork.head(s.tree, s.slot);
  const lost = s.tree.evict(head.key, s.slot - GOSSIP_EPOCHS * s.setup.config.slotsPerEpoch);
  s.persistWithoutSync(s.setup.journal.forgotten(lost));
  return s.tree.get(parent.key) !== undefined && (!isFull() || s.tree.isAncestor(head.key, parent.key));
}

/**
 * Returns whether a block of `slot` that arrives now gets the proposer boost, which it does in the slot's first third.
 * If slots follow messages, `followMessages` gives the boost instead.
 */
function isTimely(s: State, slot: number): boolean {
  return s.pacemaker === null && slot === s.slot && s.now < s.clock.attestationTimeOf(slot);
}

/**
 * Updates the fork choice's checkpoints from a block. Its unrealized justification counts once its staking epoch has
 * ended, as in the Ethereum specification. Unrealized finalization counts immediately, because included votes are never
 * removed.
 */
export function raiseCheckpoints(s: State, node: TreeNode): void {
  const raise = (justified: Checkpoint, finalized: Checkpoint): void =>
    s.fork.raise(justified, finalized, (checkpoint) => stakesAt(s, checkpoint));
  raise(node.state.justified, node.state.finalized);
  const { justified, finalized } = node.unrealized;
  const isOver = s.epochAt(node.slot) < s.epochAt(s.slot);
  if (isOver || s.fork.advancesFinality(finalized)) raise(justified, finalized);
  advanceFinality(s);
}

function stakesAt(s: State, checkpoint: Checkpoint): Stakes | null {
  const node = s.tree.get(checkpoint.key);
  if (node === undefined) return null;
  return advance(node.state, checkpoint.epoch * s.setup.config.slotsPerEpoch, s.rules).stakes;
}

/** Records a verified attestation, received directly or in a block. */
export function takeAttestation(s: State, attestation: Attestation): void {
  accuse(s, attestation.validator, s.slasher.attestation(attestation));
  const { target, slot } = attestation.data;
  const epoch = s.epochAt(s.slot);
  if (target.epoch + 1 >= epoch && target.epoch <= epoch + 1) s.attestations.add(attestation);
  if (slot < s.slot) s.fork.attest(attestation);
  else if (s.waitingVotes.length < WAITING_VOTES_PER_MEMBER * s.setup.table.size) s.waitingVotes.push(attestation);
}

/** Keeps a verified exit or activation request until the finalized chain has scheduled it. */
export function takeRequest(s: State, request: Request): void {
  const known = s.requests.get(request.validator);
  if (request.sequence > (known?.sequence ?? 0) && s.wantsRequest(request)) s.requests.set(request.validator, request);
}

/** Maximum number of chains requested because of one peer, and of attempts for each until it is mentioned again. */
const MAX_WANTED_PER_PEER = 4;

/**
 * Records a missing block that a peer has named as its head. If slots follow messages, that message often overtakes the
 * block, which therefore gets a quarter of a slot to arrive by itself.
 */
export function wantHead(s: State, root: Uint8Array, from: NodeId): void {
  want(s, root, from, s.pacemaker === null ? 0 : Math.floor(s.setup.slotMicros / 4));
}

/** Records a missing block that a peer built on or voted for, so that it is fetched after `delay`. */
export function want(s: State, root: Uint8Array, from: NodeId, delay: Micros = 0): void {
  const key = hashKey(root);
  if (from === s.setup.self || s.tree.get(key) !== undefined || s.logKeys.has(key)) return;
  const until = s.now + delay;
  const known = s.wanted.get(key);
  if (known?.attempts === 0 && until < known.until) s.wanted.set(key, { ...known, until });
  if (known !== undefined) return;
  const theirs = [...s.wanted].filter(([, wanted]) => wanted.from === from);
  if (theirs.length >= MAX_WANTED_PER_PEER) s.wanted.delete(theirs[0]![0]);
  s.wanted.set(key, { root, from, after: s.tree.root.slot, skipped: new Map(), attempts: 0, until });
}
