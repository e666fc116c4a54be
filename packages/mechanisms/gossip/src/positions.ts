import { positionFromReceipt, toRecord, type Vector } from '@hypersync/consensus-kit';
import type { Decision, Epoch, NodeId, Position } from '@hypersync/interface';
import type { Rumour } from './rumour.ts';

/** Converts frontiers to the interface's positions. The root is empty, because rumours are a stream without a state. */
export class Positions {
  readonly #epoch: Epoch;
  readonly #members: readonly NodeId[];
  /** Cache for the latest frontier. Converting one is expensive in a large cluster. */
  #last: { readonly frontier: Vector; readonly position: Position<'convergent'> } | null = null;

  constructor(epoch: Epoch, members: readonly NodeId[]) {
    this.#epoch = epoch;
    this.#members = members;
  }

  of(frontier: Vector): Position<'convergent'> {
    if (this.#last?.frontier === frontier) return this.#last.position;
    const named = toRecord(this.#members, frontier);
    const position = { class: 'convergent', epoch: this.#epoch, root: '', frontier: named } as const;
    this.#last = { frontier, position };
    return position;
  }

  fromReceipt(receipt: Uint8Array): Position<'convergent'> {
    return positionFromReceipt(this.#epoch, this.#members, receipt);
  }

  decision({ origin, session, sequence, value }: Rumour, frontier: Vector): Decision<'convergent'> {
    const certificate = new Uint8Array(0);
    const proposer = this.#members[origin]!;
    return { position: this.of(frontier), proposer, session, sequence, key: '', value, certificate };
  }
}
