import type { Member, NodeId } from '@hypersync/interface';

/** Total weight stays below this, so that the products in threshold checks are exact as doubles. */
const MAX_TOTAL = 2 ** 40;

/**
 * The members' voting weights and quorum thresholds. All thresholds are strict comparisons of exact integers. A tally
 * counts each member once and ignores non-members.
 */
export class WeightTable {
  readonly members: readonly Member[];
  /** The member IDs, sorted by UTF-16 code units. */
  readonly ids: readonly NodeId[];
  /** The sum of all weights. */
  readonly total: number;
  readonly #weights: ReadonlyMap<NodeId, number>;

  /**
   * @throws RangeError if the list is empty, an ID is repeated, a weight is not a positive integer, or the total is
   * 2^40 or more.
   */
  constructor(members: readonly Member[]) {
    const weights = new Map<NodeId, number>();
    let total = 0;
    for (const { id, weight } of members) {
      if (!Number.isInteger(weight) || weight < 1 || weight >= MAX_TOTAL)
        throw new RangeError(`The weight of member "${id}" must be a positive integer below 2^40, not ${weight}.`);
      if (weights.has(id)) throw new RangeError(`Member "${id}" is listed twice.`);
      weights.set(id, weight);
      total += weight;
    }
    if (weights.size === 0) throw new RangeError('The member list is empty.');
    if (total >= MAX_TOTAL) throw new RangeError(`The total weight must be below 2^40, not ${total}.`);
    this.members = members.toSorted((a, b) => (a.id < b.id ? -1 : 1));
    this.ids = this.members.map((member) => member.id);
    this.total = total;
    this.#weights = weights;
  }

  get size(): number {
    return this.ids.length;
  }

  has(id: NodeId): boolean {
    return this.#weights.has(id);
  }

  /** Returns a member's weight, or 0 for a non-member. */
  weightOf(id: NodeId): number {
    return this.#weights.get(id) ?? 0;
  }

  /** Returns the total weight of the distinct members in `ids`. */
  tally(ids: Iterable<NodeId>): number {
    const distinct = ids instanceof Set ? (ids as Set<NodeId>) : new Set(ids);
    let sum = 0;
    for (const id of distinct) sum += this.weightOf(id);
    return sum;
  }

  /** Whether `weight` is more than half of the total. Any two such sets share a member. */
  isMajority(weight: number): boolean {
    return 2 * weight > this.total;
  }

  /**
   * Whether `weight` is more than two thirds of the total. Any two such sets share more than a third of the weight, and
   * so a correct member.
   */
  isByzantineQuorum(weight: number): boolean {
    return 3 * weight > 2 * this.total;
  }

  /** Whether `weight` is more than a third of the total. Such a set includes a correct member. */
  isOneThird(weight: number): boolean {
    return 3 * weight > this.total;
  }

  hasMajority(ids: Iterable<NodeId>): boolean {
    return this.isMajority(this.tally(ids));
  }

  hasByzantineQuorum(ids: Iterable<NodeId>): boolean {
    return this.isByzantineQuorum(this.tally(ids));
  }

  hasOneThird(ids: Iterable<NodeId>): boolean {
    return this.isOneThird(this.tally(ids));
  }

  /**
   * Whether `weight` is more than `numerator / denominator` of the total. Both terms must be below 2^13, so that the
   * products are exact.
   */
  exceeds(weight: number, numerator: number, denominator: number): boolean {
    if (!(numerator >= 0 && numerator < 8192 && denominator > 0 && denominator < 8192))
      throw new RangeError(
        `The fraction ${numerator}/${denominator} must be non-negative, with both terms below 8192.`,
      );
    return weight * denominator > this.total * numerator;
  }
}
