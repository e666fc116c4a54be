import type { ChainState } from './chain/chain-state.ts';
import type { State } from './state.ts';
import type { TreeNode } from './tree.ts';

/** Returns whether a block at `slot` on `parent` would be on a branch without the trusted checkpoint. */
export function conflictsWithTrusted(s: State, parent: TreeNode, slot: number): boolean {
  const { trusted } = s.setup;
  if (trusted === null || s.anchoring !== 'awaited' || slot <= trusted.slot) return false;
  return s.tree.ancestorAt(parent.key, trusted.slot)?.key !== trusted.key;
}

/**
 * Returns whether a block may be finalized. It must be the trusted checkpoint, or a known ancestor or descendant of it.
 */
export function mayFinalize(s: State, node: TreeNode): boolean {
  const { trusted } = s.setup;
  if (s.anchoring === 'stale') return false;
  if (trusted === null || s.anchoring === 'reached') return true;
  if (node.slot > trusted.slot) return s.tree.ancestorAt(node.key, trusted.slot)?.key === trusted.key;
  return s.tree.isAncestor(node.key, trusted.key);
}

/**
 * Marks the trusted checkpoint as reached if a newly finalized block covers it. The block must have passed
 * `mayFinalize`.
 */
export function noteFinal(s: State, node: TreeNode): void {
  const { trusted, journal } = s.setup;
  if (trusted === null || s.anchoring !== 'awaited') return;
  if (node.slot <= trusted.slot && node.key !== trusted.key) return;
  s.anchoring = 'reached';
  s.persistWithoutSync([journal.reached(trusted)]);
}

/** Returns whether a snapshot with this state is consistent with the trusted checkpoint. */
export function mayInstall(s: State, state: ChainState): boolean {
  const { trusted } = s.setup;
  if (s.anchoring === 'stale') return false;
  if (trusted === null || s.anchoring === 'reached' || state.slot < trusted.slot) return true;
  return containsTrusted(s, state);
}

/** Returns whether a state is at the trusted checkpoint or has it among its remembered finalized checkpoints. */
function containsTrusted(s: State, state: ChainState): boolean {
  const { trusted } = s.setup;
  if (trusted === null) return false;
  if (state.slot <= trusted.slot) return state.key === trusted.key;
  return state.finalizedHistory.some(
    ({ key, slot, epoch }) => key === trusted.key && slot <= trusted.slot && trusted.epoch <= epoch,
  );
}

/**
 * Marks the trusted checkpoint as reached if an installed snapshot covers it. The snapshot must have passed
 * `mayInstall`.
 */
export function noteInstalled(s: State, state: ChainState): void {
  if (s.anchoring !== 'awaited' || !containsTrusted(s, state)) return;
  s.anchoring = 'reached';
  s.persistWithoutSync([s.setup.journal.reached(s.setup.trusted!)]);
}

/**
 * Checks the restored finalized chain against the trusted checkpoint at startup.
 * @throws RangeError if the chain has passed the checkpoint and is not known to contain it. An operator must
 * investigate.
 */
export function checkTrustedAtStart(s: State, reachedBefore: string | null): void {
  const { trusted } = s.setup;
  if (trusted === null) return;
  const { state: base } = s.savepoints.base;
  const entry = s.log.findLast(({ signed }) => signed.block.slot <= trusted.slot);
  const below = entry?.signed.block ?? (base.slot <= trusted.slot ? base : null);
  const tip = s.tree.root;
  if (reachedBefore === trusted.key || below?.key === trusted.key || containsTrusted(s, tip.state))
    s.anchoring = 'reached';
  else if (tip.slot > trusted.slot) {
    throw new RangeError(
      `proof-of-stake: the stored chain is not known to contain the configured checkpoint ${trusted.key} of epoch ${trusted.epoch}`,
    );
  } else s.anchoring = 'awaited';
}

/** Marks the node as stale if its newest trusted checkpoint is too old. Called in the first slot after a start. */
export function checkAge(s: State, epoch: number): void {
  const { trusted, config } = s.setup;
  if (config.weakSubjectivityEpochs === 0) return;
  const newest = Math.max(trusted?.epoch ?? 0, s.fork.finalized.epoch);
  if (epoch - newest > config.weakSubjectivityEpochs) s.anchoring = 'stale';
}
