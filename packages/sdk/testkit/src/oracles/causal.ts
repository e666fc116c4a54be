import type { Decision, Op, Position, VersionVector } from '@hypersync/interface';
import type { SimNode } from '../simulator/node.ts';
import { FINAL_READ_CLIENT, type Operation } from '../simulator/operations.ts';
import { violated } from '../simulator/failures/violation.ts';
import { CausalMemory } from './causal-memory.ts';
import type { Oracle, ObservedWorld } from './oracle.ts';

type G = 'causal';

interface Event {
  readonly dot: string;
  readonly node: string;
  readonly counter: number;
  readonly key: string;
  readonly name: string;
  readonly operation: Operation<G> | null;
  /**
   * The events that this write replaces: the client's context, or for a blind write, the one the mechanism reported.
   */
  readonly replaces: VersionVector;
}

/**
 * Checks causal consistency, both on the events that nodes deliver and on what clients read (see `CausalMemory`). An
 * event is delivered after its causes and once per run, and each dot identifies one event. At the end, every
 * node returns the same siblings: exactly the writes that no other write has replaced.
 */
export class CausalOracle implements Oracle<G> {
  readonly readsAllKeys = true;
  readonly #world: ObservedWorld<G>;
  readonly #events = new Map<string, Event>();
  readonly #byName = new Map<string, Event>();
  /** The highest event counter of each author that any node has delivered. */
  readonly #known = new Map<string, number>();
  /** The number of events delivered, by node and author. Events arrive in order, so the count identifies them. */
  readonly #delivered = new Map<string, Map<string, number>>();
  readonly #deliveredInRun = new Map<string, Set<string>>();
  readonly #siblingsOf = new Map<string, string>();
  readonly #contexts = new Map<string, VersionVector>();
  readonly #acknowledged = new Set<string>();
  /** The session token of each client that keeps one. */
  readonly #tokens = new Map<number, VersionVector>();
  readonly #memory = new CausalMemory((name) => this.#byName.get(name) ?? null);

  constructor(world: ObservedWorld<G>) {
    this.#world = world;
  }

  get decisions(): number {
    return this.#events.size;
  }

  propose(operation: Operation<G>): Op<G> | null {
    if (operation.kind === 'read') return null;
    const context = this.#contexts.get(`${operation.client}/${operation.key}`) ?? null;
    if (keepsToken(operation.client))
      this.#memory.recordWrite(operation.client, operation.key, String(operation.id), context);
    else this.#memory.recordSessionlessWrite(String(operation.id));
    return { kind: 'put', key: operation.key, value: operation.value, context };
  }

  after(operation: Operation<G>): VersionVector | undefined {
    return keepsToken(operation.client) ? (this.#tokens.get(operation.client) ?? {}) : undefined;
  }

  deliver(node: SimNode<G>, decision: Decision<G>): void {
    const { dot, context } = decision.position;
    const id = dotText(dot);
    const seen = this.#seenBy(node.id);
    if (!this.#events.has(id)) this.#checkPast(node, decision, seen);
    this.#checkEvent(node, decision, id);
    const now = this.#deliveredInRun.get(node.id) ?? new Set();
    this.#deliveredInRun.set(node.id, now);
    if (now.has(id)) violated('order', `Node "${node.id}" delivered event ${id} twice.`);
    const before = seen.get(dot.node) ?? 0;
    if (dot.counter > before + 1)
      violated('order', `Node "${node.id}" delivered event ${id} before its author's previous event.`);
    for (const [author, counter] of Object.entries(context))
      if (counter > (author === dot.node ? dot.counter - 1 : (seen.get(author) ?? 0)))
        violated(
          'order',
          `Node "${node.id}" delivered event ${id} before its cause ${dotText({ node: author, counter })}.`,
        );
    seen.set(dot.node, Math.max(before, dot.counter));
    now.add(id);
  }

  /**
   * Checks that an event's context includes everything that its author had delivered before creating it. (`deliver`
   * checks the converse.) This applies only to events created in the author's current run, because after a
   * restart, events may be delivered again in a different order.
   */
  #checkPast(
    node: SimNode<G>,
    { position: { dot, context }, value }: Decision<G>,
    seen: ReadonlyMap<string, number>,
  ): void {
    if (dot.node !== node.id) return;
    const operation = this.#world.operations.named(value);
    const { attempts } = this.#world.operations;
    const isOwn = attempts
      .values()
      .some(
        (attempt) =>
          attempt.operation === operation && attempt.node === node.index && attempt.runNumber === node.runNumber,
      );
    if (!isOwn) return;
    for (const [author, counter] of seen)
      if (author !== dot.node && (context[author] ?? 0) < counter)
        violated(
          'order',
          `Node "${node.id}" delivered ${dotText({ node: author, counter })} before it created ${dotText(dot)}, but omitted it from the context.`,
        );
  }

  #seenBy(node: string): Map<string, number> {
    const seen = this.#delivered.get(node) ?? new Map<string, number>();
    this.#delivered.set(node, seen);
    return seen;
  }

  #checkEvent(node: SimNode<G>, decision: Decision<G>, id: string): void {
    const { dot, context } = decision.position;
    const operation = this.#world.operations.named(decision.value);
    const name = this.#world.operations.nameOf(decision.value);
    const known = this.#events.get(id);
    if (known !== undefined) {
      if (known.name !== name || known.key !== decision.key)
        violated(
          'agreement',
          `Node "${node.id}" delivered value ${name} as event ${id}, which has value ${known.name} elsewhere.`,
        );
      return;
    }
    if (operation === null && this.#world.isHonest(dot.node))
      violated('validity', `Node "${node.id}" delivered event ${id} with a value that no client wrote.`);
    if (operation?.failed)
      violated('ticket', `Operation ${operation.id} was rejected, but was delivered as event ${id}.`);
    const asked = operation?.op?.context ?? null;
    if (asked !== null && !includes(context, asked))
      violated('order', `The context of event ${id} does not include its client's context ${JSON.stringify(asked)}.`);
    const { node: author, counter } = dot;
    this.#known.set(author, Math.max(counter, this.#known.get(author) ?? 0));
    const event = {
      dot: id,
      node: author,
      counter,
      key: decision.key,
      name,
      operation,
      replaces: asked ?? context,
    };
    this.#events.set(id, event);
    this.#byName.set(name, event);
  }

  install(node: SimNode<G>): void {
    violated('contract', `Node "${node.id}" emitted an install effect, which a causal mechanism must not use.`);
  }

  committed(operation: Operation<G>, node: SimNode<G>, position: Position<G>): void {
    if (position.class !== 'causal') {
      violated('contract', `Node "${node.id}" returned a position that is not a causal position.`);
      return;
    }
    const id = dotText(position.dot);
    const known = this.#events.get(id);
    if (known !== undefined && known.operation !== operation)
      violated(
        'agreement',
        `Operation ${operation.id} was acknowledged as event ${id}, which has value ${known.name}.`,
      );
    this.#acknowledged.add(id);
    if (!keepsToken(operation.client) || !operation.awaited) return;
    this.#memory.acknowledged(operation.client, String(operation.id));
    this.#extendToken(operation.client, position);
  }

  #extendToken(client: number, position: Position<G>): void {
    const token: Record<string, number> = { ...this.#tokens.get(client) };
    for (const [node, counter] of Object.entries(join(position))) token[node] = Math.max(counter, token[node] ?? 0);
    this.#tokens.set(client, token);
  }

  values(operation: Operation<G>, node: SimNode<G>, position: Position<G>, values: readonly Uint8Array[]): boolean {
    const names = values.map((value) => this.#world.operations.nameOf(value));
    if (new Set(names).size !== names.length)
      violated('convergence', `Node "${node.id}" returned a sibling twice: ${names.join(', ')}.`);
    for (const name of names) {
      const event = this.#byName.get(name);
      if (event === undefined) {
        violated('validity', `Node "${node.id}" read value ${name}, which was never delivered.`);
        continue;
      }
      const by = names
        .map((other) => this.#byName.get(other))
        .find((other) => other !== undefined && replaces(other, event));
      if (by !== undefined)
        violated(
          'convergence',
          `Node "${node.id}" read value ${name} together with value ${by.name}, which replaces it.`,
        );
    }
    if (position.class === 'causal') this.#contexts.set(`${operation.client}/${operation.key}`, join(position));
    if (keepsToken(operation.client) && operation.awaited) {
      const pattern = this.#memory.read(operation.client, operation.key, names);
      if (pattern !== null) violated('causality', `Client ${operation.session} at node "${node.id}": ${pattern}`);
      if (position.class === 'causal') this.#extendToken(operation.client, position);
    }
    this.#world.complete(operation, names.toSorted(), position);
    return true;
  }

  crashed(node: SimNode<G>): void {
    this.#deliveredInRun.delete(node.id);
  }

  unsettled(): string | null {
    const { live } = this.#world;
    for (const id of this.#acknowledged)
      if (!this.#events.has(id)) return `Event ${id} was acknowledged, but no node has delivered it.`;
    for (const author of this.#known.keys()) {
      const counter = this.#lastReachableEvent(author);
      const behind = live.find((node) => (this.#seenBy(node.id).get(author) ?? 0) < counter);
      if (behind !== undefined)
        return `Node "${behind.id}" has not delivered event ${dotText({ node: author, counter })}.`;
    }
    return null;
  }

  /**
   * Returns the author's last event that the live nodes can know. Events that only a lost node had are lost with it.
   */
  #lastReachableEvent(author: string): number {
    const { live, honest } = this.#world;
    if (live.length === honest.length) return this.#known.get(author) ?? 0;
    return Math.max(0, ...live.map((node) => this.#seenBy(node.id).get(author) ?? 0));
  }

  /**
   * Returns what every node must read for `key` once everything is delivered: the events that no other event replaces.
   */
  #siblings(key: string): string {
    const known = this.#siblingsOf.get(key);
    if (known !== undefined) return known;
    const events = this.#events
      .values()
      .filter((event) => event.key === key && event.counter <= this.#lastReachableEvent(event.node))
      .toArray();
    const replaced = new Map<string, number>();
    for (const event of events)
      for (const [node, counter] of Object.entries(event.replaces))
        replaced.set(node, Math.max(counter, replaced.get(node) ?? 0));
    const live = events.filter((event) => event.counter > (replaced.get(event.node) ?? 0));
    const names = live
      .map((event) => event.name)
      .toSorted()
      .join(', ');
    this.#siblingsOf.set(key, names);
    return names;
  }

  finish(): void {
    const finalReads = this.#world.operations.all.filter(
      (operation) => operation.client === FINAL_READ_CLIENT && operation.return !== null,
    );
    for (const read of finalReads) {
      const expected = this.#siblings(read.key);
      if (read.kind === 'read' && read.values.join(', ') !== expected)
        violated(
          'convergence',
          `Node "${read.node}" read [${read.values.join(', ')}] for key "${read.key}", but the siblings are [${expected}].`,
        );
    }
  }
}

/**
 * Half of the clients carry a session token between nodes. The others keep only the context of their last read per key.
 */
function keepsToken(client: number): boolean {
  return client >= 0 && client % 2 === 0;
}

function replaces(later: Event, earlier: Event): boolean {
  return later !== earlier && later.key === earlier.key && (later.replaces[earlier.node] ?? 0) >= earlier.counter;
}

/** Merges a position's dot into its context. */
function join(position: Position<G>): VersionVector {
  const { dot, context } = position;
  return { ...context, [dot.node]: Math.max(dot.counter, context[dot.node] ?? 0) };
}

function includes(larger: VersionVector, smaller: VersionVector): boolean {
  return Object.entries(smaller).every(([node, counter]) => (larger[node] ?? 0) >= counter);
}

function dotText(dot: { node: string; counter: number }): string {
  return `${dot.node}:${dot.counter}`;
}
