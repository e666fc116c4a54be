import type { Decision, Op, Position } from '@hypersync/interface';
import { checkLinearizable, isStrong } from '../linearizability.ts';
import type { SimNode } from '../simulator/node.ts';
import type { Operation } from '../simulator/operations.ts';
import { violated } from '../simulator/failures/violation.ts';
import type { Oracle, ObservedWorld } from './oracle.ts';
import { realTimeProblem, type Ranked } from './real-time.ts';

type G = 'register';

/**
 * Checks atomic registers. Each tag has one value, a replica's tags increase, and each key's history is linearizable.
 */
export class RegisterOracle implements Oracle<G> {
  readonly readsAllKeys = true;
  readonly #world: ObservedWorld<G>;
  readonly #valueOfTag = new Map<string, string>();
  readonly #tagOfValue = new Map<string, Position<G>>();
  readonly #lastTag = new Map<string, Position<G>>();

  constructor(world: ObservedWorld<G>) {
    this.#world = world;
  }

  get decisions(): number {
    return this.#valueOfTag.size;
  }

  propose(operation: Operation<G>): Op<G> | null {
    return operation.kind === 'read' ? null : { kind: 'write', key: operation.key, value: operation.value };
  }

  deliver(node: SimNode<G>, decision: Decision<G>): void {
    const { position, key, value } = decision;
    if (position.key !== key)
      violated('contract', `Node "${node.id}" delivered key "${key}" at a position of key "${position.key}".`);
    if (this.#world.operations.named(value) === null && this.#world.isHonest(decision.proposer))
      violated('validity', `Node "${node.id}" delivered a value for key "${key}" that no client wrote.`);
    this.#bind(node, position, this.#world.operations.nameOf(value));
    const slot = `${node.id}/${node.runNumber}/${key}`;
    const before = this.#lastTag.get(slot);
    if (before !== undefined && compareTags(position, before) <= 0)
      violated('order', `Node "${node.id}" delivered tag ${tagText(position)} after ${tagText(before)}.`);
    this.#lastTag.set(slot, position);
  }

  /** Records a tag's value, and checks that no node has reported a different one. */
  #bind(node: SimNode<G>, position: Position<G>, name: string): void {
    const tag = tagText(position);
    const known = this.#valueOfTag.get(tag);
    if (known !== undefined && known !== name)
      violated('agreement', `Node "${node.id}" has value ${name} under tag ${tag}, which belongs to value ${known}.`);
    this.#valueOfTag.set(tag, name);
    this.#tagOfValue.set(name, position);
  }

  install(node: SimNode<G>): void {
    violated('contract', `Node "${node.id}" emitted an install effect, which a register must not use.`);
  }

  committed(operation: Operation<G>, node: SimNode<G>, position: Position<G>): void {
    if (position.class !== 'register' || position.key !== operation.key) {
      violated(
        'contract',
        `Node "${node.id}" answered operation ${operation.id} with a position that does not belong to its key.`,
      );
      return;
    }
    this.#bind(node, position, String(operation.id));
  }

  values(operation: Operation<G>, node: SimNode<G>, position: Position<G>, values: readonly Uint8Array[]): boolean {
    if (values.length > 1) violated('contract', `Node "${node.id}" read ${values.length} values from one register.`);
    const names = values.map((value) => this.#world.operations.nameOf(value));
    if (names.some((name) => name.startsWith('0x')))
      violated('validity', `Node "${node.id}" read value ${names[0]}, which no client wrote.`);
    if (names.length === 1) this.#bind(node, position, names[0]!);
    this.#world.complete(operation, names, position);
    return true;
  }

  crashed(): void {
    // Replicas store their own state, so any loss in a crash shows up in reads.
  }

  unsettled(): string | null {
    return null;
  }

  /**
   * Checks linearizability. If the tag order respects real time, it is a linearization. Otherwise a full search
   * decides.
   */
  finish(): void {
    for (const { id, failed } of this.#world.operations.all)
      if (failed && this.#tagOfValue.has(String(id)))
        violated('ticket', `Operation ${id} was rejected, but its value was stored or read.`);
    const byKey = Map.groupBy(this.#ranked(), (operation) => operation.rank.key);
    for (const operations of byKey.values()) {
      const problem = realTimeProblem(operations, compareTags);
      if (problem === null) continue;
      const { early, seen } = problem;
      const history = this.#world.operations
        .history()
        .filter((entry) => isStrong(entry) && entry.key === early.rank.key);
      const verdict = checkLinearizable(history);
      if (verdict.ok) continue;
      violated(
        'linearizability',
        `Operation ${early.id} was called at ${early.call} us and has tag ${tagText(early.rank)}, although operation ${seen.id} had returned at ${seen.return} us with tag ${tagText(seen.rank)}. ${verdict.explanation}`,
      );
    }
  }

  /** Returns the operations with a known tag: those that returned, and pending writes whose value was observed. */
  #ranked(): Ranked<Position<G>>[] {
    const ranked: Ranked<Position<G>>[] = [];
    for (const operation of this.#world.operations.all) {
      const rank = operation.position ?? this.#tagOfValue.get(String(operation.id));
      if (rank == null || !isStrong(operation)) continue;
      const { id, call, return: answered } = operation;
      ranked.push({ id, call, return: answered, rank, own: operation.kind === 'write' });
    }
    return ranked;
  }
}

function compareTags(a: Position<G>, b: Position<G>): number {
  if (a.ts !== b.ts) return a.ts - b.ts;
  return a.writer < b.writer ? -1 : a.writer > b.writer ? 1 : 0;
}

function tagText(position: Position<G>): string {
  return `${position.key}@${position.ts}.${position.writer}`;
}
