import type { NodeId } from '@hypersync/interface';
import type { StateWriter } from '@hypersync/consensus-kit';
import { hashKey } from '@hypersync/consensus-kit';
import type { Attestation, Checkpoint } from './chain/attestation.ts';
import { totalStake } from './chain/chain-state.ts';
import type { Stakes } from './chain/schedule.ts';
import { epochOf } from './chain/transition.ts';
import type { BlockTree, TreeNode } from './tree.ts';

interface LatestMessage {
  readonly epoch: number;
  readonly slot: number;
  readonly head: string;
}

/** The settings that determine the weight of the proposer boost. */
export interface ForkChoiceRules {
  readonly slotsPerEpoch: number;
  readonly boostPercent: number;
}

/**
 * LMD GHOST from the justified checkpoint (Gasper, section 4.2), with proposer boost and equivocation discounting as in
 * the Ethereum specification.
 */
export class ForkChoice {
  readonly #rules: ForkChoiceRules;
  justified: Checkpoint;
  finalized: Checkpoint;
  /** Whether `finalized` comes from a restart, and not from the votes in a block. */
  #isProvisional = false;
  /** The stakes in the justified checkpoint's state, by which votes are weighed. */
  stakes: Stakes;
  /** The timely block of the current slot, if any. */
  #boosted: string | null = null;
  readonly #latest = new Map<NodeId, LatestMessage>();
  /** Proven equivocators, whose head votes are ignored. */
  readonly #equivocators = new Set<NodeId>();
  /** Cached result of `head`. */
  #cached: { readonly version: number; readonly slot: number; readonly head: TreeNode } | null = null;

  constructor(rules: ForkChoiceRules, checkpoint: Checkpoint, stakes: Stakes) {
    this.#rules = rules;
    this.justified = checkpoint;
    this.finalized = checkpoint;
    this.stakes = stakes;
  }

  get boosted(): string | null {
    return this.#boosted;
  }

  set boosted(key: string | null) {
    this.#boosted = key;
    this.#cached = null;
  }

  /** Records a verified attestation from a past slot. Only each validator's latest one counts. */
  attest({ validator, data }: Attestation): void {
    const known = this.#latest.get(validator);
    if (known !== undefined && known.epoch >= data.target.epoch) return;
    this.#cached = null;
    this.#latest.set(validator, { epoch: data.target.epoch, slot: data.slot, head: hashKey(data.head) });
  }

  discount(validator: NodeId): void {
    this.#equivocators.add(validator);
    this.#cached = null;
  }

  /** Restarts at a finalized checkpoint, keeping the latest messages. */
  restart(checkpoint: Checkpoint, stakes: Stakes): void {
    this.justified = checkpoint;
    this.finalized = checkpoint;
    this.#isProvisional = true;
    this.stakes = stakes;
    this.boosted = null;
  }

  /**
   * Returns whether a finalized checkpoint is later than ours. A snapshot can end before the block that is the
   * checkpoint of its staking epoch, and its last block then stands in for that one.
   */
  advancesFinality({ epoch, key }: Checkpoint): boolean {
    const { finalized } = this;
    return epoch > finalized.epoch || (this.#isProvisional && epoch === finalized.epoch && key !== finalized.key);
  }

  /** Advances the checkpoints. `stakesOf` is called only if the justified checkpoint changes. */
  raise(justified: Checkpoint, finalized: Checkpoint, stakesOf: (checkpoint: Checkpoint) => Stakes | null): void {
    this.#cached = null;
    if (this.advancesFinality(finalized)) {
      this.finalized = finalized;
      this.#isProvisional = false;
    }
    if (justified.epoch <= this.justified.epoch) return;
    const stakes = stakesOf(justified);
    if (stakes === null) return;
    this.justified = justified;
    this.stakes = stakes;
  }

  /** Returns the head of the chain in the current slot. A block that has come early does not count before its slot. */
  head(tree: BlockTree, currentSlot: number): TreeNode {
    const { version } = tree;
    if (this.#cached?.version === version && this.#cached.slot === currentSlot) return this.#cached.head;
    const head = this.#findHead(tree, currentSlot);
    this.#cached = { version, slot: currentSlot, head };
    return head;
  }

  #findHead(tree: BlockTree, currentSlot: number): TreeNode {
    const epoch = epochOf(currentSlot, this.#rules.slotsPerEpoch);
    const start = tree.get(this.justified.key) ?? tree.root;
    const weights = this.#weights(tree);
    const viable = this.#viable(tree, start, epoch);
    let at = start;
    for (;;) {
      let best: TreeNode | null = null;
      for (const key of tree.childrenOf(at.key)) {
        const child = tree.get(key)!;
        if (child.slot > currentSlot || !viable.has(key)) continue;
        if (best === null || isHeavier(weights, child, best)) best = child;
      }
      if (best === null) return at;
      at = best;
    }
  }

  /** Returns each block's weight in hundredths of a stake unit: the votes and the boost for it and its descendants. */
  #weights(tree: BlockTree): Map<string, number> {
    const weights = new Map<string, number>();
    const support = (head: string, weight: number): void => {
      for (let node = tree.get(head); node !== undefined; node = tree.get(node.parentKey)) {
        weights.set(node.key, (weights.get(node.key) ?? 0) + weight);
      }
    };
    for (const [validator, { head }] of this.#latest) {
      if (!this.#equivocators.has(validator)) support(head, 100 * (this.stakes.get(validator) ?? 0));
    }
    if (this.boosted !== null) support(this.boosted, this.boostWeight);
    return weights;
  }

  /** The boost in hundredths of a stake unit, so that the percentage is exact. */
  get boostWeight(): number {
    return Math.floor((this.#rules.boostPercent * totalStake(this.stakes)) / this.#rules.slotsPerEpoch);
  }

  /** Returns the blocks that lead to a leaf consistent with our justified and finalized checkpoints. */
  #viable(tree: BlockTree, start: TreeNode, currentEpoch: number): Set<string> {
    const viable = new Set<string>();
    for (const leaf of tree.nodes) {
      if (tree.childrenOf(leaf.key).length > 0 || !this.#isViableLeaf(tree, leaf, currentEpoch)) continue;
      for (let node: TreeNode | undefined = leaf; node !== undefined && node !== start;) {
        if (viable.has(node.key)) break;
        viable.add(node.key);
        node = tree.get(node.parentKey);
      }
    }
    return viable;
  }

  /**
   * Returns whether a leaf may be the head, as in `filter_block_tree` of the Ethereum specification. The source that an
   * attester would use on it must be from our justified staking epoch or at most two epochs old, unless only genesis is
   * justified. The leaf must also descend from our finalized checkpoint, if the tree holds that block.
   */
  #isViableLeaf(tree: BlockTree, leaf: TreeNode, currentEpoch: number): boolean {
    const source = leaf.state.epoch < currentEpoch ? leaf.unrealized.justified : leaf.state.justified;
    const agrees =
      this.justified.epoch === 0 || source.epoch === this.justified.epoch || source.epoch + 2 >= currentEpoch;
    return agrees && (tree.get(this.finalized.key) === undefined || tree.isAncestor(this.finalized.key, leaf.key));
  }

  clone(): ForkChoice {
    const copy = new ForkChoice(this.#rules, this.justified, this.stakes);
    copy.finalized = this.finalized;
    copy.#isProvisional = this.#isProvisional;
    copy.boosted = this.boosted;
    for (const [id, message] of this.#latest) copy.#latest.set(id, message);
    for (const id of this.#equivocators) copy.#equivocators.add(id);
    return copy;
  }

  writeTo(state: StateWriter): void {
    const { justified, finalized, boosted } = this;
    state.data([justified.epoch, justified.key, finalized.epoch, finalized.key, boosted, this.#equivocators]);
    state.data([this.#isProvisional, new Map(this.stakes)]);
    state.map(this.#latest, (writer, { epoch, slot, head }) => void writer.data([epoch, slot, head]));
  }
}

function isHeavier(weights: ReadonlyMap<string, number>, a: TreeNode, b: TreeNode): boolean {
  const [wa, wb] = [weights.get(a.key) ?? 0, weights.get(b.key) ?? 0];
  return wa === wb ? a.key > b.key : wa > wb;
}
