import { toHex } from '@hypersync/base';
import { Prng } from '@hypersync/consensus-kit';
import type { Decision, Effects, Input, NodeId, Ticket } from '@hypersync/interface';
import { vectorOf } from '../../oracles/approximate.ts';
import type { ApproximateSpace } from '../../oracles/approximate-space.ts';
import { violated } from '../../simulator/failures/violation.ts';
import { SIGN, sorted, type PathOracle } from './path-oracle.ts';

type G = 'approximate';
type Vector = readonly number[];

interface Output {
  readonly node: NodeId;
  readonly round: number;
  readonly vector: Vector;
  readonly bytes: string;
}

/** Tolerance for rounding errors in distances, as in the simulator's oracle. */
const SLACK = 1 + 1e-9;

/**
 * Checks approximate agreement. The outputs of one agreement are within epsilon of each other and valid for the inputs,
 * and a node never returns to an earlier agreement.
 */
export class ApproximatePathOracle implements PathOracle<G> {
  readonly #space: ApproximateSpace;
  readonly #nodes: number;
  #outputs: readonly Output[] = [];
  /** The inputs proposed at each node, by node index. */
  #readings = new Map<number, readonly Vector[]>();
  #stops = new Set<Ticket>();
  #asked = 0;

  constructor(space: ApproximateSpace, nodes: number) {
    this.#space = space;
    this.#nodes = nodes;
  }

  propose(index: number): Input<G> {
    const n = ++this.#asked;
    const value = this.#reading(n);
    this.#readings.set(index, [...(this.#readings.get(index) ?? []), value]);
    return { t: 'propose', ticket: n, op: { kind: 'input', value }, session: index + 1, sequence: n };
  }

  /** Returns a valid input that depends only on the request number `n`. */
  #reading(n: number): Vector {
    const random = new Prng(n);
    let reading = this.#space.draw(random);
    while (!this.#space.accepts(reading)) reading = this.#space.draw(random);
    return reading;
  }

  read(): Input<G> {
    return { t: 'read', ticket: ++this.#asked, level: 'eventual', key: '' };
  }

  stop(): Input<G> {
    const ticket = ++this.#asked;
    this.#stops.add(ticket);
    return { t: 'stop', ticket, sign: SIGN };
  }

  check(node: NodeId, applied: number, effects: Effects<G>): number {
    for (const decision of effects.deliver) this.#delivered(node, decision);
    for (const { ticket, outcome } of effects.resolve)
      if (outcome.kind === 'committed' && !this.#stops.has(ticket))
        this.#committed(node, ticket, outcome.position.round);
    return applied;
  }

  #delivered(node: NodeId, { position: { round }, value }: Decision<G>): void {
    const vector = vectorOf(value);
    if (vector === null)
      return violated('validity', `Node "${node}" delivered 0x${toHex(value)}, which is not a valid vector.`);
    const output = { node, round, vector, bytes: toHex(value) };
    for (const other of this.#outputs) {
      if (other.node === node && other.round > round)
        violated('order', `Node "${node}" delivered agreement ${round} after ${other.round}.`);
      if (other.round === round) this.#compare(output, other);
    }
    const inputs = Array.from({ length: this.#nodes }, (_, i) => this.#readings.get(i) ?? []);
    const problem = this.#space.validityProblem(inputs, vector, 0);
    if (problem !== null)
      violated('validity', `Node "${node}" delivered an invalid output in agreement ${round}: ${problem}`);
    this.#outputs = [...this.#outputs.filter((other) => other.node !== node || other.round !== round), output];
  }

  #compare(output: Output, other: Output): void {
    const same = output.node === other.node || this.#space.epsilon === 0;
    const apart = this.#space.distance(output.vector, other.vector);
    const close = same ? output.bytes === other.bytes : apart <= this.#space.epsilon * SLACK;
    if (close) return;
    const [here, there] = [output, other].map(({ node, vector }) => `node "${node}" has [${vector.join(', ')}]`);
    violated('agreement', `In agreement ${output.round}, ${here} and ${there}, which are ${apart} apart.`);
  }

  #committed(node: NodeId, ticket: Ticket, round: number): void {
    if (!this.#outputs.some((output) => output.node === node && output.round === round))
      violated(
        'ticket',
        `Node "${node}" acknowledged input ${ticket} in agreement ${round}, which it had not delivered.`,
      );
  }

  clone(): ApproximatePathOracle {
    const copy = new ApproximatePathOracle(this.#space, this.#nodes);
    copy.#outputs = this.#outputs;
    copy.#readings = new Map(this.#readings);
    copy.#stops = new Set(this.#stops);
    copy.#asked = this.#asked;
    return copy;
  }

  key(): unknown {
    const outputs = this.#outputs.map(({ node, round, bytes }) => `${node}/${round}/${bytes}`).sort();
    return [outputs, sorted(this.#readings), [...this.#stops]];
  }
}
