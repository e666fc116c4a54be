import type { NodeId } from '@hypersync/interface';
import type { StateWriter } from '@hypersync/consensus-kit';
import type { SignedStatement } from './evidence.ts';

/** Identifies a position for which a correct member signs only one statement, such as a height, round and vote type. */
export type Slot = string | number;

/** Stores each member's first statement for its most recent slots, to compare with later statements. */
export class StatementMemory {
  readonly #perMember: number;
  readonly #said = new Map<NodeId, Map<Slot, SignedStatement>>();

  constructor(perMember: number) {
    this.#perMember = perMember;
  }

  /** Returns the signer's earlier statement for this slot. If there is none, stores this one and returns null. */
  enter(signer: NodeId, slot: Slot, statement: SignedStatement): SignedStatement | null {
    let said = this.#said.get(signer);
    if (said === undefined) this.#said.set(signer, (said = new Map()));
    const earlier = said.get(slot);
    if (earlier !== undefined) return earlier;
    said.set(slot, statement);
    if (said.size > this.#perMember) {
      for (const oldest of said.keys()) {
        said.delete(oldest);
        break;
      }
    }
    return null;
  }

  clear(): void {
    this.#said.clear();
  }

  clone(): StatementMemory {
    const copy = new StatementMemory(this.#perMember);
    for (const [signer, said] of this.#said) copy.#said.set(signer, new Map(said));
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#said, (writer, said) => {
      writer.list([...said], (w, [slot, { payload, signature }]) => void w.data([slot, payload, signature]));
    });
  }
}
