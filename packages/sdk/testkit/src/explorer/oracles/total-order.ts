import type { Effects, Input, NodeId, Outcome, Ticket } from '@hypersync/interface';
import { violated } from '../../simulator/failures/violation.ts';
import { SIGN, sorted, type PathOracle } from './path-oracle.ts';

type G = 'total-order';

/**
 * Checks total order. All nodes deliver the same log, an acknowledged operation stays at its index, and nothing is
 * delivered after the end of the epoch.
 */
export class TotalOrderPathOracle implements PathOracle<G> {
  /** The ticket that was delivered at each index, and the ticket that was acknowledged at each index. */
  #log: Ticket[] = [];
  #acknowledged = new Map<number, Ticket>();
  /** The minimum index that each read must return. */
  #reads = new Map<Ticket, number>();
  #stops = new Set<Ticket>();
  /** The number of decisions in the epoch, once a node has sealed it. */
  #end: number | null = null;
  #asked = 0;

  propose(index: number): Input<G> {
    const n = ++this.#asked;
    const op = { kind: 'append', value: Uint8Array.of(n) } as const;
    return { t: 'propose', ticket: n, op, session: index + 1, sequence: n };
  }

  read(): Input<G> {
    const ticket = ++this.#asked;
    this.#reads.set(ticket, Math.max(0, ...this.#acknowledged.keys()));
    return { t: 'read', ticket, level: 'linearizable', key: '' };
  }

  stop(): Input<G> {
    const ticket = ++this.#asked;
    this.#stops.add(ticket);
    return { t: 'stop', ticket, sign: SIGN };
  }

  check(node: NodeId, applied: number, effects: Effects<G>): number {
    let last = applied;
    for (const { position, sequence } of effects.deliver) {
      if (position.index !== last + 1)
        violated('order', `Node "${node}" delivered index ${position.index} after ${last}.`);
      last = position.index;
      this.#delivered(node, last, sequence);
    }
    for (const { ticket, outcome } of effects.resolve) this.#resolved(node, ticket, outcome);
    if (effects.sealed !== null) this.#sealed(node, effects.sealed.position.index);
    return last;
  }

  #delivered(node: NodeId, index: number, ticket: Ticket): void {
    const known = this.#log[index - 1];
    if (known !== undefined && known !== ticket)
      violated(
        'agreement',
        `Node "${node}" delivered proposal ${ticket} at index ${index}, where proposal ${known} was delivered before.`,
      );
    const acknowledged = this.#acknowledged.get(index);
    if (acknowledged !== undefined && acknowledged !== ticket)
      violated(
        'durability',
        `Index ${index} was acknowledged for proposal ${acknowledged}, but node "${node}" delivered proposal ${ticket}.`,
      );
    if (this.#end !== null && index > this.#end)
      violated('order', `Node "${node}" delivered index ${index} in an epoch that ended at index ${this.#end}.`);
    this.#log[index - 1] = ticket;
  }

  #resolved(node: NodeId, ticket: Ticket, outcome: Outcome<G>): void {
    const least = this.#reads.get(ticket);
    if (least !== undefined && outcome.kind === 'values' && outcome.position.index < least)
      violated(
        'linearizability',
        `Node "${node}" read at index ${outcome.position.index}, but index ${least} was acknowledged before the read began.`,
      );
    if (outcome.kind !== 'committed' || this.#stops.has(ticket)) return;
    const { index } = outcome.position;
    const known = this.#log[index - 1] ?? ticket;
    if (known !== ticket)
      violated(
        'durability',
        `Node "${node}" acknowledged proposal ${ticket} at index ${index}, where proposal ${known} was delivered.`,
      );
    this.#acknowledged.set(index, ticket);
  }

  #sealed(node: NodeId, index: number): void {
    if (this.#log.length > index || (this.#end ?? index) !== index)
      violated(
        'order',
        `Node "${node}" sealed the epoch at index ${index}, but other nodes reached index ${this.#end ?? this.#log.length}.`,
      );
    this.#end = index;
  }

  clone(): TotalOrderPathOracle {
    const copy = new TotalOrderPathOracle();
    copy.#log = [...this.#log];
    copy.#acknowledged = new Map(this.#acknowledged);
    copy.#reads = new Map(this.#reads);
    copy.#stops = new Set(this.#stops);
    copy.#end = this.#end;
    copy.#asked = this.#asked;
    return copy;
  }

  key(): unknown {
    return [this.#log, sorted(this.#acknowledged), [...this.#reads], [...this.#stops], this.#end];
  }
}
