import type { VersionVector } from '@hypersync/interface';

/** Number of recent writes per key that a read is checked against. Older writes have been checked by earlier reads. */
const MAX_WRITES = 32;

/** The lane of writes from clients without a session. */
const NO_SESSION = -1;

/**
 * A causal past, as the length of the known prefix of each lane. A lane is a sequence of one client's writes in which
 * all but the last were acknowledged.
 */
type Past = Map<number, number>;

interface Write {
  readonly name: string;
  readonly lane: number;
  readonly index: number;
  /** The write's causal past, including the write itself. */
  readonly past: Past;
  /** The events that the write replaces. Null means at least everything that its client had seen. */
  readonly context: VersionVector | null;
}

interface Session {
  readonly past: Past;
  lane: number;
  index: number;
  /** True while the last write is unacknowledged, and therefore not in the client's past. */
  isOpen: boolean;
}

/**
 * Detects the bad patterns of causal memory (Bouajjani, Enea, Guerraoui and Hamza, *On verifying causal consistency*,
 * POPL 2017), for keys that may hold several values. It derives the causal order from the clients' session order and
 * reads-from relation, independently of the causes that the mechanism reports. A cycle would need a read of a value
 * that was not yet written, which the caller must detect.
 * The patterns are:
 * - WriteCOInitRead: A read returns nothing, although a write to the key is in the reader's causal past.
 * - A write in the reader's past is missing, and all returned values precede it. This covers violations of
 *   read-your-writes and monotonic reads.
 * - WriteCORead: A read returns a value, although a write that replaced it is in the reader's causal past.
 */
export class CausalMemory {
  readonly #sessions = new Map<number, Session>();
  readonly #writes = new Map<string, Write>();
  readonly #byKey = new Map<string, Write[]>();
  readonly #dotOf: (name: string) => { readonly node: string; readonly counter: number } | null;
  #lanes = 0;

  /** @param dotOf Returns a value's dot, if it is known yet, for comparison with the contexts of later writes. */
  constructor(dotOf: (name: string) => { readonly node: string; readonly counter: number } | null) {
    this.#dotOf = dotOf;
  }

  /** Records a write from a client without a session. It may be read, but is never part of a causal past. */
  recordSessionlessWrite(name: string): void {
    this.#writes.set(name, { name, lane: NO_SESSION, index: 0, past: new Map(), context: {} });
  }

  /** Records that a client has started writing the value `name`. */
  recordWrite(client: number, key: string, name: string, context: VersionVector | null): void {
    const session = this.#ensureSession(client);
    if (session.isOpen) [session.lane, session.index] = [this.#lanes++, 0];
    session.index++;
    session.isOpen = true;
    const past = new Map(session.past).set(session.lane, session.index);
    const write = { name, lane: session.lane, index: session.index, past, context };
    this.#writes.set(name, write);
    const writes = this.#byKey.get(key) ?? [];
    writes.unshift(write);
    if (writes.length > MAX_WRITES) writes.pop();
    this.#byKey.set(key, writes);
  }

  /** Records that a client's write was acknowledged. */
  acknowledged(client: number, name: string): void {
    const write = this.#writes.get(name);
    if (write === undefined) return;
    const session = this.#ensureSession(client);
    if (write.lane === session.lane && write.index === session.index) session.isOpen = false;
    extend(session.past, write.past);
  }

  /** Records a read that returned the values `names`. Returns a description of the bad pattern, or null. */
  read(client: number, key: string, names: readonly string[]): string | null {
    const session = this.#ensureSession(client);
    const found = names.map((name) => this.#writes.get(name)).filter((write) => write !== undefined);
    const known = (this.#byKey.get(key) ?? []).filter((write) => isIn(session.past, write));
    for (const write of known) {
      if (found.includes(write) || found.some((other) => !isIn(write.past, other))) continue;
      return found.length === 0
        ? `A read of key "${key}" returned nothing, although value ${write.name} is in the reader's causal past.`
        : `A read of key "${key}" returned only values older than ${write.name}, which is in the reader's causal past.`;
    }
    for (const value of found) {
      const by = [...known, ...found].find((write) => write !== value && this.#replaces(write, value));
      if (by !== undefined)
        return `A read of key "${key}" returned value ${value.name}, although value ${by.name} replaced it.`;
    }
    for (const write of found) extend(session.past, write.past);
    return null;
  }

  #replaces(later: Write, earlier: Write): boolean {
    if (!isIn(later.past, earlier)) return false;
    if (later.context === null) return true;
    const dot = this.#dotOf(earlier.name);
    return dot !== null && (later.context[dot.node] ?? 0) >= dot.counter;
  }

  #ensureSession(client: number): Session {
    const known = this.#sessions.get(client) ?? { past: new Map(), lane: this.#lanes++, index: 0, isOpen: false };
    this.#sessions.set(client, known);
    return known;
  }
}

function isIn(past: Past, { lane, index }: Write): boolean {
  return lane !== NO_SESSION && (past.get(lane) ?? 0) >= index;
}

function extend(past: Past, other: Past): void {
  for (const [lane, index] of other) if (index > (past.get(lane) ?? 0)) past.set(lane, index);
}
