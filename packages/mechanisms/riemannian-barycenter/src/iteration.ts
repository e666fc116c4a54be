import { invariant, type AgreementProtocol, type Committee, type StateWriter } from '@hypersync/consensus-kit';
import type { Micros } from '@hypersync/interface';
import { centreOf } from './centre.ts';
import type { Config } from './config.ts';
import { scaledBy, sumOf, type Manifold, type Point, type Tangent } from './manifolds/manifold.ts';
import { decodeStatement, encodeStatement, type Statement } from './statements.ts';
import { neighboursOf, stepSize } from './topology.ts';

/**
 * Fault-free Riemannian consensus (Tron, Afsari, Vidal, "Riemannian consensus for manifolds with bounded curvature",
 * IEEE TAC 58(4), 2013). In each synchronous step, every member moves towards its neighbors: x <- exp_x(step * sum of
 * log_x(neighbor)). The step size is chosen so that the sum of squared distances over the edges never grows. All
 * members stop in the same step, when all points are within epsilon.
 *
 * Intended for teaching and measurement: one silent member blocks it, and one Byzantine member controls the result.
 */
export class Iteration implements AgreementProtocol {
  readonly #config: Config;
  readonly #committee: Committee;
  /** The received points, by step and member. */
  readonly #points: (Point | null)[][] = [];
  #step = -1;
  #over = false;
  #output: Uint8Array | null = null;
  #statements: Uint8Array[] = [];

  constructor(config: Config, committee: Committee) {
    this.#config = config;
    this.#committee = committee;
  }

  readonly deadline = null;

  get joined(): boolean {
    return this.#step >= 0;
  }

  get begun(): boolean {
    return this.#points[0]?.some((point) => point !== null) ?? false;
  }

  get present(): readonly number[] {
    return this.#points[0]?.flatMap((point, member) => (point === null ? [] : [member])) ?? [];
  }

  get contributors(): readonly number[] | null {
    return this.#over ? Array.from({ length: this.#committee.n }, (_, member) => member) : null;
  }

  get output(): Uint8Array | null {
    return this.#output;
  }

  /** All members' points by step, for invariant checks and plots. */
  get trail(): readonly (readonly (Point | null)[])[] {
    return this.#points;
  }

  join(_now: Micros, reading: Uint8Array): void {
    invariant(!this.joined, 'a member gives one reading to an agreement');
    this.#step = 0;
    this.#emit({ kind: 'step', step: 0, point: reading });
  }

  #emit(statement: Statement): void {
    this.#statements.push(encodeStatement(statement));
  }

  recall(bytes: Uint8Array): boolean {
    const decoded = decodeStatement(bytes, this.#config.ball.pointBytes);
    if (decoded?.kind === 'step') this.#step = decoded.step;
    else if (decoded?.kind === 'done') this.#over = true;
    else return false;
    return true;
  }

  hear(_now: Micros, from: number, bytes: Uint8Array): boolean {
    const { ball, maxRounds } = this.#config;
    const decoded = decodeStatement(bytes, ball.pointBytes);
    if (decoded?.kind === 'done') {
      if (from === this.#committee.self) this.#output = decoded.output;
      return true;
    }
    const point = decoded?.kind === 'step' && decoded.step <= maxRounds ? ball.decode(decoded.point) : null;
    if (decoded?.kind !== 'step' || point === null) return false;
    for (let step = this.#points.length; step <= decoded.step; step++)
      this.#points.push(Array.from({ length: this.#committee.n }, () => null));
    this.#points[decoded.step]![from] ??= point;
    this.#advance();
    return true;
  }

  #advance(): void {
    for (;;) {
      const points = this.#points[this.#step];
      if (this.#over || points?.every((point) => point !== null) !== true) return;
      this.#move(points);
    }
  }

  #move(points: readonly Point[]): void {
    const { ball, epsilon } = this.#config;
    const here = points[this.#committee.self]!;
    if (diameterOf(points, ball.manifold) <= epsilon) {
      this.#over = true;
      this.#emit({ kind: 'done', output: ball.encode(here) });
      return;
    }
    this.#step++;
    this.#emit({ kind: 'step', step: this.#step, point: ball.encode(this.#next(here, points)) });
  }

  #next(here: Point, points: readonly Point[]): Point {
    const { ball, centre, topology } = this.#config;
    const { manifold, radius } = ball;
    // Steps between scattered points can stall, or exceed the step limit.
    if (ball.isWhole && diameterOf(points, manifold) > Math.min(2 * radius, manifold.uniqueWithin.mean))
      return centreOf(manifold, points, centre);

    const chart = manifold.at(here);
    const neighbours = neighboursOf(this.#committee.self, this.#committee.n, topology);
    let pull: Tangent = scaledBy(chart.log(here), 0);
    for (const neighbour of neighbours) pull = sumOf(pull, chart.log(points[neighbour]!));
    return chart.exp(scaledBy(pull, stepSize(neighbours.length, manifold.curvatureScale, 2 * radius)));
  }

  time(): void {
    // A step waits for all members, without a timeout.
  }

  takeStatements(): Uint8Array[] {
    const statements = this.#statements;
    this.#statements = [];
    return statements;
  }

  takeContradicting(): number[] {
    return [];
  }

  detail(): Readonly<Record<string, number | string | boolean>> {
    return { round: this.#step };
  }

  clone(): Iteration {
    const copy = new Iteration(this.#config, this.#committee);
    copy.#points.push(...this.#points.map((points) => [...points]));
    copy.#step = this.#step;
    copy.#over = this.#over;
    copy.#output = this.#output;
    copy.#statements = [...this.#statements];
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([this.#points, this.#step, this.#over, this.#output, this.#statements]);
  }
}

/** Returns the largest distance between two of the points. */
export function diameterOf(points: readonly Point[], manifold: Manifold): number {
  let diameter = 0;
  for (const [i, a] of points.entries())
    for (const b of points.slice(i + 1)) diameter = Math.max(diameter, manifold.distance(a, b));
  return diameter;
}
