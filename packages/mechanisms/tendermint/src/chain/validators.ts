import type { Member, NodeId } from '@hypersync/interface';
import { ByteReader, ByteWriter, hashKey, sha256, type StateWriter, WeightTable } from '@hypersync/consensus-kit';

const MAX_MEMBERS = 4096;

/** The validators of a height and their weights. */
export class ValidatorSet {
  readonly table: WeightTable;
  readonly hash: Uint8Array;
  readonly key: string;
  /** The validators in the format of the `weights` entry of the status. */
  readonly weights: string;

  constructor(members: readonly Member[]) {
    this.table = new WeightTable(members);
    this.hash = sha256(encodeMembers(this.table.members));
    this.key = hashKey(this.hash);
    this.weights = this.table.members.map(({ id, weight }) => `${id}:${weight}`).join(',');
  }

  has(id: NodeId): boolean {
    return this.table.has(id);
  }
}

export function encodeMembers(members: readonly Member[]): Uint8Array {
  const writer = new ByteWriter(256);
  writer.list(members, (w, { id, weight }) => void w.string(id).varint(weight));
  return writer.finish();
}

/** Decodes a validator set, or returns null if it is malformed. */
export function decodeMembers(bytes: Uint8Array): ValidatorSet | null {
  const reader = new ByteReader(bytes);
  const members = reader.list(MAX_MEMBERS, (r) => ({ id: r.string(64), weight: r.varint() }));
  if (!reader.done()) return null;
  try {
    return new ValidatorSet(members);
  } catch (error) {
    // `WeightTable` throws a RangeError for an empty list, a duplicate ID or a weight out of range.
    if (error instanceof RangeError) return null;
    throw error;
  }
}

/** Maximum spread of priorities, in multiples of the total weight (CometBFT's PriorityWindowSizeFactor). */
const WINDOW = 2;

/**
 * Weighted round-robin proposer selection (CometBFT, "Proposer selection procedure"). In each turn, every validator's
 * priority grows by its weight. The one with the highest priority proposes, and its priority drops by the total weight.
 * Each validator therefore proposes regularly and in proportion to its weight. Priorities sum to about zero, so they
 * stay small.
 */
export class ProposerRotation {
  readonly #priorities: Map<NodeId, number>;

  constructor(priorities: ReadonlyMap<NodeId, number> = new Map()) {
    this.#priorities = new Map(priorities);
  }

  /**
   * Switches to a validator set: new validators start at zero, removed ones are dropped, and priorities are rescaled
   * and centered.
   */
  follow({ members, total }: WeightTable): void {
    const kept = new Map(members.map(({ id }) => [id, this.#priorities.get(id) ?? 0]));
    const values = [...kept.values()];
    const spread = Math.max(...values) - Math.min(...values);
    const divisor = Math.max(1, Math.ceil(spread / (WINDOW * total)));
    const average = Math.floor(values.reduce((sum, value) => sum + Math.trunc(value / divisor), 0) / values.length);
    this.#priorities.clear();
    for (const [id, value] of kept) this.#priorities.set(id, Math.trunc(value / divisor) - average);
  }

  /** Advances one turn and returns its proposer. Pass the table that was last given to `follow`. */
  next({ members, total }: WeightTable): NodeId {
    let chosen = members[0]!.id;
    let most = -Infinity;
    for (const { id, weight } of members) {
      const priority = this.#priorities.get(id)! + weight;
      this.#priorities.set(id, priority);
      if (priority > most) [chosen, most] = [id, priority]; // Members are sorted, so the smaller ID wins a tie.
    }
    this.#priorities.set(chosen, most - total);
    return chosen;
  }

  /** The priorities sorted by ID, for encoding. */
  get priorities(): readonly (readonly [NodeId, number])[] {
    return [...this.#priorities].sort(([a], [b]) => (a < b ? -1 : 1));
  }

  clone(): ProposerRotation {
    return new ProposerRotation(this.#priorities);
  }

  writeTo(state: StateWriter): void {
    state.data(this.#priorities);
  }
}

/** Number of rounds cached below the highest one requested. */
const WINDOW_BEHIND = 64;

/** The proposer of each round at one height, computed on demand and cached for recent rounds. */
export class Proposers {
  readonly #table: WeightTable;
  readonly #start: ProposerRotation;
  #rotation: ProposerRotation;
  /** The round of the first entry. */
  #first = 0;
  #ids: NodeId[] = [];

  constructor(rotation: ProposerRotation, table: WeightTable) {
    this.#table = table;
    this.#start = rotation.clone();
    this.#rotation = rotation.clone();
  }

  /** The paper's proposer(h, round). */
  of(round: number): NodeId {
    if (round < this.#first) {
      this.#rotation = this.#start.clone();
      this.#first = 0;
      this.#ids = [];
    }
    while (this.#first + this.#ids.length <= round) {
      this.#ids.push(this.#rotation.next(this.#table));
      if (this.#ids.length < 2 * WINDOW_BEHIND) continue;
      this.#ids.splice(0, WINDOW_BEHIND);
      this.#first += WINDOW_BEHIND;
    }
    return this.#ids[round - this.#first]!;
  }
}
