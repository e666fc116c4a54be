import { bytesEqual, toHex } from '@hypersync/base';
import { ByteWriter } from '@hypersync/consensus-kit';
import type { Decision, Install, Op, Position } from '@hypersync/interface';
import { isStrong } from '../linearizability.ts';
import type { SimNode } from '../simulator/node.ts';
import type { Operation } from '../simulator/operations.ts';
import { violated } from '../simulator/failures/violation.ts';
import type { Oracle, ObservedWorld } from './oracle.ts';
import { realTimeProblem, type Ranked } from './real-time.ts';

type G = 'total-order';

interface Entry {
  readonly session: number;
  readonly sequence: number;
  readonly value: Uint8Array;
  readonly operation: Operation<G> | null;
  /** A running hash of the log up to this entry, from which snapshots are derived. */
  readonly chain: number;
}

const STATE_BYTES = 512;
/** The initial number of decisions between snapshots. The interval then grows in proportion to the log. */
const COMPACT_AFTER = 8;

/**
 * Checks total order, with a key-value map as the application. Every honest node delivers the same log without gaps.
 * Every acknowledged operation is at its acknowledged index and is never lost. The log order respects real time, so the
 * map is linearizable.
 */
export class TotalOrderOracle implements Oracle<G> {
  readonly readsAllKeys = false;
  readonly #world: ObservedWorld<G>;
  readonly #compacts: boolean;
  readonly #log: Entry[] = [];
  readonly #indexesOf = new Map<Operation<G>, number[]>();
  readonly #versions = new Map<string, { index: number; name: string }[]>();
  readonly #acknowledged = new Map<number, Operation<G>>();
  readonly #waiting = new Map<SimNode<G>, { index: number; operation: Operation<G>; position: Position<G> }[]>();
  /** The applied index at which each read was served. */
  readonly #readAt = new Map<Operation<G>, number>();
  /**
   * The indexes at which nodes take snapshots. All nodes share them, because Byzantine mechanisms can only compare
   * snapshots of the same index.
   */
  readonly #compactionPoints = new Set<number>();
  #nextCompaction = COMPACT_AFTER;
  #highestAcknowledged = 0;

  constructor(world: ObservedWorld<G>, compacts: boolean) {
    this.#world = world;
    this.#compacts = compacts;
  }

  get decisions(): number {
    return this.#log.length;
  }

  propose(operation: Operation<G>): Op<G> | null {
    return operation.level === null ? { kind: 'append', value: operation.value } : null;
  }

  deliver(node: SimNode<G>, decision: Decision<G>): void {
    const { index } = decision.position;
    if (index !== node.applied + 1)
      violated(
        'order',
        `Node "${node.id}" delivered index ${index} after ${node.applied}. Decisions must be delivered once and without gaps.`,
      );
    const known = this.#log[index - 1];
    if (index === this.#log.length + 1) this.#append(node, decision);
    else if (known !== undefined && !sameEntry(known, decision))
      violated(
        'agreement',
        `Node "${node.id}" delivered ${describe(decision)} at index ${index}, where ${describe(known)} was delivered before.`,
      );
    node.applied = index;
    this.#answerReads(node);
    if (this.#compacts && index <= this.#log.length && this.#passCompactionPoint(index)) this.#compact(node);
  }

  #append(node: SimNode<G>, decision: Decision<G>): void {
    const { index } = decision.position;
    const operation = this.#world.operations.named(decision.value);
    if (operation === null && this.#world.isHonest(decision.proposer))
      violated(
        'validity',
        `Node "${node.id}" delivered 0x${toHex(decision.value.slice(0, 24))} at index ${index}, which no client proposed.`,
      );
    if (operation !== null) this.#recordIndex(operation, decision, index);
    const before = this.#log[index - 2]?.chain ?? 0x811c9dc5;
    const chain = decision.value.reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193), before ^ decision.sequence);
    this.#log.push({ ...decision, operation, chain });
    const acknowledged = this.#acknowledged.get(index);
    if (acknowledged !== undefined) this.#checkAcknowledged(acknowledged, index);
  }

  #recordIndex(operation: Operation<G>, decision: Decision<G>, index: number): void {
    const sameNames = operation.session === decision.session && operation.sequence === decision.sequence;
    if (!sameNames && this.#world.isHonest(decision.proposer))
      violated(
        'validity',
        `Operation ${operation.id} was decided with the wrong session and sequence ${decision.session}/${decision.sequence}.`,
      );
    if (operation.failed)
      violated('ticket', `Operation ${operation.id} was rejected, but was decided at index ${index}.`);
    const indexes = this.#indexesOf.get(operation) ?? [];
    indexes.push(index);
    this.#indexesOf.set(operation, indexes);
    if (indexes.length > operation.attempts && this.#world.isHonest(decision.proposer))
      violated(
        'order',
        `Operation ${operation.id} was proposed ${operation.attempts} time(s), but was decided at indexes ${indexes.join(', ')}.`,
      );
    if (operation.kind !== 'write' || indexes.length > 1) return;
    const versions = this.#versions.get(operation.key) ?? [];
    versions.push({ index, name: String(operation.id) });
    this.#versions.set(operation.key, versions);
  }

  committed(operation: Operation<G>, node: SimNode<G>, position: Position<G>): void {
    if (position.class !== 'total-order' || !(position.index >= 1)) {
      violated('contract', `Node "${node.id}" returned a position that is not a valid total-order position.`);
      return;
    }
    this.#highestAcknowledged = Math.max(this.#highestAcknowledged, position.index);
    if (position.index <= this.#log.length) this.#checkAcknowledged(operation, position.index);
    else {
      const other = this.#acknowledged.get(position.index);
      if (other !== undefined && other !== operation)
        violated(
          'agreement',
          `Index ${position.index} was acknowledged for both operations ${other.id} and ${operation.id}.`,
        );
      this.#acknowledged.set(position.index, operation);
    }
  }

  #checkAcknowledged(operation: Operation<G>, index: number): void {
    const entry = this.#log[index - 1]!;
    if (entry.operation !== operation)
      violated(
        'durability',
        `Operation ${operation.id} was acknowledged at index ${index}, where ${describe(entry)} was decided.`,
      );
  }

  values(operation: Operation<G>, node: SimNode<G>, position: Position<G>): boolean {
    if (position.class !== 'total-order') {
      violated('contract', `Node "${node.id}" answered a read with a position that is not a total-order position.`);
      return true;
    }
    const waiting = this.#waiting.get(node) ?? [];
    waiting.push({ index: position.index, operation, position });
    this.#waiting.set(node, waiting);
    this.#answerReads(node);
    return false;
  }

  #answerReads(node: SimNode<G>): void {
    const waiting = this.#waiting.get(node);
    if (waiting === undefined || waiting.length === 0) return;
    const rest = waiting.filter((read) => read.index > node.applied);
    if (rest.length === waiting.length) return;
    this.#waiting.set(node, rest);
    for (const read of waiting) if (read.index <= node.applied) this.#answerRead(node, read.operation, read.position);
  }

  #answerRead(node: SimNode<G>, operation: Operation<G>, position: Position<G>): void {
    this.#readAt.set(operation, node.applied);
    this.#world.complete(operation, this.#valueAt(operation.key, node.applied), position);
  }

  #valueAt(key: string, index: number): string[] {
    const last = this.#versions.get(key)?.findLast((version) => version.index <= index);
    return last === undefined ? [] : [last.name];
  }

  install(node: SimNode<G>, { index, state }: Install): void {
    if (index <= node.applied)
      violated(
        'order',
        `Node "${node.id}" installed a snapshot of index ${index} after applying index ${node.applied}.`,
      );
    if (index > this.#log.length || !bytesEqual(state, this.#stateAt(index)))
      violated('agreement', `Node "${node.id}" installed a snapshot of index ${index} whose state no honest node had.`);
    node.applied = index;
    node.appliedDurable = index; // A driver makes an installed snapshot durable before it continues.
    this.#answerReads(node);
  }

  #passCompactionPoint(index: number): boolean {
    for (; this.#nextCompaction <= index; this.#nextCompaction += COMPACT_AFTER + (this.#nextCompaction >> 3))
      this.#compactionPoints.add(this.#nextCompaction);
    return this.#compactionPoints.has(index);
  }

  #compact(node: SimNode<G>): void {
    node.appliedDurable = node.applied; // A snapshot is durable before the log is compacted.
    this.#world.compact(node, node.applied, this.#stateAt(node.applied));
  }

  #stateAt(index: number): Uint8Array {
    const state = new ByteWriter(STATE_BYTES).varint(index).u32(this.#log[index - 1]!.chain >>> 0);
    while (state.length < STATE_BYTES) state.u32(Math.imul(this.#log[index - 1]!.chain, state.length) >>> 0);
    return state.finish();
  }

  crashed(node: SimNode<G>): void {
    const { random } = this.#world;
    // If the `order` check is disabled, `applied` may have moved backwards.
    const durable = Math.min(node.appliedDurable, node.applied);
    const kept = random.chance(1, 2) ? durable : random.between(durable, node.applied);
    node.applied = kept;
    node.appliedDurable = kept;
    this.#waiting.delete(node);
  }

  unsettled(): string | null {
    const target = Math.max(this.#log.length, this.#highestAcknowledged);
    const behind = this.#world.live.filter((node) => node.applied < target);
    if (behind.length === 0) return null;
    return `Of ${target} decisions, ${behind.map((node) => `node "${node.id}" applied ${node.applied}`).join(', ')}.`;
  }

  finish(): void {
    for (const [index, operation] of this.#acknowledged)
      if (this.#log[index - 1] === undefined)
        violated(
          'durability',
          `Operation ${operation.id} was acknowledged at index ${index}, which was never decided.`,
        );
    for (const operation of this.#world.operations.all) {
      const { position } = operation;
      if (operation.failed && this.#indexesOf.has(operation))
        violated('ticket', `Operation ${operation.id} was rejected, but was decided.`);
      if (operation.kind === 'read' && operation.level === null && position !== null)
        operation.values = this.#valueAt(operation.key, position.index - 1);
    }
    this.#checkRealTime();
  }

  /** Checks that every operation observes all operations that returned before it was called. */
  #checkRealTime(): void {
    const ranked: Ranked<number>[] = [];
    for (const operation of this.#world.operations.all) {
      const rank = operation.op === null ? this.#readAt.get(operation) : operation.position?.index;
      if (rank === undefined || !isStrong(operation)) continue;
      ranked.push({
        id: operation.id,
        call: operation.call,
        return: operation.return,
        rank,
        own: operation.op !== null,
      });
    }
    const problem = realTimeProblem(ranked, (a, b) => a - b);
    if (problem === null) return;
    const { early, seen } = problem;
    violated(
      'linearizability',
      `Operation ${early.id} was called at ${early.call} us and took effect at index ${early.rank}, although operation ${seen.id} had returned at ${seen.return} us with index ${seen.rank}.`,
    );
  }
}

function sameEntry(known: Entry, decision: Decision<G>): boolean {
  return (
    known.session === decision.session &&
    known.sequence === decision.sequence &&
    bytesEqual(known.value, decision.value)
  );
}

function describe(entry: {
  session: number;
  sequence: number;
  value: Uint8Array;
  operation?: Operation<G> | null;
}): string {
  const what = entry.operation == null ? `0x${toHex(entry.value.slice(0, 12))}` : `operation ${entry.operation.id}`;
  return `${what} (session ${entry.session}/${entry.sequence})`;
}
