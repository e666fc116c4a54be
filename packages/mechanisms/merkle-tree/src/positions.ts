import { positionFromReceipt, toRecord, type Vector } from '@hypersync/consensus-kit';
import type { Epoch, NodeId, Position } from '@hypersync/interface';
import type { KeyedSet } from './keyed-set.ts';
import type { Tree } from './search-tree.ts';

/** Converts the state of a set to the interface's position. Cached, because most steps change nothing. */
export class Positions {
  readonly #epoch: Epoch;
  readonly #members: readonly NodeId[];
  #last: { readonly vector: Vector; readonly tree: Tree; readonly position: Position<'convergent'> } | null = null;

  constructor(epoch: Epoch, members: readonly NodeId[]) {
    this.#epoch = epoch;
    this.#members = members;
  }

  fromReceipt(receipt: Uint8Array): Position<'convergent'> {
    return positionFromReceipt(this.#epoch, this.#members, receipt);
  }

  of(set: KeyedSet): Position<'convergent'> {
    const { vector, tree } = set;
    if (this.#last?.vector === vector && this.#last.tree === tree) return this.#last.position;
    const frontier = toRecord(this.#members, vector);
    const position = { class: 'convergent', epoch: this.#epoch, root: set.root(), frontier } as const;
    this.#last = { vector, tree, position };
    return position;
  }
}
