import type { NodeId } from '@hypersync/interface';
import { encodeEvidence } from '@hypersync/governance';
import { sameCheckpoint, type Attestation, type Checkpoint } from './chain/attestation.ts';
import type { Block, SignedBlock } from './chain/block.ts';
import { isSupermajority, type Verdict } from './chain/chain-state.ts';
import { encodeFinalityProof, type Link } from './finality-proof.ts';
import type { State } from './state.ts';
import type { TreeNode } from './tree.ts';
import { mayFinalize, noteFinal } from './weak-subjectivity.ts';

/** Delivers the blocks up to the finalized checkpoint and prunes the competing branches. */
export function advanceFinality(s: State): void {
  const checkpoint = s.fork.finalized;
  const node = s.tree.get(checkpoint.key);
  if (node === undefined || node === s.tree.root || !mayFinalize(s, node)) return;
  const votes = finalizingVotes(s, checkpoint);
  const path = s.tree.pathTo(node.key).flatMap(({ signed, state }) => (signed === null ? [] : [{ signed, state }]));
  const blocks = path.map(({ signed }) => signed.block);
  for (const [i, { signed, state }] of path.entries()) {
    deliver(s, signed.block, proofOf(s, { checkpoint, votes }, blocks.slice(i)));
    appendToLog(s, signed);
    s.savepoints.reached(s.ledger, () => s.savepoint(state));
  }
  noteFinal(s, node);
  const lost = s.tree.prune(node.key).flatMap(({ signed }) => (signed === null ? [] : [signed.block]));
  s.persistWithoutSync(s.setup.journal.finalized(blocks, lost, { checkpoint, votes }));
  s.pool.prune(s.ledger);
  s.pruneRequests();
}

/**
 * Returns the proof that the first block of `path` is final. A third party counts the initial stakes, with or without
 * their cap. Unless the link suffices for both, the proof is empty, and the hosts attest the decision.
 */
export function proofOf({ setup }: State, link: Link, path: readonly Block[]): Uint8Array {
  const voters = link.votes.map(({ validator }) => validator);
  const isProvable = setup.table.hasByzantineQuorum(voters) && setup.votes.hasByzantineQuorum(voters);
  return isProvable ? encodeFinalityProof(link, path, setup.table) : new Uint8Array(0);
}

/** Appends a delivered block to the log. */
export function appendToLog(s: State, signed: SignedBlock): void {
  s.log.push({ signed, endIndex: s.ledger.index });
  s.logKeys.add(signed.block.key);
}

/**
 * Delivers each operation of a finalized block to the application once, and resolves local clients' tickets. Members
 * that the block has evidence against are also excluded from the cluster's next epoch, unless the current one has
 * already ended.
 */
export function deliver(s: State, block: Block, certificate: Uint8Array): void {
  if (s.ledger.sealed === null) {
    for (const evidence of block.evidence) {
      const { culprit, offence } = evidence;
      convict(s, culprit, { offence, slot: block.slot }, encodeEvidence(evidence));
    }
  }
  for (const bundle of block.bundles) s.deliver(bundle, () => certificate);
}

/** Tells the guard that the finalized chain holds a proof of a member's misbehavior. */
export function convict(s: State, member: NodeId, { offence, slot }: Verdict, proof: Uint8Array): void {
  s.guard.convict(s.now, { member, offence, epoch: s.setup.epoch, index: slot }, proof);
}

/** Returns the on-chain attestations of the supermajority link that finalized a checkpoint. */
function finalizingVotes(s: State, checkpoint: Checkpoint): Attestation[] {
  for (const node of s.tree.nodes) {
    const unrealized = node.unrealized.finalized;
    if (!sameCheckpoint(unrealized, checkpoint) && !sameCheckpoint(node.state.finalized, checkpoint)) continue;
    const link = linkFrom(s, checkpoint, node);
    if (link !== null) return link;
  }
  return [];
}

/** Returns a supermajority's attestations from `checkpoint` to one target on the branch of `tip`, or null. */
function linkFrom(s: State, checkpoint: Checkpoint, tip: TreeNode): Attestation[] | null {
  const byTarget = new Map<string, Attestation[]>();
  for (const { signed } of s.tree.pathTo(tip.key)) {
    for (const attestation of signed?.block.attestations ?? []) {
      const { source, target } = attestation.data;
      if (!sameCheckpoint(source, checkpoint) || target.epoch > checkpoint.epoch + 2) continue;
      const key = `${target.epoch}/${target.key}`;
      byTarget.set(key, [...(byTarget.get(key) ?? []), attestation]);
    }
  }
  for (const votes of byTarget.values()) {
    const voters = votes.map(({ validator }) => validator);
    if (isSupermajority(tip.state.stakes, voters)) return votes;
  }
  return null;
}
