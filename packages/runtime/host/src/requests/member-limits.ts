/**
 * @file Every member must apply what is decided, so a member refuses a request that any member's memory cannot hold.
 * Members announce their capacity to each other, outside the log, because a capacity changes with a restart, and no
 * decision depends on it. A member that has announced none does not count.
 */
import { isDeepStrictEqual } from 'node:util';
import { planFor } from '@hypersync/base/memory-plan';
import type { NodeId } from '@hypersync/interface';
import type { StorageIds } from '../datadir/storage-ids.ts';
import type { Epoch } from '../epoch/epoch.ts';
import type { Capacity } from '../epoch/messages/capacity.ts';

type Figure = Exclude<keyof Capacity, 'limit'>;

/** A capacity, together with the member that has it. */
export interface MemberCapacity extends Capacity {
  readonly node: NodeId;
}

/** For each figure, the member that has the lowest. */
export type LowestCapacities = Readonly<Record<Figure, MemberCapacity>>;

/**
 * The lowest capacity that is assumed for a peer, so that a faulty peer cannot make this node refuse ordinary requests.
 */
const SMALLEST: Capacity = planFor(0);

/**
 * Keeps the capacities of the members. They are stored, because a member that is down will apply the request later,
 * also if this node has restarted meanwhile.
 */
export class MemberLimits {
  readonly #own: MemberCapacity;
  readonly #stored: Pick<StorageIds, 'capacities' | 'setCapacities'>;
  #members: readonly NodeId[] = [];
  #lowest: LowestCapacities;

  constructor(self: NodeId, own: Capacity, stored: Pick<StorageIds, 'capacities' | 'setCapacities'>) {
    this.#own = { ...own, node: self };
    this.#stored = stored;
    this.#lowest = this.#findLowest(this.#members);
  }

  /**
   * The lowest capacities among the current members. The result is the same object until an epoch begins or a capacity
   * changes.
   */
  get lowest(): LowestCapacities {
    return this.#lowest;
  }

  /** Returns the capacities that would be the lowest in a later epoch, as far as its members have announced theirs. */
  lowestIn({ members }: Epoch): LowestCapacities {
    return this.#findLowest(members.map(({ id }) => id));
  }

  /** Counts the members of this epoch from now on, and forgets all other peers. */
  enter({ members }: Epoch): void {
    this.#members = members.map(({ id }) => id);
    this.#store(Object.entries(this.#stored.capacities).filter(([id]) => this.#members.includes(id)));
  }

  /** Records a peer's announcement. The capacity of a prospective member counts once it has joined. */
  record(peer: NodeId, capacity: Capacity): void {
    this.#store([...Object.entries(this.#stored.capacities), [peer, capacity]]);
  }

  #store(entries: readonly (readonly [NodeId, Capacity])[]): void {
    const capacities = Object.fromEntries(entries);
    if (!isDeepStrictEqual(capacities, { ...this.#stored.capacities })) this.#stored.setCapacities(capacities);
    this.#lowest = this.#findLowest(this.#members);
  }

  #findLowest(members: readonly NodeId[]): LowestCapacities {
    const peers = Object.entries(this.#stored.capacities).filter(([id]) => members.includes(id));
    const lowestOf = (figure: Figure): MemberCapacity =>
      peers
        .map(([node, capacity]) => ({ ...capacity, node, [figure]: Math.max(SMALLEST[figure], capacity[figure]) }))
        .reduce((lowest, peer) => (peer[figure] < lowest[figure] ? peer : lowest), this.#own);
    return {
      transactionOperations: lowestOf('transactionOperations'),
      deletionBytes: lowestOf('deletionBytes'),
      stateBytes: lowestOf('stateBytes'),
    };
  }
}
