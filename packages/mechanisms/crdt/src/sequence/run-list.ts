import type { Branch, Leaf, Run } from './run.ts';

const LEAF_SIZE = 32;
const BRANCH_SIZE = 32;

const isLeaf = (node: Leaf | Branch): node is Leaf => 'runs' in node;

/** The runs of a sequence in document order, as a B+ tree that counts visible elements. Operations take O(log n). */
export class RunList {
  #root: Leaf | Branch;

  constructor(first: Run) {
    const leaf: Leaf = { parent: null, runs: [first], visible: first.visible };
    first.leaf = leaf;
    this.#root = leaf;
  }

  /** Number of visible elements. */
  get visible(): number {
    return this.#root.visible;
  }

  insertAfter(anchor: Run, run: Run): void {
    this.#insert(anchor.leaf!, anchor.leaf!.runs.indexOf(anchor) + 1, run);
  }

  insertBefore(anchor: Run, run: Run): void {
    this.#insert(anchor.leaf!, anchor.leaf!.runs.indexOf(anchor), run);
  }

  #insert(leaf: Leaf, at: number, run: Run): void {
    leaf.runs.splice(at, 0, run);
    run.leaf = leaf;
    count(leaf, run.visible);
    if (leaf.runs.length > LEAF_SIZE) this.#splitLeaf(leaf);
  }

  #splitLeaf(leaf: Leaf): void {
    const half = leaf.runs.splice(leaf.runs.length >> 1);
    const right: Leaf = { parent: leaf.parent, runs: half, visible: 0 };
    for (const run of half) {
      run.leaf = right;
      right.visible += run.visible;
    }
    leaf.visible -= right.visible;
    this.#insertSibling(leaf, right);
  }

  /** Inserts `right`, which was split off `node`, as its next sibling. Splits ancestors as needed. */
  #insertSibling(node: Leaf | Branch, right: Leaf | Branch): void {
    const parent = node.parent;
    if (parent === null) {
      const root: Branch = { parent: null, children: [node, right], visible: node.visible + right.visible };
      node.parent = root;
      right.parent = root;
      this.#root = root;
      return;
    }
    parent.children.splice(parent.children.indexOf(node) + 1, 0, right);
    if (parent.children.length <= BRANCH_SIZE) return;
    const children = parent.children.splice(parent.children.length >> 1);
    const sibling: Branch = { parent: parent.parent, children, visible: 0 };
    for (const child of children) {
      child.parent = sibling;
      sibling.visible += child.visible;
    }
    parent.visible -= sibling.visible;
    this.#insertSibling(parent, sibling);
  }

  /** Updates the counts after the visible length of a run has changed. */
  adjust(run: Run, difference: number): void {
    count(run.leaf!, difference);
  }

  remove(run: Run): void {
    const leaf = run.leaf!;
    leaf.runs.splice(leaf.runs.indexOf(run), 1);
    count(leaf, -run.visible);
    run.leaf = null;
    let empty: Leaf | Branch = leaf;
    let size = leaf.runs.length;
    while (size === 0 && empty.parent !== null) {
      const parent: Branch = empty.parent;
      parent.children.splice(parent.children.indexOf(empty), 1);
      size = parent.children.length;
      empty = parent;
    }
    while (!isLeaf(this.#root) && this.#root.children.length === 1) {
      this.#root = this.#root.children[0]!;
      this.#root.parent = null;
    }
  }

  /** Returns the run and offset of visible element `index`, which must be less than `visible`. */
  find(index: number): { readonly run: Run; readonly offset: number } {
    let node = this.#root;
    let rest = index;
    while (!isLeaf(node)) {
      let i = 0;
      while (rest >= node.children[i]!.visible) rest -= node.children[i++]!.visible;
      node = node.children[i]!;
    }
    let i = 0;
    while (rest >= node.runs[i]!.visible) rest -= node.runs[i++]!.visible;
    return { run: node.runs[i]!, offset: rest };
  }

  /** Returns the number of visible elements before a run. */
  indexOf(run: Run): number {
    let node: Leaf | Branch = run.leaf!;
    let index = visibleBefore(node.runs, run);
    for (; node.parent !== null; node = node.parent) index += visibleBefore(node.parent.children, node);
    return index;
  }

  /** Returns the previous visible run. */
  before(run: Run): Run | null {
    const { runs } = run.leaf!;
    for (let i = runs.indexOf(run) - 1; i >= 0; i--) if (runs[i]!.content !== null) return runs[i]!;
    let node: Leaf | Branch = run.leaf!;
    for (let up = node.parent; up !== null; node = up, up = node.parent) {
      for (let i = up.children.indexOf(node) - 1; i >= 0; i--) {
        if (up.children[i]!.visible > 0) return outermost(up.children[i]!, 'last');
      }
    }
    return null;
  }

  /** Returns the next visible run. */
  after(run: Run): Run | null {
    const { runs } = run.leaf!;
    for (let i = runs.indexOf(run) + 1; i < runs.length; i++) if (runs[i]!.content !== null) return runs[i]!;
    let node: Leaf | Branch = run.leaf!;
    for (let up = node.parent; up !== null; node = up, up = node.parent) {
      for (let i = up.children.indexOf(node) + 1; i < up.children.length; i++) {
        if (up.children[i]!.visible > 0) return outermost(up.children[i]!, 'first');
      }
    }
    return null;
  }

  /** Yields all runs in order, including tombstones. */
  *runs(): Generator<Run> {
    const path: { readonly node: Leaf | Branch; next: number }[] = [{ node: this.#root, next: 0 }];
    for (let top = path.at(-1); top !== undefined; top = path.at(-1)) {
      if (isLeaf(top.node)) {
        yield* top.node.runs;
        path.pop();
      } else if (top.next < top.node.children.length) path.push({ node: top.node.children[top.next++]!, next: 0 });
      else path.pop();
    }
  }
}

function visibleBefore<T extends { readonly visible: number }>(siblings: readonly T[], item: T): number {
  let visible = 0;
  for (let i = 0; siblings[i] !== item; i++) visible += siblings[i]!.visible;
  return visible;
}

function count(leaf: Leaf, difference: number): void {
  if (difference === 0) return;
  leaf.visible += difference;
  for (let up = leaf.parent; up !== null; up = up.parent) up.visible += difference;
}

/** Returns the last or first visible run under a node, which must have one. */
function outermost(from: Leaf | Branch, end: 'first' | 'last'): Run {
  const last = end === 'last';
  let node = from;
  while (!isLeaf(node)) {
    const children: readonly (Leaf | Branch)[] = node.children;
    node = (last ? children.findLast((child) => child.visible > 0) : children.find((child) => child.visible > 0))!;
  }
  const isVisible = (run: Run): boolean => run.content !== null;
  return (last ? node.runs.findLast(isVisible) : node.runs.find(isVisible))!;
}
