import { positionFromReceipt, toRecord, type Vector, type Writers } from '@hypersync/consensus-kit';
import type { Decision, Epoch, Position } from '@hypersync/interface';
import type { Rumour } from './rumour.ts';

/** Converts frontiers to the interface's positions. The root is empty, because rumours are a stream without a state. */
export class Positions {
  readonly #epoch: Epoch;
  readonly #writers: Writers;
  /** Cache for the latest frontier. Converting one is expensive in a large cluster. */
  #last: { readonly frontier: Vector; readonly position: Position<'convergent'> } | null = null;

  constructor(epoch: Epoch, writers: Writers) {
    this.#epoch = epoch;
    this.#writers = writers;
  }

  of(frontier: Vector): Position<'convergent'> {
    if (this.#last?.frontier === frontier) return this.#last.position;
    const named = toRecord(this.#writers.ids, frontier);
    const position = { class: 'convergent', epoch: this.#epoch, root: '', frontier: named } as const;
    this.#last = { frontier, position };
    return position;
  }

  fromReceipt(receipt: Uint8Array): Position<'convergent'> {
    return positionFromReceipt(this.#epoch, this.#writers.ids, receipt);
  }

  decision({ origin, session, sequence, value }: Rumour, frontier: Vector): Decision<'convergent'> {
    const certificate = new Uint8Array(0);
    const proposer = this.#writers.nodes[origin]!;
    return { position: this.of(frontier), proposer, session, sequence, key: '', value, certificate };
  }
}
