import { invariant, type StateWriter } from '@hypersync/consensus-kit';
import { tipOf, type FullBlock, type Tip } from './block.ts';
import type { QuorumCertificate } from './certificate.ts';
import { isCommitChain, type ChainLength } from '../safety.ts';

/** A committed block. */
export interface LogEntry extends FullBlock {
  /** Index of the last decision in or before this block. */
  readonly endIndex: number;
}

/**
 * The result of the commit rule. `path` holds the blocks to commit, oldest first. `above` holds the rest of the commit
 * chain, whose last block `qc` certifies.
 */
export interface Committed {
  readonly path: readonly FullBlock[];
  readonly above: readonly FullBlock[];
  readonly qc: QuorumCertificate;
}

/** Returns whether the block at index `top` of a certified path ends a chain that satisfies the commit rule. */
function endsCommitChain(path: readonly FullBlock[], top: number, chainLength: ChainLength): boolean {
  const chain = path.slice(Math.max(0, top + 1 - chainLength), top + 1);
  return isCommitChain(chain.map(({ block }) => block.round).reverse(), chainLength);
}

/**
 * The committed chain and the block tree above its tip. A block is added only with its payload, and only if we vote for
 * it or a QC certifies it or a descendant. So no peer can grow the tree by itself.
 */
export class BlockTree {
  /** The last committed block. */
  tip: Tip;
  #log: LogEntry[] = [];
  readonly #blocks = new Map<string, FullBlock>();
  /** Rounds of the certified blocks above the tip, by key. The blocks themselves may be missing. */
  readonly #certified = new Map<string, number>();
  /** Number of blocks above the tip that have a payload. */
  #payloadBlocks = 0;

  constructor(tip: Tip) {
    this.tip = tip;
  }

  /** Committed blocks since the last snapshot, oldest first. */
  get log(): readonly LogEntry[] {
    return this.#log;
  }

  /** Whether any uncommitted block has a payload. */
  get hasPayload(): boolean {
    return this.#payloadBlocks > 0;
  }

  /** The blocks above the tip. */
  get blocks(): Iterable<FullBlock> {
    return this.#blocks.values();
  }

  get size(): number {
    return this.#blocks.size;
  }

  /** Returns the position in `log` of the first block above `height`, or the log's length if there is none. */
  firstAbove(height: number): number {
    const first = this.#log[0]?.block.height ?? 0;
    return Math.min(this.#log.length, Math.max(0, height + 1 - first));
  }

  /** Returns a block above the tip. */
  get(key: string): FullBlock | undefined {
    return this.#blocks.get(key);
  }

  /** Adds a block. Returns false if it is already present or not above the tip. */
  add(full: FullBlock): boolean {
    const { key, round, height, bundleIds } = full.block;
    if (round <= this.tip.round || height <= this.tip.height || this.#blocks.has(key)) return false;
    this.#blocks.set(key, full);
    if (bundleIds.length > 0) this.#payloadBlocks++;
    return true;
  }

  #remove(key: string): FullBlock[] {
    const full = this.#blocks.get(key);
    if (full === undefined) return [];
    this.#blocks.delete(key);
    if (full.block.bundleIds.length > 0) this.#payloadBlocks--;
    return [full];
  }

  /**
   * Returns whether a block is the tip or a block above it that is known to be certified. Blocks are matched by key.
   * The round only selects between those two cases, and is not compared with the block's own round.
   */
  isCertified(qc: Pick<QuorumCertificate, 'round' | 'key'>): boolean {
    return qc.round <= this.tip.round ? qc.key === this.tip.key : this.#certified.has(qc.key);
  }

  /** Records a verified QC. */
  certify({ round, key }: Pick<QuorumCertificate, 'round' | 'key'>): void {
    if (round > this.tip.round) this.#certified.set(key, round);
  }

  /**
   * Returns the blocks from above the tip up to the one that `qc` certifies, oldest first, or the highest one that is
   * `missing`. `conflict` means that the block does not descend from the tip.
   */
  pathTo(qc: Pick<QuorumCertificate, 'round' | 'key'>): { path: FullBlock[] } | { missing: string } | 'conflict' {
    const path: FullBlock[] = [];
    let at = qc;
    while (at.round > this.tip.round) {
      const full = this.#blocks.get(at.key);
      if (full === undefined) return { missing: at.key };
      path.push(full);
      at = full.block.qc;
      if (full.block.height <= this.tip.height + 1 && at.key !== this.tip.key) return 'conflict';
    }
    return at.key === this.tip.key ? { path: path.reverse() } : 'conflict';
  }

  /**
   * Returns what a QC commits, using the highest chain of certified blocks in consecutive rounds below it. Returns null
   * if there is no such chain above the tip or a block is missing.
   */
  committedBy(qc: QuorumCertificate, chainLength: ChainLength): Committed | 'conflict' | null {
    const way = this.pathTo(qc);
    if (way === 'conflict') return way;
    if ('missing' in way) return null;
    for (let top = way.path.length - 1; top >= chainLength - 1; top--) {
      if (!endsCommitChain(way.path, top, chainLength)) continue;
      const [path, above] = [way.path.slice(0, top + 2 - chainLength), way.path.slice(top + 2 - chainLength, top + 1)];
      return { path, above, qc: way.path[top + 1]?.block.qc ?? qc };
    }
    return null;
  }

  /** Returns the keys of the bundles in the known blocks between the tip and this block. */
  bundlesBelow(key: string): Set<string> {
    const keys = new Set<string>();
    for (let full = this.#blocks.get(key); full !== undefined; full = this.#blocks.get(full.block.qc.key)) {
      for (const bundle of full.bundles) keys.add(bundle.key);
    }
    return keys;
  }

  /** Returns the evidence in the blocks between the tip and this block. */
  evidenceBelow(key: string): Uint8Array[] {
    const found: Uint8Array[] = [];
    for (let full = this.#blocks.get(key); full !== undefined; full = this.#blocks.get(full.block.qc.key)) {
      found.push(...full.block.evidence);
    }
    return found;
  }

  /** Advances the tip by one block and prunes the tree. Returns the discarded competing blocks. */
  commit(full: FullBlock, endIndex: number): FullBlock[] {
    const { qc, round } = full.block;
    invariant(qc.key === this.tip.key, 'a committed block extends the last one', { round, tipRound: this.tip.round });
    this.#log.push({ ...full, endIndex });
    this.#remove(full.block.key);
    this.tip = tipOf(full.block);
    return this.#prune();
  }

  /** Removes and returns the blocks that can no longer be committed, because they do not descend from the tip. */
  #prune(): FullBlock[] {
    for (const [key, round] of this.#certified) if (round <= this.tip.round) this.#certified.delete(key);
    const dead = new Set<string>();
    const rising = [...this.#blocks.values()].sort((a, b) => a.block.height - b.block.height);
    for (const { block } of rising) {
      const isPassed = block.round <= this.tip.round || block.height <= this.tip.height;
      const forksOff = block.qc.round <= this.tip.round && block.qc.key !== this.tip.key;
      if (isPassed || forksOff || dead.has(block.qc.key)) dead.add(block.key);
    }
    return [...dead].flatMap((key) => this.#remove(key));
  }

  /** Restarts the chain at a snapshot's tip. Returns the discarded blocks. */
  reset(tip: Tip): FullBlock[] {
    invariant(tip.round >= this.tip.round, 'the committed round never falls', { from: this.tip.round, to: tip.round });
    this.tip = tip;
    this.#log = [];
    return this.#prune();
  }

  /** Discards the log entries up to and including `height`. */
  trim(height: number): void {
    this.#log.splice(0, this.firstAbove(height));
  }

  clone(): BlockTree {
    const copy = new BlockTree(this.tip);
    copy.#log = [...this.#log];
    for (const [key, full] of this.#blocks) copy.#blocks.set(key, full);
    for (const [key, round] of this.#certified) copy.#certified.set(key, round);
    copy.#payloadBlocks = this.#payloadBlocks;
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.tip.id, this.#log.map(({ block }) => block.id), this.#certified]);
    state.set(new Set(this.#blocks.keys()));
  }
}
