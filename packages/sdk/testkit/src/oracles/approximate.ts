import { codes, HyperSyncError, toHex } from '@hypersync/base';
import type { Decision, Op, Position } from '@hypersync/interface';
import type { SimNode } from '../simulator/node.ts';
import type { Operation } from '../simulator/operations.ts';
import { violated } from '../simulator/failures/violation.ts';
import type { ApproximateSpace, PossibleInputs } from './approximate-space.ts';
import type { Oracle, ObservedWorld } from './oracle.ts';

type G = 'approximate';
type Vector = readonly number[];

interface Output {
  readonly vector: Vector;
  readonly bytes: string;
  readonly at: number;
}

/**
 * A Byzantine member can keep starting agreements, so nodes need to catch up only with agreements that ended at least
 * this long ago, in microseconds.
 */
const LAG = 500_000;
/** Tolerance for rounding errors in the oracle's own distances. */
const SLACK = 1 + 1e-9;

/**
 * Checks approximate agreement. The honest outputs of one agreement are within epsilon of each other and valid for the
 * honest inputs. Each node delivers agreements in order and never changes an output. Each acknowledged input is used in
 * one agreement.
 */
export class ApproximateOracle implements Oracle<G> {
  readonly readsAllKeys = false;
  readonly #world: ObservedWorld<G>;
  readonly #space: ApproximateSpace;
  /** The outputs by agreement number and node. */
  readonly #outputs = new Map<number, Map<string, Output>>();
  /** The time at which each agreement was first delivered by an honest node. */
  readonly #ended = new Map<number, number>();
  /** Each node's last delivered agreement, overall (`#last`) and in its current run (`#current`). */
  readonly #last = new Map<string, number>();
  readonly #current = new Map<string, number>();
  /** The agreement that used each client input, and the reverse mapping per node. */
  readonly #roundOf = new Map<Operation<G>, number>();
  readonly #taken = new Map<string, Operation<G>>();

  constructor(world: ObservedWorld<G>) {
    if (world.space === null)
      throw new HyperSyncError(
        codes.invalidSimulationOptions,
        'Simulating approximate agreement requires the "space" option.',
      );
    this.#world = world;
    this.#space = world.space;
  }

  get decisions(): number {
    return this.#outputs.size;
  }

  propose(operation: Operation<G>): Op<G> | null {
    return operation.kind === 'read' ? null : { kind: 'input', value: this.#space.draw(this.#world.random) };
  }

  deliver(node: SimNode<G>, { position, value }: Decision<G>): void {
    const { round } = position;
    this.#checkPosition(node, position);
    const vector = vectorOf(value);
    if (vector === null || vector.length !== this.#space.origin.length) {
      violated(
        'validity',
        `Node "${node.id}" delivered 0x${toHex(value)} in agreement ${round}, which is not a valid vector.`,
      );
      return;
    }
    if (round <= (this.#current.get(node.id) ?? 0))
      violated('order', `Node "${node.id}" delivered agreement ${round} after ${this.#current.get(node.id)}.`);
    if (round < (this.#last.get(node.id) ?? 0))
      violated('order', `Node "${node.id}" went back from agreement ${this.#last.get(node.id)} to ${round}.`);
    this.#current.set(node.id, round);
    this.#last.set(node.id, round);
    const outputs = this.#outputs.get(round) ?? new Map<string, Output>();
    this.#outputs.set(round, outputs);
    if (!this.#ended.has(round)) this.#ended.set(round, this.#world.now);
    const output = { vector, bytes: toHex(value), at: outputs.get(node.id)?.at ?? this.#world.now };
    this.#compare(node, round, output, outputs);
    outputs.set(node.id, output);
    const problem = this.#space.validityProblem(this.#inputsOf(round), vector, this.#faulty);
    if (problem !== null)
      violated('validity', `Node "${node.id}" delivered an invalid output in agreement ${round}: ${problem}`);
  }

  get #faulty(): number {
    return this.#world.nodes.length - this.#world.honest.length;
  }

  #checkPosition(node: SimNode<G>, position: Position<G>): void {
    if (position.class !== 'approximate' || !Number.isSafeInteger(position.round) || position.round < 1)
      violated(
        'contract',
        `Node "${node.id}" delivered at ${JSON.stringify(position)}, which is not a valid agreement position.`,
      );
    if (position.epsilon > this.#space.epsilon)
      violated(
        'contract',
        `Node "${node.id}" reports epsilon ${position.epsilon}, but ${this.#space.epsilon} was configured.`,
      );
  }

  #compare(node: SimNode<G>, round: number, output: Output, outputs: ReadonlyMap<string, Output>): void {
    for (const [other, known] of outputs) {
      const same = other === node.id || this.#space.epsilon === 0;
      const apart = this.#space.distance(known.vector, output.vector);
      const close = same ? known.bytes === output.bytes : apart <= this.#space.epsilon * SLACK;
      if (!close)
        violated(
          'agreement',
          `In agreement ${round}, node "${node.id}" has [${output.vector.join(', ')}] and node "${other}" has [${known.vector.join(', ')}], which are ${apart} apart.`,
        );
    }
  }

  /**
   * Returns the inputs that each honest node may have contributed to an agreement that ends now. These are its client
   * inputs that are not known to be superseded.
   */
  #inputsOf(round: number): PossibleInputs {
    return this.#world.honest.map((node) => {
      const asked = this.#world.operations.all
        .filter(
          ({ node: asked, op, failed }) => asked === node.id && op !== null && !failed && this.#space.accepts(op.value),
        )
        .sort((a, b) => a.tried - b.tried || a.id - b.id);
      const settled = asked.findLastIndex((operation) => (this.#roundOf.get(operation) ?? Infinity) <= round);
      return asked.slice(Math.max(0, settled)).map(({ op }) => op!.value);
    });
  }

  install(node: SimNode<G>): void {
    violated('contract', `Node "${node.id}" emitted an install effect, which approximate agreement must not use.`);
  }

  committed(operation: Operation<G>, node: SimNode<G>, { round }: Position<G>): void {
    const output = this.#outputs.get(round)?.get(node.id);
    if (output === undefined || this.#current.get(node.id) === undefined)
      violated('ticket', `Node "${node.id}" acknowledged an input in agreement ${round}, which it had not delivered.`);
    else if (output.at < operation.tried)
      violated(
        'ticket',
        `Node "${node.id}" acknowledged an input in agreement ${round}, which ended before the input arrived.`,
      );
    if (!this.#space.accepts(operation.op!.value))
      violated('validity', `Node "${node.id}" accepted the invalid input [${operation.op!.value.join(', ')}].`);
    const slot = `${node.id}/${round}`;
    const other = this.#taken.get(slot);
    if (other !== undefined && other !== operation)
      violated('ticket', `Node "${node.id}" acknowledged two inputs in agreement ${round}.`);
    this.#taken.set(slot, operation);
    this.#roundOf.set(operation, round);
  }

  values(operation: Operation<G>, node: SimNode<G>, position: Position<G>, values: readonly Uint8Array[]): boolean {
    const last = this.#last.get(node.id) ?? 0;
    const known = this.#outputs.get(last)?.get(node.id)?.bytes ?? '';
    const read = values.map((value) => toHex(value)).join(' ');
    // A Byzantine member can withdraw its reading as expired, which may leave too few live ones for a result.
    const mayHaveExpired = values.length === 0 && this.#world.honest.length < this.#world.nodes.length;
    if (position.round !== last || (read !== known && !mayHaveExpired))
      violated(
        'order',
        `Node "${node.id}" read [${read}] from agreement ${position.round}, but last delivered [${known}] in agreement ${last}.`,
      );
    this.#world.complete(operation, [read], position);
    return true;
  }

  crashed(node: SimNode<G>): void {
    this.#current.delete(node.id);
  }

  unsettled(): string | null {
    const owed = Math.max(
      0,
      ...[...this.#ended].filter(([, at]) => at <= this.#world.now - LAG).map(([round]) => round),
    );
    const behind = this.#world.live.find((node) => (this.#last.get(node.id) ?? 0) < owed);
    return behind === undefined ? null : `Node "${behind.id}" has not delivered agreement ${owed} or a later one.`;
  }

  finish(): void {
    for (const [operation, round] of this.#roundOf)
      if (operation.failed)
        violated('ticket', `Operation ${operation.id} was rejected, but was used in agreement ${round}.`);
  }
}

/** Decodes a vector of big-endian doubles. Returns null if the length is wrong or a coordinate is not finite. */
export function vectorOf(bytes: Uint8Array): Vector | null {
  if (bytes.length % 8 !== 0) return null;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const vector = Array.from({ length: bytes.length / 8 }, (_, i) => view.getFloat64(8 * i));
  return vector.every((value) => Number.isFinite(value)) ? vector : null;
}
