import { toHex } from '@hypersync/base';
import type { ConvergentOp, Effects, Input, NodeId, OpKind, Position, Ticket } from '@hypersync/interface';
import { frontierText } from '../../oracles/convergent.ts';
import { violated } from '../../simulator/failures/violation.ts';
import { SIGN, sorted, type PathOracle } from './path-oracle.ts';

type G = 'convergent';

/**
 * Checks strong eventual consistency. Nodes with the same updates have the same state, and a published value is
 * delivered at most once per run.
 */
export class ConvergentPathOracle implements PathOracle<G> {
  readonly #draw: (n: number) => ConvergentOp;
  /** The published values, in hex, and those that each node has delivered since its last start. */
  #published = new Set<string>();
  #delivered = new Map<NodeId, readonly string[]>();
  /** The result of the first read from each state. */
  #answers = new Map<string, string>();
  #reads = new Set<Ticket>();
  #asked = 0;
  #proposals = 0;

  /** @param draw Returns the n-th proposal on a path. */
  constructor(draw: (n: number) => ConvergentOp) {
    this.#draw = draw;
  }

  propose(index: number): Input<G> {
    const ticket = ++this.#asked;
    const op = this.#draw(++this.#proposals);
    if (op.kind === 'publish') this.#published.add(toHex(op.value));
    return { t: 'propose', ticket, op, session: index + 1, sequence: ticket };
  }

  read(): Input<G> {
    const ticket = ++this.#asked;
    this.#reads.add(ticket);
    return { t: 'read', ticket, level: 'eventual', key: KEY };
  }

  stop(): Input<G> {
    return { t: 'stop', ticket: ++this.#asked, sign: SIGN };
  }

  check(node: NodeId, applied: number, effects: Effects<G>): number {
    for (const { value } of effects.deliver) {
      const name = toHex(value);
      if (!this.#published.has(name)) continue; // A key update, which may legitimately repeat.
      const delivered = this.#delivered.get(node) ?? [];
      if (delivered.includes(name)) violated('order', `Node "${node}" delivered value ${name} twice.`);
      this.#delivered.set(node, [...delivered, name]);
    }
    for (const { ticket, outcome } of effects.resolve) {
      if (outcome.kind !== 'values' || !this.#reads.has(ticket)) continue;
      const answer = outcome.values.map((value) => toHex(value)).join();
      const state = `${frontierText(outcome.position)} ${outcome.position.root}`;
      const known = this.#answers.get(state) ?? answer;
      if (known !== answer)
        violated(
          'convergence',
          `Node "${node}" read [${answer}], but an earlier read of the same state ${state} returned [${known}].`,
        );
      this.#answers.set(state, answer);
    }
    return applied;
  }

  compare(positions: ReadonlyMap<NodeId, Position<G>>): void {
    const roots = new Map<string, { readonly node: NodeId; readonly root: string }>();
    for (const [node, position] of positions) {
      const { root } = position;
      const frontier = frontierText(position);
      const other = roots.get(frontier);
      if (other !== undefined && other.root !== root)
        violated(
          'convergence',
          `Nodes "${node}" and "${other.node}" hold the same updates ${frontier} but have different states.`,
        );
      roots.set(frontier, { node, root });
    }
  }

  crashed(node: NodeId): void {
    this.#delivered.delete(node);
  }

  clone(): ConvergentPathOracle {
    const copy = new ConvergentPathOracle(this.#draw);
    copy.#published = new Set(this.#published);
    copy.#delivered = new Map(this.#delivered);
    copy.#answers = new Map(this.#answers);
    copy.#reads = new Set(this.#reads);
    copy.#asked = this.#asked;
    copy.#proposals = this.#proposals;
    return copy;
  }

  key(): unknown {
    return [sorted(this.#delivered), sorted(this.#answers), [...this.#reads]];
  }
}

/** All operations use one key, so that they conflict. */
const KEY = 'x';

/**
 * Returns the n-th default operation, cycling through `kinds`. For `mutate`, it uses the one mutation that every
 * mechanism supports (see `ConvergentOp`).
 */
export function convergentOp(kinds: readonly OpKind<G>[], n: number): ConvergentOp {
  const kind = kinds[(n - 1) % kinds.length]!;
  const value = Uint8Array.of(n);
  if (kind === 'publish') return { kind, value };
  if (kind === 'delete') return { kind, key: KEY };
  return { kind, key: KEY, value: kind === 'mutate' ? Uint8Array.of(2, 1, 1, n) : value };
}
