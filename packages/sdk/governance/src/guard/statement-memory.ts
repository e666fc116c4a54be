import type { NodeId } from '@hypersync/interface';
import type { StateWriter } from '@hypersync/consensus-kit';
import type { SignedStatement } from './evidence.ts';

/** Identifies a position for which a correct member signs only one statement, such as a height, round and vote type. */
export type Slot = string | number;

/** Stores each member's first statement for its most recent slots, to compare with later statements. */
export class StatementMemory {
  readonly #perMember: number;
  readonly #statements = new Map<NodeId, Map<Slot, SignedStatement>>();

  constructor(perMember: number) {
    this.#perMember = perMember;
  }

  /** Returns the signer's earlier statement for this slot. If there is none, stores this one and returns null. */
  enter(signer: NodeId, slot: Slot, statement: SignedStatement): SignedStatement | null {
    let bySlot = this.#statements.get(signer);
    if (bySlot === undefined) this.#statements.set(signer, (bySlot = new Map()));
    const earlier = bySlot.get(slot);
    if (earlier !== undefined) return earlier;
    bySlot.set(slot, statement);
    if (bySlot.size > this.#perMember) {
      for (const oldest of bySlot.keys()) {
        bySlot.delete(oldest);
        break;
      }
    }
    return null;
  }

  clear(): void {
    this.#statements.clear();
  }

  clone(): StatementMemory {
    const copy = new StatementMemory(this.#perMember);
    for (const [signer, bySlot] of this.#statements) copy.#statements.set(signer, new Map(bySlot));
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#statements, (writer, bySlot) => {
      writer.list([...bySlot], (w, [slot, { payload, signature }]) => void w.data([slot, payload, signature]));
    });
  }
}
