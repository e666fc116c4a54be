import type { StateMachine } from '../../src/library/host.ts';

export const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString();

/** A correct state machine, which adds each command's number to the command's key, or to `sum`. */
export class Totals implements StateMachine {
  totals = new Map<string, number>();

  apply(command: Uint8Array, context: { key: string | null; version: number }): Uint8Array {
    const key = context.key ?? 'sum';
    this.totals.set(key, (this.totals.get(key) ?? 0) + this.amountOf(text(command), context.version));
    return Buffer.from(String(this.totals.get(key)));
  }

  amountOf(command: string, _version: number): number {
    return Number(command) || 0;
  }

  read(key: string): readonly Uint8Array[] {
    return [Buffer.from(String(this.totals.get(key) ?? 0))];
  }

  snapshot(): Uint8Array {
    return Buffer.from(JSON.stringify([...this.totals]));
  }

  restore(snapshot: Uint8Array): void {
    this.totals = new Map(JSON.parse(text(snapshot)) as [string, number][]);
  }
}

/** Returns a factory of `Totals` objects, each with the members from a new call of `changes`. */
export function totalsWith(changes: (machine: Totals) => object): () => StateMachine {
  return () => {
    const machine = new Totals();
    return Object.assign(machine, changes(machine));
  };
}
