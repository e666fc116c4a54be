import { codes, HyperSyncError } from '@hypersync/base';
import type { ConvergentOp, Decision, Op, Position } from '@hypersync/interface';
import type { SimNode } from '../simulator/node.ts';
import { FINAL_READ_CLIENT, type Operation } from '../simulator/operations.ts';
import { violated } from '../simulator/failures/violation.ts';
import type { Oracle, ObservedWorld } from './oracle.ts';

type G = 'convergent';

/**
 * Checks strong eventual consistency. Nodes with equal frontiers always have equal roots. After the faults end, all
 * nodes converge, deliver every acknowledged published value, and read the same values for every key.
 */
export class ConvergentOracle implements Oracle<G> {
  readonly #world: ObservedWorld<G>;
  readonly readsAllKeys: boolean;
  readonly #kinds: readonly ConvergentOp['kind'][];
  readonly #rootOf = new Map<string, { root: string; node: string }>();
  /** Each node's last checked position. The check is skipped if a mechanism returns the same object again. */
  readonly #lastPosition = new Map<string, Position<G>>();
  readonly #lastFrontier = new Map<string, string>();
  readonly #published = new Map<string, Set<string>>();
  /** The published values that each node has delivered since its last start. */
  readonly #deliveredInRun = new Map<string, Set<string>>();
  /** The node that acknowledged each operation. */
  readonly #acknowledgedBy = new Map<Operation<G>, SimNode<G>>();
  #decisions = new Set<string>();

  constructor(world: ObservedWorld<G>, kinds: readonly ConvergentOp['kind'][], reads: boolean) {
    this.#world = world;
    this.#kinds = kinds;
    this.readsAllKeys = reads;
  }

  get decisions(): number {
    return this.#decisions.size;
  }

  propose(operation: Operation<G>): Op<G> | null {
    if (operation.kind === 'read') return null;
    const { key, value } = operation;
    const usable = this.#kinds.filter((kind) => kind !== 'mutate');
    if (usable.length === 0)
      throw new HyperSyncError(
        codes.invalidSimulationOptions,
        'The mechanism supports only "mutate" operations, so the "workload.operation" option is required.',
      );
    const kind = usable[operation.id % 4 === 0 ? usable.length - 1 : 0];
    if (kind === 'publish') return { kind, value };
    return kind === 'delete' ? { kind, key } : { kind: 'put', key, value };
  }

  deliver(node: SimNode<G>, decision: Decision<G>): void {
    const operation = this.#world.operations.named(decision.value);
    if (operation === null) return this.#checkAuthor(node, decision);
    if (operation.failed) violated('ticket', `Operation ${operation.id} was rejected, but was delivered.`);
    if (operation.op?.kind !== 'publish') return;
    const name = String(operation.id);
    const now = setOf(this.#deliveredInRun, node.id);
    if (now.has(name)) violated('order', `Node "${node.id}" delivered value ${name} twice.`);
    now.add(name);
    setOf(this.#published, node.id).add(name);
    this.#decisions.add(name);
  }

  /**
   * Reports a value that no client wrote, unless it comes from an attacker, is a deletion, or may be an encoded
   * mutation.
   */
  #checkAuthor(node: SimNode<G>, { proposer, key, value }: Decision<G>): void {
    if (this.#kinds.includes('mutate') || value.length === 0 || !this.#world.isHonest(proposer)) return;
    violated(
      'validity',
      `Node "${node.id}" delivered a value from node "${proposer}" for key ${JSON.stringify(key)} that no client wrote.`,
    );
  }

  install(node: SimNode<G>): void {
    violated('contract', `Node "${node.id}" emitted an install effect, which a convergent mechanism must not use.`);
  }

  committed(operation: Operation<G>, node: SimNode<G>, position: Position<G>): void {
    if (position.class !== 'convergent')
      violated('contract', `Node "${node.id}" returned a position that is not a convergent position.`);
    this.#acknowledgedBy.set(operation, node);
    this.#decisions.add(String(operation.id));
  }

  values(operation: Operation<G>, _node: SimNode<G>, position: Position<G>, values: readonly Uint8Array[]): boolean {
    this.#world.complete(operation, values.map((value) => this.#world.operations.nameOf(value)).toSorted(), position);
    return true;
  }

  crashed(node: SimNode<G>): void {
    this.#deliveredInRun.delete(node.id);
  }

  stepped(node: SimNode<G>): void {
    const position = node.status?.position;
    if (position == null || position.root === '' || this.#lastPosition.get(node.id) === position) return;
    this.#lastPosition.set(node.id, position);
    const frontier = frontierText(position);
    const seen = `${frontier} ${position.root}`;
    if (this.#lastFrontier.get(node.id) === seen) return;
    this.#lastFrontier.set(node.id, seen);
    const known = this.#rootOf.get(frontier);
    if (known === undefined) this.#rootOf.set(frontier, { root: position.root, node: node.id });
    else if (known.root !== position.root)
      violated(
        'convergence',
        `Nodes "${node.id}" and "${known.node}" hold the same updates ${frontier} but have different states ${position.root.slice(0, 16)} and ${known.root.slice(0, 16)}.`,
      );
  }

  unsettled(): string | null {
    const { live } = this.#world;
    for (const operation of this.#acknowledgedBy.keys()) {
      if (operation.op?.kind !== 'publish' || !this.#isKept(operation)) continue;
      const lacking = live.find((node) => !setOf(this.#published, node.id).has(String(operation.id)));
      if (lacking !== undefined)
        return `Node "${lacking.id}" has not delivered the acknowledged value ${operation.id}.`;
    }
    const positions = live.map((node) => node.status?.position ?? null);
    const texts = new Set(
      positions.map((position) => (position === null ? '' : `${position.root} ${frontierText(position)}`)),
    );
    return texts.size <= 1 ? null : `The nodes' states differ: ${[...texts].join(' | ')}.`;
  }

  /**
   * Returns true if a live node acknowledged the operation. The guarantee does not cover data that only a lost node
   * had.
   */
  #isKept(operation: Operation<G>): boolean {
    const node = this.#acknowledgedBy.get(operation);
    return node !== undefined && this.#world.live.includes(node);
  }

  finish(): void {
    const finalReads = this.#world.operations.all.filter(
      (operation) => operation.client === FINAL_READ_CLIENT && operation.return !== null,
    );
    const reads = Map.groupBy(
      finalReads.filter((operation) => operation.kind === 'read'),
      (operation) => operation.key,
    );
    for (const [key, answers] of reads) {
      const [first, ...others] = answers;
      for (const other of others)
        if (other.values.join() !== first!.values.join())
          violated(
            'convergence',
            `Node "${first!.node}" read [${first!.values.join()}] for key "${key}", but node "${other.node}" read [${other.values.join()}].`,
          );
      this.#checkKept(key, first!);
    }
  }

  /** Checks that a key is not empty at the end if all its writes were puts and at least one was acknowledged. */
  #checkKept(key: string, read: Operation<G>): void {
    const writes = this.#world.operations.all.filter(
      (operation) => operation.kind === 'write' && operation.key === key,
    );
    const onlyPuts = writes.every((operation) => operation.op?.kind === 'put');
    const acknowledged = writes.find((operation) => this.#isKept(operation));
    if (onlyPuts && acknowledged !== undefined && read.values.length === 0)
      violated(
        'durability',
        `Key "${key}" is empty on node "${read.node}", although operation ${acknowledged.id} on it was acknowledged.`,
      );
  }
}

/** Formats a frontier canonically, so that equal frontiers give equal strings. */
export function frontierText(position: Position<G>): string {
  const entries = Object.entries(position.frontier).filter(([, counter]) => counter > 0);
  return entries
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([node, counter]) => `${node}:${counter}`)
    .join(',');
}

function setOf(map: Map<string, Set<string>>, key: string): Set<string> {
  const found = map.get(key) ?? new Set<string>();
  map.set(key, found);
  return found;
}
