import type { Decision, Effects, Input, NodeId, Outcome, Ticket, VersionVector } from '@hypersync/interface';
import { violated } from '../../simulator/failures/violation.ts';
import { SIGN, sorted, type PathOracle } from './path-oracle.ts';

type G = 'causal';

const KEY = 'x';

interface Event {
  readonly ticket: Ticket;
  readonly author: NodeId;
  readonly counter: number;
  /**
   * The events that this write replaces: the client's context, or for a blind write, the one the mechanism reported.
   */
  readonly replaces: VersionVector;
}

/**
 * Checks causal consistency on one key. An event is delivered after its causes and its author's previous event, and
 * once per run. Each dot has one value. A read returns exactly the writes that no other write has replaced.
 * Clients write with the context of their last read.
 */
export class CausalPathOracle implements PathOracle<G> {
  #events = new Map<string, Event>();
  /** What each node has delivered in total (`#seen`) and since its last start (`#current`). */
  #seen = new Map<NodeId, VersionVector>();
  #current = new Map<NodeId, readonly string[]>();
  /** The context of each client's last read (`#shown`) and of each proposal (`#contexts`). */
  #shown = new Map<number, VersionVector>();
  #contexts = new Map<Ticket, VersionVector | null>();
  /** The client that issued each read. */
  #reads = new Map<Ticket, number>();
  #asked = 0;

  propose(index: number): Input<G> {
    const n = ++this.#asked;
    const context = this.#shown.get(index) ?? null;
    this.#contexts.set(n, context);
    const op = { kind: 'put', key: KEY, value: Uint8Array.of(n), context } as const;
    return { t: 'propose', ticket: n, op, session: index + 1, sequence: n };
  }

  read(index: number): Input<G> {
    const ticket = ++this.#asked;
    this.#reads.set(ticket, index);
    return { t: 'read', ticket, level: 'causal', key: KEY };
  }

  stop(): Input<G> {
    return { t: 'stop', ticket: ++this.#asked, sign: SIGN };
  }

  check(node: NodeId, applied: number, effects: Effects<G>): number {
    for (const decision of effects.deliver) this.#delivered(node, decision);
    for (const { ticket, outcome } of effects.resolve) this.#resolved(node, ticket, outcome);
    return applied;
  }

  #delivered(node: NodeId, { position, value }: Decision<G>): void {
    const { dot, context } = position;
    const name = `${dot.node}:${dot.counter}`;
    const ticket = value[0]!;
    const known = this.#events.get(name);
    if (known !== undefined && known.ticket !== ticket)
      violated(
        'agreement',
        `Node "${node}" delivered proposal ${ticket} as event ${name}, which is proposal ${known.ticket} elsewhere.`,
      );
    const seen = this.#seen.get(node) ?? {};
    const current = this.#current.get(node) ?? [];
    if (current.includes(name)) violated('order', `Node "${node}" delivered event ${name} twice.`);
    for (const [author, counter] of Object.entries({ ...context, [dot.node]: dot.counter - 1 }))
      if (counter > (seen[author] ?? 0))
        violated('order', `Node "${node}" delivered event ${name} before ${author}:${counter}.`);
    const replaces = this.#contexts.get(ticket) ?? context;
    this.#events.set(name, { ticket, author: dot.node, counter: dot.counter, replaces });
    this.#seen.set(node, { ...seen, [dot.node]: Math.max(dot.counter, seen[dot.node] ?? 0) });
    this.#current.set(node, [...current, name]);
  }

  #resolved(node: NodeId, ticket: Ticket, outcome: Outcome<G>): void {
    const client = this.#reads.get(ticket);
    if (client === undefined || outcome.kind !== 'values') return;
    const { dot, context } = outcome.position;
    this.#shown.set(client, { ...context, [dot.node]: Math.max(dot.counter, context[dot.node] ?? 0) });
    const values = outcome.values.map(([first]) => first!);
    const seen = this.#seen.get(node) ?? {};
    const here = [...this.#events.values()].filter(({ author, counter }) => counter <= (seen[author] ?? 0));
    for (const event of here) {
      const isRead = values.includes(event.ticket);
      if (isRead && here.some((later) => replaces(later, event)))
        violated(
          'convergence',
          `Node "${node}" read proposal ${event.ticket} after delivering a write that replaced it.`,
        );
      if (!isRead && ![...this.#events.values()].some((later) => replaces(later, event)))
        violated(
          'causality',
          `Node "${node}" read [${values.join()}] without proposal ${event.ticket}, which no write has replaced.`,
        );
    }
  }

  crashed(node: NodeId): void {
    this.#current.delete(node);
  }

  clone(): CausalPathOracle {
    const copy = new CausalPathOracle();
    copy.#events = new Map(this.#events);
    copy.#seen = new Map(this.#seen);
    copy.#current = new Map(this.#current);
    copy.#shown = new Map(this.#shown);
    copy.#contexts = new Map(this.#contexts);
    copy.#reads = new Map(this.#reads);
    copy.#asked = this.#asked;
    return copy;
  }

  key(): unknown {
    const maps = [this.#events, this.#seen, this.#current, this.#shown, this.#contexts, this.#reads];
    return maps.map((map) => sorted<string | number, unknown>(map));
  }
}

function replaces(later: Event, earlier: Event): boolean {
  return later !== earlier && (later.replaces[earlier.author] ?? 0) >= earlier.counter;
}
