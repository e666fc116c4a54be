import type { Effects, Input, NodeId, Outcome, Position, Ticket } from '@hypersync/interface';
import { violated } from '../../simulator/failures/violation.ts';
import { SIGN, sorted, type PathOracle } from './path-oracle.ts';

type G = 'register';

const KEY = 'x';

interface Tag {
  readonly ts: number;
  readonly writer: NodeId;
}

const UNWRITTEN: Tag = { ts: 0, writer: '' };

function isAbove(a: Tag, b: Tag): boolean {
  return a.ts !== b.ts ? a.ts > b.ts : a.writer > b.writer;
}

/**
 * Checks that one register is linearizable, using tags as the linearization order (Lynch and Shvartsman 1997). Each tag
 * has one value. Compared with every operation that completed before it began, a read has an equal or higher tag, and a
 * write has a higher tag.
 */
export class RegisterPathOracle implements PathOracle<G> {
  /** Pending operations, each with the highest tag that had completed when it began. */
  #open = new Map<Ticket, { readonly value: number | null; readonly above: Tag }>();
  #complete: Tag = UNWRITTEN;
  #values = new Map<string, number>();
  #asked = 0;

  propose(index: number): Input<G> {
    const n = ++this.#asked;
    this.#open.set(n, { value: n, above: this.#complete });
    const op = { kind: 'write', key: KEY, value: Uint8Array.of(n) } as const;
    return { t: 'propose', ticket: n, op, session: index + 1, sequence: n };
  }

  read(): Input<G> {
    const ticket = ++this.#asked;
    this.#open.set(ticket, { value: null, above: this.#complete });
    return { t: 'read', ticket, level: 'linearizable', key: KEY };
  }

  stop(): Input<G> {
    return { t: 'stop', ticket: ++this.#asked, sign: SIGN };
  }

  check(node: NodeId, applied: number, effects: Effects<G>): number {
    for (const { ticket, outcome } of effects.resolve) this.#resolved(node, ticket, outcome);
    return applied;
  }

  #resolved(node: NodeId, ticket: Ticket, outcome: Outcome<G>): void {
    const asked = this.#open.get(ticket);
    this.#open.delete(ticket);
    if (asked === undefined || (outcome.kind !== 'committed' && outcome.kind !== 'values')) return;
    const { position } = outcome;
    const value = outcome.kind === 'committed' ? asked.value! : (outcome.values[0]?.[0] ?? 0);
    const late = asked.value === null ? isAbove(asked.above, position) : !isAbove(position, asked.above);
    if (late)
      violated(
        'linearizability',
        `Node "${node}" answered ${asked.value === null ? 'a read' : 'a write'} with tag ${nameOf(position)}, but tag ${nameOf(asked.above)} had completed before it began.`,
      );
    const known = this.#values.get(nameOf(position)) ?? value;
    if (known !== value)
      violated(
        'agreement',
        `Node "${node}" has value ${value} under tag ${nameOf(position)}, which belongs to value ${known}.`,
      );
    this.#values.set(nameOf(position), value);
    if (isAbove(position, this.#complete)) this.#complete = { ts: position.ts, writer: position.writer };
  }

  clone(): RegisterPathOracle {
    const copy = new RegisterPathOracle();
    copy.#open = new Map(this.#open);
    copy.#complete = this.#complete;
    copy.#values = new Map(this.#values);
    copy.#asked = this.#asked;
    return copy;
  }

  key(): unknown {
    return [sorted(this.#open), this.#complete, sorted(this.#values)];
  }
}

function nameOf({ ts, writer }: Tag | Position<G>): string {
  return `${ts}.${writer}`;
}
