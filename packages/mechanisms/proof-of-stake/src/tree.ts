import { invariant, type StateWriter } from '@hypersync/consensus-kit';
import { ForkDetector, type Vertex } from '@hypersync/governance';
import type { Checkpoint } from './chain/attestation.ts';
import type { Block, SignedBlock } from './chain/block.ts';
import type { ChainState } from './chain/chain-state.ts';
import { justify } from './chain/transition.ts';

/** A block in the tree, with the state of the chain after it. */
export interface TreeNode {
  /** Null for genesis and for the tip of an installed snapshot. */
  readonly signed: SignedBlock | null;
  readonly key: string;
  readonly parentKey: string;
  readonly slot: number;
  readonly state: ChainState;
  /** The checkpoints that would be justified and finalized if the staking epoch ended at this block. */
  readonly unrealized: { readonly justified: Checkpoint; readonly finalized: Checkpoint };
}

/** The tree of unfinalized blocks, each with its post-state. */
export class BlockTree {
  #root: TreeNode;
  readonly #nodes = new Map<string, TreeNode>();
  readonly #children = new Map<string, readonly string[]>();
  /** Counts forks for the status. It has no effect on the fork choice. */
  #detector: ForkDetector;
  /** Cached result of `forks`. */
  #counted = { version: -1, forks: 0 };

  constructor(state: ChainState, signed: SignedBlock | null = null) {
    this.#root = nodeOf(state, signed, '');
    this.#nodes.set(this.#root.key, this.#root);
    this.#detector = new ForkDetector({ layout: 'chain', root: vertexOf(this.#root) });
  }

  /** The latest finalized block. */
  get root(): TreeNode {
    return this.#root;
  }

  /** Total size of the blocks above the root. */
  bytes = 0;
  /** Incremented on every change. */
  version = 0;

  get size(): number {
    return this.#nodes.size;
  }

  get(key: string): TreeNode | undefined {
    return this.#nodes.get(key);
  }

  get nodes(): readonly TreeNode[] {
    return [...this.#nodes.values()];
  }

  /** Number of branch points. */
  get forks(): number {
    if (this.#counted.version !== this.version)
      this.#counted = { version: this.version, forks: this.#detector.forks().length };
    return this.#counted.forks;
  }

  childrenOf(key: string): readonly string[] {
    return this.#children.get(key) ?? [];
  }

  add(signed: SignedBlock, state: ChainState): TreeNode {
    const node = nodeOf(state, signed, signed.block.parentKey);
    invariant(this.#nodes.has(node.parentKey), 'the tree holds the parent of every block', { slot: node.slot });
    this.#nodes.set(node.key, node);
    this.#detector.addVertex(vertexOf(node));
    this.bytes += signed.block.size;
    this.version++;
    this.#children.set(node.parentKey, [...this.childrenOf(node.parentKey), node.key]);
    return node;
  }

  /** Returns the latest ancestor at or before `slot`, which may be the node itself, or null if it precedes the root. */
  ancestorAt(key: string, slot: number): TreeNode | null {
    let node = this.#nodes.get(key);
    while (node !== undefined && node.slot > slot) node = this.#nodes.get(node.parentKey);
    return node ?? null;
  }

  isAncestor(ancestorKey: string, key: string): boolean {
    const ancestor = this.#nodes.get(ancestorKey);
    return ancestor !== undefined && this.ancestorAt(key, ancestor.slot)?.key === ancestorKey;
  }

  /** Returns the nodes from just above the root up to `key`, oldest first. */
  pathTo(key: string): TreeNode[] {
    const path: TreeNode[] = [];
    for (let node = this.#nodes.get(key); node !== undefined && node !== this.#root;) {
      path.push(node);
      node = this.#nodes.get(node.parentKey);
    }
    return path.reverse();
  }

  /** Returns the first of one proposer's blocks in a slot to have arrived. */
  firstAt(slot: number, proposer: string): TreeNode | undefined {
    return this.nodes.find(({ signed }) => signed?.block.slot === slot && signed.block.proposer === proposer);
  }

  /** Counts one proposer's blocks in a slot. */
  countAt(slot: number, proposer: string): number {
    let count = 0;
    for (const { signed } of this.#nodes.values()) {
      if (signed?.block.slot === slot && signed.block.proposer === proposer) count++;
    }
    return count;
  }

  /**
   * Makes a node the root and removes everything that does not descend from it. Returns the removed competing branches.
   */
  prune(key: string): TreeNode[] {
    invariant(this.isAncestor(this.#root.key, key), 'a finalized block descends from the last one', {
      finalizedSlot: this.#root.slot,
    });
    const path = new Set([this.#root.key, ...this.pathTo(key).map((node) => node.key)]);
    const kept = new Set<string>();
    const stack = [key];
    for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
      kept.add(next);
      stack.push(...this.childrenOf(next));
    }
    this.#root = this.#nodes.get(key)!;
    const lost: TreeNode[] = [];
    for (const node of this.#nodes.values()) {
      if (kept.has(node.key)) continue;
      this.#nodes.delete(node.key);
      this.#children.delete(node.key);
      if (!path.has(node.key)) lost.push(node);
    }
    this.#recount();
    return lost;
  }

  #recount(): void {
    this.version++;
    this.bytes = 0;
    this.#detector = new ForkDetector({ layout: 'chain', root: vertexOf(this.#root) });
    for (const node of this.#nodes.values()) {
      if (node === this.#root) continue;
      this.bytes += node.signed?.block.size ?? 0;
      this.#detector.addVertex(vertexOf(node));
    }
  }

  /** Removes the branches that end before `slot`, except the one leading to `headKey`. Returns their blocks. */
  evict(headKey: string, slot: number): Block[] {
    const kept = new Set([this.#root.key, ...this.pathTo(headKey).map((node) => node.key)]);
    for (const node of this.#nodes.values()) {
      if (node.slot >= slot) for (const { key } of this.pathTo(node.key)) kept.add(key);
    }
    const lost = [...this.#nodes.values()].filter(({ key }) => !kept.has(key));
    for (const { key } of lost) {
      this.#nodes.delete(key);
      this.#children.delete(key);
    }
    for (const [key, children] of this.#children) {
      const left = children.filter((child) => kept.has(child));
      if (left.length < children.length) this.#children.set(key, left);
    }
    this.#recount();
    return lost.flatMap(({ signed }) => (signed === null ? [] : [signed.block]));
  }

  clone(): BlockTree {
    const copy = new BlockTree(this.#root.state, this.#root.signed);
    copy.#root = this.#root;
    copy.#nodes.clear();
    copy.bytes = this.bytes;
    copy.version = this.version;
    for (const [key, node] of this.#nodes) copy.#nodes.set(key, node);
    for (const [key, children] of this.#children) copy.#children.set(key, children);
    copy.#detector = this.#detector.clone();
    return copy;
  }

  /** Writes only the keys, because a block's key determines its state given the finalized chain. */
  writeTo(state: StateWriter): void {
    state.string(this.#root.key).set(new Set(this.#nodes.keys()));
  }
}

function nodeOf(state: ChainState, signed: SignedBlock | null, parentKey: string): TreeNode {
  const { justified, finalized } = justify(state);
  return { signed, key: state.key, parentKey, slot: state.slot, state, unrealized: { justified, finalized } };
}

/** Converts a node for the fork detector. Slots are offset by one, because genesis has slot -1. */
function vertexOf({ key, parentKey, slot, signed }: TreeNode): Vertex {
  return { hash: key, parent: parentKey, sequence: slot + 1, author: signed?.block.proposer ?? '', weight: 0 };
}
